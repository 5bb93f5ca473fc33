#include "cli/nodes/node_tokens.h"

#include <fmt/format.h>

#include <cstdio>

#include "cli/client/waiting.h"
#include "cli/nodes/node_operation.h"
#include "orchestration/controllers/nodes/join_token.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

std::string tokens_route() { return std::string(nodes::nodes_route) + "/tokens"; }

Result<json::Value> submit_change(Session& session, const Target& target,
                                  const NodeSettingFlags& flags,
                                  const std::vector<std::string>& words) {
  const std::string& verb = words.front();
  if (verb == "token") {
    return ask_rights(session, target, "POST", tokens_route(),
                      json::Value::object({{"control_plane", flags.control_plane},
                                           {"lifetime_s", flags.lifetime.millis() / 1000}}));
  }
  if (verb == "tokens") {
    return ask_rights(session, target, "GET", tokens_route());
  }
  if (verb == "revoke") {
    const std::string id = nodes::parse_join_token(words[1]).value_or({.id = words[1]}).id;
    if (id.empty() || id.find_first_not_of("0123456789abcdef") != std::string::npos) {
      return Error{ErrorCode::invalid_argument, "this is no ID of `synod node tokens`"};
    }
    return ask_rights(session, target, "DELETE", tokens_route() + "/" + id);
  }
  json::Value body = json::Value::object();
  if (flags.size != 0) {
    body.set("size", flags.size);
  }
  if (flags.replace_after != Duration()) {
    body.set("replace_after_s", flags.replace_after.millis() / 1000);
  }
  if (!flags.overlay.empty()) {
    body.set("overlay", flags.overlay);
  }
  SYNOD_TRY(ask_rights(session, target, "POST", nodes::nodes_route, body));
  return ask_rights(session, target, "GET", nodes::nodes_route);
}

Status expect_no_more_nodes(Session& session, const Target& target) {
  http::Request request;
  request.method = "POST";
  request.target = "/synod/v1/stored-volumes/replicated/all-returned";
  request.headers.set("content-type", "application/json");
  request.body = "{}";
  for (Waiting waiting(session, Duration::seconds(60));;) {
    SYNOD_TRY_ASSIGN(const http::Response answer, call_services(session, target, request));
    if (answer.status == 200) {
      return {};
    }
    if (answer.status != 409 || !waiting.goes_on()) {
      return Error{ErrorCode::refused, message_of(answer)};
    }
    waiting.tell("nodes", "busy", message_of(answer));
  }
}

void print_join_tokens(const json::Value& answer) {
  std::vector<std::vector<std::string>> rows = {{"ID", "FOR", "EXPIRES"}};
  for (const json::Value& one : answer["tokens"].items()) {
    rows.push_back({std::string(one["id"].as_string()),
                    one["control_plane"].as_bool() ? "control plane" : "workers",
                    moment_in_words(one["expires_at_ms"].as_int())});
  }
  stdio::print("{}", table(rows));
}

}  // namespace

Status change_nodes(Session& session, const Target& target, const NodeSettingFlags& flags,
                    const std::vector<std::string>& words, bool as_json) {
  if (flags.all_returned) {
    if (flags.size != 0 || flags.replace_after != Duration() || !flags.overlay.empty()) {
      return Error{ErrorCode::invalid_argument, "--all-returned takes no other setting"};
    }
    SYNOD_TRY(expect_no_more_nodes(session, target));
    stdio::println("{}", as_json ? "{}" : " all nodes have reported their volumes");
    return {};
  }
  SYNOD_TRY_ASSIGN(const json::Value answer, submit_change(session, target, flags, words));
  const std::string& verb = words.front();
  if (as_json) {
    print_json(answer);
  } else if (verb == "token") {
    stdio::println(stderr,
                   " until {}, on each new machine: synod join HOST --token TOKEN, where "
                   "HOST is a control plane node",
                   moment_in_words(answer["expires_at_ms"].as_int()));
    stdio::println("{}", std::string(answer["token"].as_string()));
  } else if (verb == "tokens") {
    print_join_tokens(answer);
  } else if (verb == "revoke") {
    stdio::println(" the token is revoked; nodes that have joined with it stay");
  } else {
    stdio::println(" control plane nodes: {}; a lost one is replaced after {}",
                   answer["size"].as_int(),
                   age_in_words(answer["replace_after_s"].as_int() * 1000));
    if (!flags.overlay.empty()) {
      stdio::println(
          " overlay network: {}. Run `synod join HOST` again on one node after the other, "
          "then restart the apps that have containers",
          flags.overlay);
    }
  }
  return {};
}

}  // namespace synod::cli
