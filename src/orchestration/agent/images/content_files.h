// This node's part of the content store, on disk.
//
// Invariants  S1 an object's index is written only after all its chunks are durable.
//             S2 a chunk is stored and served only if it has its digest.
// Errors      too_large: the namespace's quota; full: the disk.
// Format      docs/formats/content.md.
// Threads     Confined to the journal Lane.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "orchestration/content/object.h"
#include "platform/base/instant.h"
#include "platform/ports/disk.h"

namespace synod::agent {

class ContentFiles {
 public:
  ContentFiles(ports::Disk& disk, std::string directory)
      : disk_(disk), directory_(std::move(directory)) {}

  // Objects of the same namespace that may be removed to make room, by their digests.
  struct Spare {
    std::vector<std::string> offered;  // in the order in which they go
    std::vector<std::string> removed = {};
  };

  std::vector<content::Reference> list() const;
  bool has(const content::Reference& object) const;
  // Returns the chunks that are missing. If there are none, the object is stored. `is_awaited`: by
  // a task, so it may use the disk's reserve, and needs room to be unpacked together with
  // the stored objects of the digests `beside`. Nothing of `spare` is removed in vain.
  Result<std::set<std::string>> put_index(const content::Reference& object, ByteView text,
                                          std::uint64_t quota, Instant now, bool is_awaited = false,
                                          const std::vector<std::string>& beside = {},
                                          Spare* spare = nullptr);
  Status put_chunk(const std::string& name_space, ByteView data, std::uint64_t quota, Instant now,
                   bool is_awaited = false);
  // Without `chunk`, its index. An object that proves damaged is dropped.
  Result<Bytes> read(const content::Reference& object, const std::string& chunk);
  // Its chunks go at the next sweep.
  Status remove(const content::Reference& object);
  // Removes the chunks that no object has and no upload has lately asked for.
  void sweep(Instant now);

 private:
  struct Shortage {
    Status status;
    std::uint64_t bytes = 0;             // that must be freed
    std::uint64_t bytes_in_reserve = 0;  // that it would take of the disk's last tenth
  };

  std::string index_path(const content::Reference& object) const;
  std::string chunk_path(const std::string& name_space, const std::string& digest) const;
  bool is_unpacked(const content::Reference& object) const;
  std::uint64_t size_to_unpack(const content::Reference& object) const;
  Result<Bytes> read_verified(const std::string& path);
  content::Index index_of(const content::Reference& object) const;
  Result<Shortage> shortage_for(const std::string& name_space, std::uint64_t bytes,
                                std::uint64_t quota, bool is_awaited,
                                std::uint64_t unpacked_bytes = 0);
  Status remove_spare(const std::string& name_space, const Shortage& shortage, Spare& spare);

  ports::Disk& disk_;
  const std::string directory_;
  std::map<std::string, std::uint64_t> used_;  // bytes by namespace, once they are counted
  std::map<std::string, Instant> uploading_;   // chunks by path
};

}  // namespace synod::agent
