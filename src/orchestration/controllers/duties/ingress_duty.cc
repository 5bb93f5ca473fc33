#include "orchestration/controllers/duties/ingress_duty.h"

#include "orchestration/controllers/nodes/join_token.h"
#include "platform/ports/entropy.h"

namespace synod::duties {
namespace {

// Reports are some seconds apart, so a move looks like no holder, or two.
constexpr Duration problem_delay = Duration::seconds(10);
constexpr Duration probe_abandoned_after = Duration::seconds(5);
constexpr Duration reports_awaited_for = Duration::seconds(5);
constexpr std::size_t ingress_problem_size_max = 300;

template <typename Texts>
Texts texts_in(const json::Value& array) {
  Texts texts;
  for (const json::Value& one : array.items()) {
    texts.insert(texts.end(), std::string(one.as_string()));
  }
  return texts;
}

IngressSetting setting_from(const json::Value& record) {
  return {record["enabled"].as_bool(),
          std::string(record["address"].as_string()),
          std::string(record["attribute"].as_string()),
          texts_in<std::set<std::string>>(record["hosts"]),
          texts_in<std::set<std::string>>(record["peers"]),
          record["keys"].as_string() == "chosen"};
}

json::Value record_of(const IngressSetting& setting) {
  json::Value record = json::Value::object(
      {{"format", 1},
       {"enabled", setting.is_enabled},
       {"address", setting.address},
       {"attribute", setting.attribute},
       {"hosts", json::Value::Array(setting.hosts.begin(), setting.hosts.end())},
       {"peers", json::Value::Array(setting.peers.begin(), setting.peers.end())}});
  if (setting.is_exclusive) {
    json::Value names = json::Value::array();
    for (const std::string& host : setting.hosts) {
      names.push(nodes::node_certificate_name(true, host));
      names.push(nodes::node_certificate_name(false, host));
    }
    record.set("keys", "chosen").set("key_holders", std::move(names));
  }
  return record;
}

}  // namespace

IngressDuty::IngressDuty(const master::ExtensionHost& host, const master::Options& options,
                         const nodes::Controller& nodes)
    : Duty(host, options, nodes, "ingress") {
  add_route("PUT", json::Value::object({{"address", ""}, {"attribute", ""}, {"keys", ""}}),
            std::bind_front(&IngressDuty::enable, this));
  add_route("DELETE", {}, [](const json::Value& stored, const auto&, const auto&) {
    return record_of(IngressSetting{.peers = setting_from(stored).peers});
  });
}

// A field that is absent keeps its value.
Result<json::Value> IngressDuty::enable(const json::Value& stored, const json::Value& body,
                                        const nodes::NodeRound& round) {
  json::Value merged = stored;
  for (const auto& [name, value] : body.members()) {
    merged.set(name, value);
  }
  if (merged["attribute"] != stored["attribute"]) {
    merged.set("hosts", {});
  }
  const IngressNodes nodes = nodes_of(round);
  IngressSetting setting = setting_from(merged.set("enabled", true));
  const bool is_exclusive = setting.is_exclusive;
  // By naming the attribute, the administrator admits the nodes that have it now.
  setting.is_exclusive = is_exclusive && body["attribute"].is_null();
  setting = choose_hosts(std::move(setting), nodes);
  setting.is_exclusive =
      is_exclusive || (!stored["enabled"].as_bool() && body["keys"].is_null() &&
                       setting.attribute.empty() && has_all_ingresses(setting, nodes));
  if (!setting.address.empty() && !is_ipv4(setting.address)) {
    return Error{ErrorCode::invalid_argument, "the address must be IPv4, such as 10.0.0.200"};
  }
  if (!setting.is_exclusive && !body["keys"].is_null() && body["keys"].as_string() != "all") {
    return Error{ErrorCode::invalid_argument, "keys must be all or chosen"};
  }
  if (const std::string why = why_refused(setting, nodes); !why.empty()) {
    return Error{awaits_reports(setting) ? ErrorCode::busy : ErrorCode::refused,
                 "nothing was changed: " + why};
  }
  if (!setting.address.empty() && setting.address != stored["address"].as_string()) {
    SYNOD_TRY(check_unused(setting, round));
  }
  return record_of(setting);
}

// Just after a join or a change of leader, a node that is up has not reported yet.
bool IngressDuty::awaits_reports(const IngressSetting& setting) {
  const Instant now = lane().now();
  if (!reports_awaited_since_ || now - *reports_awaited_since_ > reports_awaited_for * 6) {
    reports_awaited_since_ = now;
  }
  return now - *reports_awaited_since_ < reports_awaited_for &&
         std::ranges::any_of(setting.hosts,
                             [this](const auto& host) { return report_of(host).is_null(); });
}

// One probe at a time. The wait ends, because a host that falls silent refuses the request.
Status IngressDuty::check_unused(const IngressSetting& setting, const nodes::NodeRound& round) {
  const Error wait{ErrorCode::busy, "the address is being probed"};
  if (!probe_ || lane().now() - probe_->needed_at > probe_abandoned_after) {
    probe_ = {setting, std::to_string(lane().entropy().next()), lane().now()};
  }
  if (probe_->setting.address != setting.address || probe_->setting.hosts != setting.hosts) {
    return wait;
  }
  probe_->needed_at = lane().now();
  const auto why = why_taken(setting, nodes_of(round));
  if (!why) {
    return wait;
  }
  probe_.reset();
  return why->empty() ? Status() : Error{ErrorCode::refused, "nothing was changed: " + *why};
}

IngressNodes IngressDuty::nodes_of(const nodes::NodeRound& round) const {
  const nodes::Records& records = round.stored.records;
  IngressNodes all;
  for (const auto& [host, machine] : records.machines) {
    IngressNode& node = all[host] = {name_at(round, host)};
    if (const auto eligible = records.nodes.find(host); eligible != records.nodes.end()) {
      (eligible->second.number == 0 ? node.is_spare : node.is_control_plane) = true;
    }
    node.is_leaving = records.removal_of(host) != nullptr;
    if (const json::Value said = report_of(host); !said.is_null()) {
      node.report = {said["units"].as_bool(),
                     said["keepalived"].as_bool(),
                     said["serves"].as_bool(),
                     said["holds"].is_string() && said["holds"] == record()["address"],
                     texts_in<std::vector<std::string>>(said["networks"]),
                     std::string(said["problem"].as_string().substr(0, ingress_problem_size_max)),
                     texts_in<std::set<std::string>>(said["macs"])};
      if (const json::Value& found = said["probe"];
          probe_ && found["id"].as_string() == probe_->id) {
        node.report->probe = {found["gateway"].as_bool(), found["name_server"].as_bool(),
                              texts_in<std::set<std::string>>(found["holders"])};
      }
    }
  }
  for (const auto& agent : round.picture->view->agents) {
    const auto node = all.find(agent->info->ip);
    if (node != all.end() && agent->state == master::core::AgentView::State::connected) {
      std::set<std::string>& attributes = node->second.attributes.emplace();
      for (const auto& attribute : agent->info->attributes) {
        attributes.insert(to_string(attribute));
      }
    }
  }
  return all;
}

json::Value IngressDuty::advance(const nodes::NodeRound& round) {
  const IngressNodes nodes = nodes_of(round);
  const IngressSetting setting = choose_hosts(setting_from(record()), nodes);
  if (std::exchange(problem_, ingress_problem(setting, nodes)).empty()) {
    problem_since_ = lane().now();
  }
  return record_of(setting);
}

std::vector<master::Problem> IngressDuty::problems() const {
  return {{"IngressDegraded", lane().now() - problem_since_ < problem_delay ? "" : problem_}};
}

json::Value IngressDuty::order_for(const std::string& host) const {
  json::Value order = json::Value::object({{"run", false}});
  if (setting_from(record()).hosts.contains(host)) {
    order.set("run", true).set("address", record()["address"]).set("peers", record()["peers"]);
  }
  if (probe_ && probe_->setting.hosts.contains(host)) {
    order.set("probe",
              json::Value::object({{"id", probe_->id}, {"address", probe_->setting.address}}));
  }
  return order;
}

json::Value IngressDuty::document(const nodes::NodeRound& round, const access::Pass& pass) const {
  const IngressSetting setting = setting_from(record());
  json::Value all =
      json::Value::object({{"enabled", setting.is_enabled}, {"address", setting.address}});
  if (!pass.may(access::Right::see, "/")) {
    return all;
  }
  const IngressNodes nodes = nodes_of(round);
  json::Value listed = json::Value::array();
  json::Value others = json::Value::array();  // that their operators have started
  for (const auto& [host, node] : nodes) {
    const json::Value last = last_report_of(host);
    const bool is_chosen = setting.hosts.contains(host);
    if (is_chosen ||
        (!node.is_leaving && (last["enabled"].as_bool() || last["serves"].as_bool()))) {
      const char* state = !node.report ? "unknown" : node.report->serves ? "up" : "down";
      (is_chosen ? listed : others)
          .push(
              json::Value::object({{"name", node.name},
                                   {"host", host},
                                   {"state", state},
                                   {"holds_address", node.report && node.report->holds_address}}));
    }
  }
  return all.set("attribute", setting.attribute)
      .set("keys", setting.is_exclusive ? "chosen" : "all")
      .set("nodes", std::move(listed))
      .set("other_nodes", std::move(others))
      .set("problem", ingress_problem(setting, nodes));
}

}  // namespace synod::duties
