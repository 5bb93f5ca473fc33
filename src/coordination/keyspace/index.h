// All keys in byte order, each with its versions.
//
// A sorted array in chunks. Each chunk counts its live keys, so that the keys of a range are
// counted without visiting them: every page of a list reports that count.
//
// Purity  Same calls, same answers.
#pragma once

#include <cstddef>
#include <vector>

#include "coordination/keyspace/types.h"

namespace synod::keyspace {

class Index {
 public:
  // The versions of one key, oldest first. Never empty.
  struct Entry {
    std::vector<RecordPtr> versions;
    ByteView searched;  // key(), which is two more cache misses away

    const Bytes& key() const { return versions.back()->key; }
    bool is_live() const { return !versions.back()->is_deletion(); }
    // nullptr: the key did not exist then.
    const RecordPtr* at(Revision revision) const;
  };

  const Entry* find(ByteView key) const;
  // Calls visit(entry) for the keys from `from` on, until it returns false.
  template <typename Visit>
  void scan(ByteView from, Visit visit) const {
    for (Place at = lower_bound(from); at.chunk < chunks_.size(); at = {at.chunk + 1, 0}) {
      const std::vector<Entry>& entries = chunks_[at.chunk].entries;
      for (std::size_t i = at.offset; i < entries.size(); ++i) {
        if (!visit(entries[i])) {
          return;
        }
      }
    }
  }
  std::int64_t live() const { return live_; }
  std::int64_t count_live(const KeyRange& keys) const;

  // Returns the version that was live before, if any. Precondition: newer than the key's others.
  RecordPtr add(RecordPtr record);
  // Drops the versions that no read at `revision` or later can see.
  void prune(ByteView key, Revision revision);

 private:
  struct Chunk {
    std::vector<Entry> entries;  // never empty
    std::int64_t live = 0;
  };
  struct Place {
    std::size_t chunk = 0;
    std::size_t offset = 0;
  };

  Place lower_bound(ByteView key) const;
  bool holds(Place at, ByteView key) const;
  std::int64_t live_before(ByteView key) const;
  void split(std::size_t chunk);

  std::vector<Chunk> chunks_;
  std::int64_t live_ = 0;
};

}  // namespace synod::keyspace
