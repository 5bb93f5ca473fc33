#include "cli/upgrade/tunnel_ports.h"

#include "cli/upgrade/tunnel_ports.sh.h"
#include "server/processes/join_start.h"

namespace synod::cli {

bool tunnel_ports_are_open(Session& session) {
  return run_program(session, {"/bin/bash", "-c", tunnel_ports_sh}).has_value();
}

}  // namespace synod::cli
