#include "server/session/own_socket.h"

#include <unistd.h>

#include "server/config/installed.h"

namespace synod::cli {

std::string own_master_socket(const Session& session) {
  const std::string& shown = session.tls().certificate_path;
  const bool is_installed = shown == "/etc/synod/joined.pem";
  if (!session.proof().token.empty() || (!is_installed && !shown.ends_with("/node.pem"))) {
    return "";
  }
  const std::string socket =
      (is_installed ? "/var/lib/synod/master/" : shown.substr(0, shown.rfind('/')) + "/m1/") +
      own_socket_name;
  return ::access(socket.c_str(), W_OK) == 0 ? socket : "";
}

Result<Target> find_target_or_socket(Session& session, const TargetOptions& options) {
  SYNOD_TRY_ASSIGN(Target target, find_target(session, options));
  const bool is_named = !options.master.empty() || !options.zk.empty() || !options.tls.empty();
  const std::string socket = is_named ? "" : own_master_socket(session);
  if (!socket.empty() && session.get(socket, "/version")) {
    target.masters = target.services = {socket};
  }
  return target;
}

}  // namespace synod::cli
