// Files that nobody needs any more, freed a part at a time.
//
//   removal.add(path);                     // under a name that the owner's open() removes, too
//   while (removal.step(disk) is true) ... // whatever is urgent comes in between
//
// A file system that discards what it frees takes 45 ms for 64 MiB, and no flush of another file
// ends meanwhile. step_size_bytes take a few milliseconds at most.
//
// Errors   The disk's: what is left stays for the next step(), or for the owner's next open().
// Threads  Confined to the owner's Lane. Calls block on the disk.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "platform/base/result.h"
#include "platform/ports/disk.h"

namespace synod::storage {

class Removal {
 public:
  static constexpr std::uint64_t step_size_bytes = 1 << 20;

  void add(std::string path) { paths_.push_back(std::move(path)); }
  bool active() const { return !paths_.empty(); }
  // False if nothing was left to do.
  Result<bool> step(ports::Disk& disk);

 private:
  std::deque<std::string> paths_;
  std::unique_ptr<ports::File> file_;  // the first one, once begun
  std::uint64_t size_bytes_ = 0;
};

}  // namespace synod::storage
