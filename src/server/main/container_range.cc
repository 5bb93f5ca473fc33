#include "server/main/container_range.h"

#include <algorithm>

#include "orchestration/containerizer/network.h"
#include "orchestration/containerizer/paths.h"
#include "platform/base/text/strings.h"
#include "server/config/networks_in_use.h"

namespace synod::cli {

Result<std::string> choose_container_prefix(ports::Disk& disk, const std::string& work_dir,
                                            const std::string& usual, const std::string& overlay) {
  const auto journal = disk.list(containerizer::journal_directory(work_dir));
  if (!journal) {
    return usual;  // the agent reports why it cannot use this directory
  }
  const std::string path = work_dir + "/meta/container_network";
  SYNOD_TRY_ASSIGN(const bool is_stored, disk.exists(path));
  if (is_stored) {
    SYNOD_TRY_ASSIGN(const Bytes stored, ports::read_file(disk, path, 64));
    auto prefix = containerizer::network_prefix(std::string(text::trim(stored)));
    return prefix ? prefix : with_context(path, prefix.error());
  }
  if (!journal->empty()) {
    return usual;  // containers may run in it
  }
  // Connections do not count: they may lead to another agent's containers.
  std::vector<NetworkInUse> used = configured_networks();
  if (const auto range = names::core::parse_ip_range(overlay)) {
    used.push_back({*range, "the overlay"});
  }
  for (std::string prefix : {usual.c_str(), "10.86", "172.29", "172.28", "198.19"}) {
    const auto range = names::core::parse_ip_range(prefix + ".0.0/16");
    if (range &&
        std::ranges::none_of(used, [&](const auto& one) { return range->overlaps(one.range); })) {
      SYNOD_TRY(prefix == usual
                    ? Status()
                    : ports::write_file_atomically(disk, path, to_string(*range) + "\n"));
      return prefix;
    }
  }
  return usual;
}

}  // namespace synod::cli
