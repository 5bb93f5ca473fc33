#include "server/node/bootstrap.h"

#include <filesystem>

namespace synod::cli {
namespace {

constexpr Duration bootstrap_poll = Duration::millis(100);

std::string bootstrap_marker(const std::string& data) { return data + "/bootstrap"; }

}  // namespace

// docs/formats/owner.md: the file is written once the server knows its cluster.
bool belongs_to_ensemble(ports::Disk& disk, const std::string& data) {
  return disk.exists(data + "/snapshots/owner").value_or(true);
}

Status allow_bootstrap(ports::Disk& disk, const std::string& data, bool was_member) {
  // Its size counts, which the coordinator's user can see whatever root's umask is.
  return ports::write_file_atomically(disk, bootstrap_marker(data), was_member ? "again\n" : "");
}

std::optional<Duration> allowed_bootstrap_delay(const std::string& data) {
  std::error_code missing;
  const auto size = std::filesystem::file_size(bootstrap_marker(data), missing);
  return missing ? std::nullopt : std::optional(size == 0 ? Duration() : lone_bootstrap_delay);
}

void end_bootstrap_when_done(ports::Lane& lane, ports::Disk& disk, const std::string& data) {
  if (!allowed_bootstrap_delay(data)) {
    return;
  }
  if (!belongs_to_ensemble(disk, data)) {
    lane.after(bootstrap_poll, [&lane, &disk, data] { end_bootstrap_when_done(lane, disk, data); });
  } else if (const Status removed = disk.remove(bootstrap_marker(data)); !removed) {
    lane.log().warning("coordinator", "delete {}: {}", bootstrap_marker(data),
                       removed.error().message);
  }
}

}  // namespace synod::cli
