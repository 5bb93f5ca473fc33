#include "cli/nodes/node_promotion.h"

#include <fmt/format.h>

#include <cstdio>

#include "cli/client/waiting.h"
#include "cli/nodes/node_operation.h"
#include "orchestration/controllers/nodes/join_token.h"
#include "server/calls/rights_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/session/cluster_view.h"

namespace synod::cli {

int change_promotion(Session& session, const Target& target, const Promotion& wanted) {
  const char* preference = wanted.off ? "automatic" : wanted.promotes ? "promoted" : "demoted";
  Waiting waiting(session, wanted.limit);
  const auto stored =
      ask_rights(session, target, "POST", nodes::nodes_route,
                 json::Value::object({{"node", wanted.node}, {"preference", preference}}));
  if (!stored) {
    return fail("nodes", with_context(wanted.node, stored.error()));
  }
  do {
    const json::Value state = read_node_controller(session, target);
    if (state.is_null()) {
      continue;  // the leading master may be the one that moves
    }
    json::Value own;
    std::string obstacle = "the control plane has not changed yet";
    for (const json::Value& node : state["nodes"].items()) {
      own = node["host"] == (*stored)["host"] ? node : own;
      if (!node["problem"].as_string().empty()) {
        obstacle = fmt::format("{}: {}", node["host"].as_string(), node["problem"].as_string());
      }
    }
    if (own["preference"].as_string() != preference) {
      return fail("nodes",
                  Error{ErrorCode::refused, "somebody else has changed or removed " + wanted.node});
    }
    const std::string_view role = own["role"].as_string();
    if (wanted.off || wanted.detach || (role == "control-plane") == wanted.promotes) {
      if (wanted.as_json) {
        print_json(own);
      } else {
        stdio::println(" {} is {}; its role: {}", wanted.node,
                       wanted.off ? "neither promoted nor demoted" : preference, role);
      }
      return exit_success;
    }
    if (!wanted.as_json) {
      waiting.tell(wanted.node, obstacle, obstacle);
    }
  } while (waiting.goes_on());
  stdio::println(stderr, " {}: {}; the change continues", wanted.node, waiting.how_it_ended());
  return waiting.exit_code();
}

}  // namespace synod::cli
