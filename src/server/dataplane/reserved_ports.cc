#include "server/dataplane/reserved_ports.h"

#include <sstream>

namespace synod::cli {

ReservedPorts::ReservedPorts(ports::Disk& disk, Log& log, std::string file, Instant now)
    : disk_(disk), log_(log), file_(std::move(file)) {
  constexpr std::size_t file_size_max = 1 << 20;
  const auto kept = ports::read_file(disk_, file_, file_size_max);
  written_ = kept ? *kept : "";
  std::istringstream lines(written_);
  ports::Address at;
  for (std::string role; lines >> at.host >> at.port >> role;) {
    seen_[at] = {role, now};
  }
}

std::map<ports::Address, std::string> ReservedPorts::refresh(Instant now) {
  constexpr Duration kept_for = Duration::seconds(600);
  for (auto& [at, role] : reader_.read()) {
    seen_[at] = {std::move(role), now};
  }
  std::erase_if(seen_, [&](const auto& one) { return now - one.second.at > kept_for; });
  std::map<ports::Address, std::string> reserved;
  std::string text;
  for (const auto& [at, seen] : seen_) {
    reserved[at] = seen.role;
    text += at.host + " " + std::to_string(at.port) + " " + seen.role + "\n";
  }
  if (text != written_) {
    if (const Status kept = ports::write_file_atomically(disk_, file_, text); !kept) {
      log_.warning("names", "{}: {}", file_, to_string(kept.error()));
    }
    written_ = std::move(text);
  }
  return reserved;
}

}  // namespace synod::cli
