#include "orchestration/controllers/nodes/node_requests.h"

#include <algorithm>

#include "orchestration/controllers/nodes/machines.h"
#include "platform/access/digest.h"

namespace synod::nodes {
namespace {

constexpr std::size_t join_tokens_max = 1000;
constexpr std::size_t eligible_nodes_max = 200;
constexpr std::size_t operations_max = 1000;
constexpr std::int64_t replace_after_s_min = 5;
constexpr std::int64_t replace_after_s_max = std::int64_t{366} * 86'400;
constexpr char not_managed[] = "this needs a cluster of `synod join`";

http::Response accepted(const json::Value& body = json::Value::object()) {
  return http::json_response(200, json::to_string(body));
}

void drop_expired_tokens(NodeRound& round) {
  std::erase_if(round.stored.tokens,
                [&](const auto& token) { return token.second.expires < round.view.wall; });
}

// Empty if the control plane can follow the preference.
std::string why_not_prefer(const NodeRound& round, const std::string& host, Preference preference) {
  const Records& records = round.stored.records;
  if (!records.nodes.contains(host)) {
    return "it is a worker: join it again with a token of `synod node token --control-plane`";
  }
  if (records.removal_of(host) != nullptr) {
    return "it is being removed";
  }
  const auto votes = [&round](const std::string& one) {
    const Server* server = server_at(round.view, one);
    return server != nullptr && server->votes;
  };
  std::uint32_t promoted = 0;
  bool has_successor = false;
  for (const auto& [other, node] : records.nodes) {
    if (other != host && records.removal_of(other) == nullptr) {
      promoted += node.preference == Preference::promoted ? 1 : 0;
      has_successor |= !votes(other) && node.preference != Preference::demoted;
    }
  }
  // Voters are added in pairs.
  const std::size_t seats = std::min<std::size_t>(records.size, (records.nodes.size() - 1) | 1U);
  if (preference == Preference::promoted && promoted >= seats) {
    return "as many nodes are promoted as can vote: first run `synod node promote --off NAME`";
  }
  return preference == Preference::demoted && votes(host) && !has_successor
             ? "no spare can take its place: add one with a token of `synod node token "
               "--control-plane`"
             : "";
}

http::Response set_preference(NodeRound& round, const json::Value& body) {
  Records& records = round.stored.records;
  const std::string which(body["node"].as_string());
  const auto preference = preference_named(body["preference"].as_string());
  if (!preference || body.members().size() != 2) {
    return http::error_response(400,
                                "`node` takes only a `preference`: promoted, demoted or automatic");
  }
  if (!records.is_managed) {
    return http::error_response(409, not_managed);
  }
  const std::vector<std::string> hosts = hosts_called(records, which);
  if (hosts.size() != 1) {
    return hosts.empty()
               ? http::error_response(404, "there is no such node")
               : http::error_response(409, "several nodes have this name: use the address");
  }
  if (const std::string why = why_not_prefer(round, hosts.front(), *preference); !why.empty()) {
    return http::error_response(409, why);
  }
  Node& node = records.nodes.at(hosts.front());
  node.preference = *preference;
  node.has_failed = false;
  return accepted(json::Value::object({{"host", hosts.front()}}));
}

}  // namespace

http::Response change_settings(NodeRound& round, const json::Value& body) {
  if (!body["node"].is_null()) {
    return set_preference(round, body);
  }
  StoredNodes stored = round.stored;
  Records& records = stored.records;
  for (const auto& [name, value] : body.members()) {
    const std::int64_t number = value.as_int();
    if (name == "size") {
      if (number != 1 && number != 3 && number != 5 && number != 7) {
        return http::error_response(400, "the control plane has 1, 3, 5 or 7 nodes");
      }
      records.size = static_cast<std::uint32_t>(number);
    } else if (name == "replace_after_s") {
      if (number < replace_after_s_min || number > replace_after_s_max) {
        return http::error_response(400, "nodes are replaced after 5 seconds to 366 days");
      }
      records.replace_after = Duration::seconds(number);
    } else if (name == "overlay" && value.is_string()) {
      if (const Status done = change_overlay(stored, std::string(value.as_string())); !done) {
        return http::error_response(400, done.error().message);
      }
    } else if (name == "first") {
      const std::string host(value["host"].as_string());
      if (server_at(round.view, host) == nullptr) {
        return http::error_response(400, "the first node must have a coordinator");
      }
      records.is_managed = true;
      // Its coordinator would otherwise be told to stop.
      for (const Server& server : round.view.servers) {
        if (!server.host.empty()) {
          records.nodes.try_emplace(server.host);
        }
      }
      stored.super_digest = value["super_digest"].as_string();
      stored.overlay = value["overlay"].as_string();
    } else {
      return http::error_response(400, "unknown field \"" + name + "\"");
    }
  }
  if (!records.is_managed) {
    return http::error_response(409, not_managed);
  }
  round.stored = std::move(stored);
  return accepted();
}

http::Response add_token(NodeRound& round, const JoinToken& token, Duration lifetime) {
  if (!round.stored.records.is_managed) {
    return http::error_response(409, not_managed);
  }
  drop_expired_tokens(round);
  if (round.stored.tokens.size() >= join_tokens_max) {
    return http::error_response(409, "there are 1000 join tokens already: revoke some");
  }
  const WallTime expires{round.view.wall.millis + lifetime.millis()};
  round.stored.tokens[token.id] = {hash_of(token), token.is_control_plane, expires};
  return accepted(json::Value::object(
      {{"token", to_string(token)}, {"id", token.id}, {"expires_at_ms", expires.millis}}));
}

http::Response list_tokens(NodeRound& round) {
  drop_expired_tokens(round);
  json::Value rows = json::Value::array();
  for (const auto& [id, token] : round.stored.tokens) {
    rows.push(json::Value::object({{"id", id},
                                   {"control_plane", token.is_control_plane},
                                   {"expires_at_ms", token.expires.millis}}));
  }
  return accepted(json::Value::object({{"tokens", std::move(rows)}}));
}

http::Response revoke_token(NodeRound& round, const std::string& id) {
  return round.stored.tokens.erase(id) != 0
             ? accepted()
             : http::error_response(404, "there is no join token with this id");
}

http::Response admit_node(NodeRound& round, const JoinToken& token, const std::string& host) {
  Records& records = round.stored.records;
  const auto known = round.stored.tokens.find(token.id);
  if (known == round.stored.tokens.end() || known->second.expires < round.view.wall ||
      !access::is_same_secret(known->second.hash, hash_of(token))) {
    return http::error_response(
        403, "the join token has expired or was revoked; to create one: synod node token");
  }
  if (records.removal_of(host) != nullptr) {
    return http::error_response(503, host + " is being removed; join again when that has ended");
  }
  // A certificate for this address would pass as that coordinator's.
  const bool is_control_plane =
      records.nodes.contains(host) || server_at(round.view, host) != nullptr;
  if (is_control_plane && !token.is_control_plane) {
    return http::error_response(409, host + " is the address of a control plane node: use a " +
                                         "control plane token, or first run: synod node remove " +
                                         host);
  }
  if (token.is_control_plane && !is_control_plane && records.nodes.size() >= eligible_nodes_max) {
    return http::error_response(409, "200 nodes may hold the control plane: use a worker token");
  }
  if (!add_machine(round.stored, host)) {
    return http::error_response(409, "the overlay network " + round.stored.overlay +
                                         " has no free subnet: remove a node first");
  }
  if (token.is_control_plane) {
    records.nodes.try_emplace(host);
  }
  return accepted();
}

std::optional<NamedNode> find_node(const NodeRound& round, const std::string& agent,
                                   const std::string& host) {
  std::vector<NamedNode> all;
  const auto add = [&all](const std::string& id, std::string name, const std::string& ip,
                          int port) {
    all.push_back({id, std::move(name), ip,
                   ports::to_string(ports::HostPort{ip, static_cast<std::uint16_t>(port)})});
  };
  for (const auto& one : round.picture->view->agents) {
    add(one->id.value, master::core::shown_name(*one->info), one->info->ip, one->info->port);
  }
  const std::size_t reachable = all.size();
  for (const auto& lost : round.picture->view->unreachable) {
    add(lost.id.value, lost.name, lost.ip, lost.port);
  }
  const auto found = std::ranges::find_if(all, [&](const NamedNode& one) {
    return agent.empty() ? !host.empty() && one.host == host : one.agent == agent;
  });
  if (found == all.end()) {
    const bool is_known =
        round.stored.records.nodes.contains(host) || server_at(round.view, host) != nullptr;
    return agent.empty() && is_known ? std::optional(NamedNode{"", host, host, ""}) : std::nullopt;
  }
  // Such as the agents of `synod up`, or the one that a machine had before it was reinstalled.
  found->is_machine =
      found->host != "127.0.0.1" &&
      std::none_of(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(reachable),
                   [&](const NamedNode& one) {
                     return one.host == found->host && one.agent != found->agent;
                   });
  return *found;
}

http::Response begin_operation(NodeRound& round, const NamedNode& node, Operation wanted,
                               bool takes_machine) {
  Records& records = round.stored.records;
  const std::string key = node.agent.empty() ? node.host : node.agent;
  wanted.agent = node.agent;
  wanted.name = node.name;
  wanted.host = takes_machine && node.is_machine ? node.host : "";
  if (wanted.host.empty()) {
    wanted.certificate.clear();
  } else if (const std::string why = why_needed(records, round.view, node.host);
             !why.empty() && records.removal_of(node.host) == nullptr) {
    return http::error_response(409, node.name + " cannot be removed: " + why);
  }
  const auto earlier = records.operations.find(key);
  if (earlier == records.operations.end() && records.operations.size() >= operations_max) {
    return http::error_response(409, "1000 nodes are being drained already");
  }
  // A second request never weakens the first.
  if (earlier != records.operations.end()) {
    const Operation& before = earlier->second;
    wanted.step = std::min(before.step, Operation::Step::leave_ensemble);
    wanted.keeps_data = wanted.removes ? wanted.keeps_data : before.keeps_data;
    wanted.force = wanted.force || before.force;
    if (before.deadline != WallTime() &&
        (wanted.deadline == WallTime() || before.deadline < wanted.deadline)) {
      wanted.deadline = before.deadline;
    }
    wanted.runs_until = wanted.grace ? wanted.runs_until : before.runs_until;
    wanted.removes = wanted.removes || before.removes;
    wanted.now = wanted.now || before.now;
    wanted.grace = wanted.grace ? wanted.grace : before.grace;
    if (!before.host.empty()) {
      wanted.host = before.host;
      wanted.certificate = before.certificate;
      wanted.step = before.step;
    }
  }
  records.operations[key] = wanted;
  return accepted(
      json::Value::object({{"key", key},
                           {"host", wanted.host},
                           {"has_coordinator", server_at(round.view, wanted.host) != nullptr},
                           {"certificate", wanted.certificate}}));
}

http::Response cancel_operation(NodeRound& round, const std::string& key) {
  auto& operations = round.stored.records.operations;
  const auto found = operations.find(key);
  if (found != operations.end() && found->second.step > Operation::Step::leave_ensemble) {
    return http::error_response(409, "it is too late to cancel the removal of this node");
  }
  return accepted(json::Value::object({{"cancelled", operations.erase(key) != 0}}));
}

}  // namespace synod::nodes
