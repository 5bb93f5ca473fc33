#include "orchestration/controllers/nodes/node_status.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/controllers/nodes/machines.h"
#include "orchestration/master/views/overview.h"

namespace synod::nodes {
namespace {

const char* role_of(const View& view, const std::string& host) {
  const Server* server = server_at(view, host);
  return server == nullptr ? "spare" : server->votes ? "control-plane" : "observer";
}

std::string problem_of(const Controller& controller, const NodeRound& round,
                       const std::string& host) {
  if (std::string ports = controller.health().blocked_ports(round.stored.records, host);
      !ports.empty()) {
    return ports;
  }
  const View& view = round.view;
  const auto report = controller.reports.find(host);
  const Server* server = server_at(view, host);
  if (report != controller.reports.end() && !report->second.problem.empty()) {
    return report->second.problem;
  }
  if (report == controller.reports.end()) {
    return server != nullptr && server->serves ? "its agent does not report" : "it is down";
  }
  if (server == nullptr || works(view, host)) {
    return "";
  }
  return !server->serves
             ? "its coordinator does not serve yet; it needs TCP ports 2181 and 2888 open"
         : !view.masters.contains(host) ? "its master is down"
         : !view.schedulers.contains(host)
             ? "its app scheduler is down"
             : "no other node has reached its TCP ports 5050 and 8080 yet";
}

std::optional<WallTime> replacement_time(const Controller& controller, const NodeRound& round,
                                         const std::string& host) {
  const auto at = replaced_at(round.stored.records, controller.timers(), host);
  return at ? std::optional(WallTime{round.view.wall.millis + (*at - round.view.now).millis()})
            : std::nullopt;
}

std::string waits_for(const Controller& controller, const NodeRound& round, const std::string& key,
                      const Operation& operation) {
  if (operation.step != Operation::Step::leave_ensemble) {
    return controller.note_of(key);
  }
  if (!controller.reconfiguration_problem().empty()) {
    return controller.reconfiguration_problem();
  }
  const bool is_one_down = std::ranges::any_of(round.view.servers, [&](const Server& one) {
    return !one.serves && one.host != operation.host;
  });
  return is_one_down ? "waiting until the other coordinators serve" : controller.note_of(key);
}

json::Value machine_rows(const Records& records) {
  json::Value rows = json::Value::array();
  for (const auto& [host, one] : records.machines) {
    rows.push(json::Value::object({{"id", one.id},
                                   {"name", one.name},
                                   {"host", host},
                                   {"agent_id", one.agent},
                                   {"region", one.region},
                                   {"zone", one.zone},
                                   {"subnet", one.subnet}}));
  }
  return rows;
}

}  // namespace

json::Value nodes_document(const Controller& controller, const NodeRound& round) {
  const Records& records = round.stored.records;
  json::Value rows = json::Value::array();
  for (const auto& [host, node] : records.nodes) {
    if (node.is_vacated && node.number == 0) {
      continue;
    }
    const auto report = controller.reports.find(host);
    const auto replaced = replacement_time(controller, round, host);
    rows.push(json::Value::object(
        {{"host", host},
         {"role", role_of(round.view, host)},
         {"preference", name_of(node.preference)},
         {"works", works(round.view, host)},
         {"problem", problem_of(controller, round, host)},
         {"replaced_at_ms", replaced ? replaced->millis : 0},
         {"backup_at_ms",
          report == controller.reports.end() ? 0 : report->second.backup_at.millis}}));
  }
  json::Value operations = json::Value::array();
  for (const auto& [key, one] : records.operations) {
    const std::set<std::string> apps = controller.moving(key);
    operations.push(json::Value::object({{"key", key},
                                         {"apps", json::Value::Array(apps.begin(), apps.end())},
                                         {"name", one.name},
                                         {"removes", one.removes},
                                         {"step", name_of(one.step)},
                                         {"note", waits_for(controller, round, key, one)}}));
  }
  json::Value refused = json::Value::object();
  for (const auto& [key, why] : controller.refusals()) {
    refused.append_member(key, why);
  }
  return json::Value::object({{"managed", records.is_managed},
                              {"size", records.size},
                              {"replace_after_s", records.replace_after.millis() / 1000},
                              {"overlay", round.stored.overlay},
                              {"nodes", std::move(rows)},
                              {"machines", machine_rows(records)},
                              {"operations", std::move(operations)},
                              {"refused", std::move(refused)}});
}

std::vector<operations::Summary> summaries_of(const Controller& controller,
                                              const NodeRound& round) {
  std::vector<operations::Summary> all;
  all.reserve(round.stored.records.operations.size());
  for (const auto& [key, one] : round.stored.records.operations) {
    all.push_back({key, one.removes ? "node removal" : "drain", one.name, "/", one.by,
                   name_of(one.step), waits_for(controller, round, key, one)});
  }
  return all;
}

std::string subnet_problem(const NodeRound& round) {
  if (round.subnet_conflicts.empty()) {
    return "";
  }
  return name_of_host(round.stored.records, round.subnet_conflicts.front()) +
         " uses the container subnet of another node: drain it, and run `synod join` there again";
}

std::string control_plane_problem(const Controller& controller, const NodeRound& round) {
  const Records& records = round.stored.records;
  std::uint32_t working = 0;
  std::string promoted;
  std::string next;
  for (const Server& server : round.view.servers) {
    const auto replaced = replacement_time(controller, round, server.host);
    working += server.votes && works(round.view, server.host) ? 1 : 0;
    if (!server.votes && !works(round.view, server.host)) {
      promoted = server.host;
    } else if (replaced && next.empty()) {
      next = fmt::format("a spare replaces {} at {} if this continues", server.host,
                         master::exact_clock_text(*replaced));
    }
  }
  if (!records.is_managed || working >= records.voters_max) {
    return "";
  }
  if (!controller.reconfiguration_problem().empty()) {
    next = controller.reconfiguration_problem();
  } else if (!promoted.empty()) {
    next = promoted + " is being promoted";
  } else if (next.empty() || best_spare(records, round.view).empty()) {
    next = "there is no spare: add one with a token of `synod node token --control-plane`";
  }
  return fmt::format("{} of {} control plane nodes work, and {}", working, records.voters_max,
                     next);
}

}  // namespace synod::nodes
