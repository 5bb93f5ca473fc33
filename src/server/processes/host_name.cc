#include "server/processes/host_name.h"

#include <fmt/format.h>

#include "server/config/escaped_output.h"
#include "server/config/installed.h"

namespace synod::cli {

Status choose_node_name(Session& session, bool is_taken, const std::string& address) {
  ports::Disk& disk = session.machine().disk();
  if (!is_taken || disk.exists(joined_settings_path).value_or(false)) {
    return {};
  }
  stdio::println(
      stderr,
      " warning: another node has the host name {}, so this one is named {}. For a name of "
      "its own: synod leave, change the host name, and join again",
      session.machine().host().name(), address);
  return ports::write_file_atomically(disk, address_as_name_path, "");
}

std::string with_node_name(ports::Disk& disk, const std::string& settings) {
  return disk.exists(address_as_name_path).value_or(false)
             ? fmt::format("{}MESOS_HOSTNAME={}\n", settings, setting_in(settings, "SYNOD_IP"))
             : settings;
}

}  // namespace synod::cli
