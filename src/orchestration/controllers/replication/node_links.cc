#include "orchestration/controllers/replication/node_links.h"

#include "platform/http/members.h"

namespace synod::services::replicas {
namespace {

constexpr Duration poll_timeout = Duration::seconds(3);
constexpr Duration pull_poll_interval = Duration::seconds(5);
constexpr Duration prefetch_interval = Duration::seconds(600);

NodeReport report_from(const json::Value& json, Instant asked_at) {
  NodeReport report{asked_at, std::string(json["address"].as_string())};
  if (json["inability"].is_string()) {
    report.inability = json["inability"].as_string();
  }
  report.free_mib = std::clamp<std::int64_t>(json["free_mib"].as_int(), 0, INT32_MAX);
  report.files_free_mib = std::clamp<std::int64_t>(json["files_free_mib"].as_int(), 0, INT32_MAX);
  for (const auto& [id, copy] : json["copies"].members()) {
    report.copies[id] = replication::copy_from(copy);
    if (auto record = replication::resource_from(copy["record"]); record && record->id == id) {
      report.records[id] = *std::move(record);
    }
  }
  for (const auto& [host, is_reached] : json["reaches"].members()) {
    report.reaches[host] = is_reached.as_bool();
  }
  for (const auto& [name, has_it] : json["has_volumes"].members()) {
    report.has_volumes[name] = has_it.as_bool();
  }
  return report;
}

}  // namespace

http::Request NodeLinks::request_to(const std::string& agent, const std::string& route) const {
  http::Request request;
  request.method = "POST";
  request.target = "/synod/v1/agents/" + http::percent_encode(agent) + route;
  request.headers.set("Content-Type", "application/json");
  http::sign(&request.headers, vouch_, access::of_the_cluster());
  return request;
}

void NodeLinks::poll(const Polls& polls) {
  std::erase_if(nodes_, [&](const auto& one) { return !polls.contains(one.first); });
  const Instant now = lane_.now();
  const auto master = master_();
  for (const auto& [agent, poll] : polls) {
    Node& node = nodes_.try_emplace(agent, Node{now}).first->second;
    if (!master) {
      node.report.reset();
      continue;
    }
    if (node.call != nullptr || (node.asked_at && now - *node.asked_at < poll.interval)) {
      continue;
    }
    json::Value records = json::Value::array();
    for (const replication::Resource* record : poll.records) {
      records.push(to_json(*record));
    }
    http::Request request = request_to(agent, replication::agent_route);
    request.body =
        json::to_string(json::Value::object({{"self", agent},
                                             {"records", std::move(records)},
                                             {"survey", poll.is_survey},
                                             {"volumes", replication::list_of(poll.volumes)},
                                             {"probe", replication::list_of(poll.probes)}}));
    node.asked_at = now;
    node.call = client_.request(
        *master, std::move(request), {.timeout = poll_timeout},
        [this, &node, now](const Result<http::Response>& response) {
          const auto call = std::move(node.call);
          const auto page = json::parse(response && response->status == 200 ? response->body : "");
          if (!page) {
            return node.report.reset();
          }
          node.answers_since = node.report ? node.answers_since : lane_.now();
          node.heard_at = lane_.now();
          node.report = report_from(*page, now);
        });
  }
}

std::string NodeLinks::prefetch(const std::string& agent, const std::string& query) {
  const auto master = master_();
  if (!master || report(agent) == nullptr) {
    return "";
  }
  auto& pulls = nodes_.at(agent).pulls;
  std::erase_if(pulls, [this](const auto& one) {
    return one.second.asks_at + prefetch_interval < lane_.now();
  });
  Pull& pull = pulls[query];
  if (lane_.now() < pull.asks_at) {
    return pull.error;
  }
  // An agent cancels a pull that nobody asks about.
  http::Request request =
      request_to(agent, "/synod/v1/pulls?" +
                            (pull.id.empty() ? query : "id=" + http::percent_encode(pull.id)));
  request.method = pull.id.empty() ? "POST" : "GET";
  pull.asks_at = lane_.now() + pull_poll_interval;
  pull.call = client_.request(
      *master, std::move(request), {.timeout = poll_timeout},
      [this, &pull](const Result<http::Response>& response) {
        const auto call = std::move(pull.call);
        if (!response || response->status >= 429) {
          return;
        }
        const json::Value answer = json::parse(response->body).value_or({});
        const std::string_view state = answer["state"].as_string();
        pull.id = state == "pulling" ? answer["id"].as_string() : "";
        if (pull.id.empty() && response->status != 404) {
          pull.error = state == "failed" ? answer["message"].as_string().substr(0, 300) : "";
          pull.asks_at = lane_.now() + prefetch_interval;
        }
      });
  return pull.error;
}

const NodeReport* NodeLinks::report(const std::string& agent) const {
  const auto found = nodes_.find(agent);
  if (found == nodes_.end()) {
    return nullptr;
  }
  const std::optional<NodeReport>& last = found->second.report;
  return last ? &*last : nullptr;
}

Duration NodeLinks::answering_for(const std::string& agent) const {
  return report(agent) == nullptr ? Duration() : lane_.now() - nodes_.at(agent).answers_since;
}

Duration NodeLinks::silent_for(const std::string& agent) const {
  return nodes_.contains(agent) && report(agent) == nullptr
             ? lane_.now() - nodes_.at(agent).heard_at
             : Duration();
}

}  // namespace synod::services::replicas
