// Segments that the log needs no more, kept for backups to take: `<log>/retired/segment-<n>`.
//
// The oldest go first. What a backup has not taken by then it cannot restore moments of; nothing
// else depends on them, so that no error here ever holds up the log.
//
// Invariants  Z1 They take at most `size_bytes_max`, and at most a quarter of the room that there
//                would be without them, except for the newest until shed() says false.
//             Z2 A file in the directory is whole: it is renamed before anything is cut from it.
// Threads     Confined to the owner's Lane. Calls block on the disk.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "platform/ports/disk.h"

namespace synod::storage {

inline constexpr const char* retired_name = "retired";

class RetiredSegments {
 public:
  RetiredSegments(ports::Disk& disk, std::string log_directory, std::uint64_t size_bytes_max)
      : disk_(disk), log_(std::move(log_directory)), size_bytes_max_(size_bytes_max) {}

  // Moves the segment here. The caller flushes the log's directory behind it. False if it stays
  // where it is: none are kept, or the disk refuses.
  bool take(const std::string& name, std::uint64_t size_bytes);
  // Moves the oldest one to that path, to be removed by the caller, if they take too much. False if
  // they do not, or the disk refuses.
  bool shed(const std::string& to);
  // At once, for a disk that is full. False if there is none.
  bool remove_oldest();

 private:
  std::string directory() const { return log_ + "/" + retired_name; }
  std::uint64_t allowed_bytes() const;
  void load();

  ports::Disk& disk_;
  const std::string log_;
  const std::uint64_t size_bytes_max_;
  bool loaded_ = false;
  bool grown_ = true;  // since shed() found nothing to do
  std::map<std::string, std::uint64_t> sizes_;
  std::uint64_t total_bytes_ = 0;
};

}  // namespace synod::storage
