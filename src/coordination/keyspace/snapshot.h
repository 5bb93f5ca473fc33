// A Store as records, and back (docs/formats/keyspace.md).
//
// Stored versions never change, so the walk needs no pre-images: it reads the keys at the floor and
// the events up to the revision at which it began. The rest is small and copied at the beginning.
//
// Purity  Equal stores give equal records, however far each has been trimmed.
#pragma once

#include <deque>
#include <memory>

#include "coordination/keyspace/store.h"

namespace synod::keyspace {

class SnapshotWalk {
 public:
  // The store outlives the walk, and is not trimmed meanwhile.
  explicit SnapshotWalk(const Store& store);
  // Appends records, each as u32 length, `tag` and body, until `out` has about `size_max` bytes.
  // False: there are no more.
  bool give(ByteWriter& out, std::uint8_t tag, std::size_t size_max);
  // Passes a bounded number of keys that have nothing to give. True: there may be more of them,
  // which give() would have to pass at once.
  bool skip();

 private:
  const History& history_;
  const Revision floor_;
  std::deque<Bytes> copied_;
  std::optional<Bytes> next_key_ = Bytes();  // nullopt: all keys were given
  std::size_t next_event_;
  const std::size_t events_end_;
};

// Errors  Total: false for records that no Store can have written. The digest is the caller's to
//         compare.
class SnapshotLoader {
 public:
  bool feed(ByteView body);
  // nullptr: no record came.
  std::unique_ptr<Store> finish() { return std::move(store_); }

  // For stores that come from elsewhere: begin(), then leases, then versions in the walk's order.
  bool begin(Revision revision, Revision compacted);
  void set_users(Users users) { store_->set_users(std::move(users)); }
  bool add_lease(LeaseId id, std::int64_t ttl_seconds, std::uint64_t stamp);
  bool add_version(Record record);

 private:
  std::unique_ptr<Store> store_;
  bool has_versions_ = false;
  Revision last_event_ = 0;
};

}  // namespace synod::keyspace
