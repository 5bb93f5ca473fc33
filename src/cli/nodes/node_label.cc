#include "cli/nodes/node_label.h"

#include <fmt/format.h>

#include "cli/nodes/drain.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"

namespace synod::cli {

Status label_node(Session& session, const Target& target, const std::vector<std::string>& words,
                  bool as_json) {
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session, target));
  SYNOD_TRY_ASSIGN(const json::Value agent, find_agent(view, words[1]));
  json::Value shown = agent["attributes"];
  if (words.size() > 2) {
    http::Request request;
    request.method = "PUT";
    request.target = fmt::format("/synod/v1/agents/{}/synod/v1/labels", agent["id"].as_string());
    request.body = fmt::format("{}", fmt::join(words.begin() + 2, words.end(), " "));
    SYNOD_TRY_ASSIGN(const http::Response answer, call_master(session, target, request));
    if (answer.status != 200) {
      return Error{answer.status == 400 ? ErrorCode::invalid_argument : ErrorCode::refused,
                   answer.status == 404 ? words[1] + " is unreachable" : message_of(answer)};
    }
    shown = json::Value::object({{"changed", words[1]}});
  }
  if (as_json) {
    print_json(shown);
  } else if (words.size() > 2) {
    stdio::println(" changed the labels of {}; its running tasks stay", words[1]);
  } else {
    for (const auto& [name, value] : shown.members()) {
      stdio::println("{}={}", name,
                     value.is_string() ? std::string(value.as_string()) : json::to_string(value));
    }
  }
  return {};
}

}  // namespace synod::cli
