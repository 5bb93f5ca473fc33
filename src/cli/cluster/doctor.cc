// `synod doctor`: gathers what the production checklist asks about, and prints the findings.
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "cli/apps/ensembles.h"
#include "cli/client/notices.h"
#include "cli/client/protection.h"
#include "cli/client/state_quotas.h"
#include "cli/client/without_quorum.h"
#include "cli/cluster/doctor_checks.h"
#include "cli/cluster/etcd_status.h"
#include "platform/http/printable.h"
#include "server/calls/services_client.h"
#include "server/config/backup_order.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"
#include "server/session/word.h"

namespace synod::cli {
namespace {

void examine_agent(Session& session, const ClusterView& view, const json::Value& agent,
                   DoctorFacts* facts) {
  ServerFacts server{"agent " + std::string(agent["name"].as_string())};
  const std::int64_t before = session.lane().wall().millis;
  const auto node =
      session.get(view.master_leader(),
                  fmt::format("/synod/v1/agents/{}/synod/v1/node", agent["id"].as_string()));
  const std::int64_t after = session.lane().wall().millis;
  if (!node) {
    facts->unanswered.push_back(server.name + ": " + node.error().message);
    return;
  }
  server.version = (*node)["version"].as_string();
  server.agent_id = agent["id"].as_string();
  server.is_root = (*node)["is_root"].as_bool();
  server.descriptors_max = (*node)["descriptors_max"].as_int(INT64_MAX);
  server.clock_offset_ms = (*node)["now_at_ms"].as_int() - (before + after) / 2;
  server.clock_error_ms = (after - before) / 2;
  server.disk_total_bytes = (*node)["disk_total_bytes"].as_int();
  server.disk_available_bytes = (*node)["disk_available_bytes"].as_int();
  facts->agents.push_back(std::move(server));
}

// One that is down is a finding of the quorum's check.
void examine_coordinator(Session& session, const Target& target, const json::Value& coordinator,
                         DoctorFacts* facts) {
  const std::string address(coordinator["address"].as_string());
  const auto at = ports::parse_host_port(address, 0);
  if (!at || coordinator["state"].as_string() == "unreachable") {
    return;
  }
  ServerFacts server{"coordinator " + name_of(target, address)};
  auto lines = lines_of_mntr(ask_word(session, *at, "mntr", Duration::seconds(2)).value_or(""));
  if (lines.empty()) {
    facts->unanswered.push_back(server.name + " does not answer mntr from here");
    return;
  }
  server.version = lines["zk_version"].substr(0, lines["zk_version"].find(", built"));
  server.etcd = etcd_usage_in(lines);
  server.is_disk_full = lines["zk_synod_disk_full"] == "1";
  if (const auto limit = lines.find("zk_max_file_descriptor_count"); limit != lines.end()) {
    server.descriptors_max = std::strtoll(limit->second.c_str(), nullptr, 10);
  }
  facts->coordinators.push_back(std::move(server));
}

DoctorFacts examine(Session& session, const Target& target, const ClusterView& view) {
  DoctorFacts facts;
  facts.view = view.json;
  facts.notices = gather_notices(session, target, view);
  facts.is_local = target.file && !target.joined && target.zk.contains("//127.0.0.1:");
  facts.masters_use_tls = session.tls().enabled();
  const auto zk = zkclient::parse_connect_string(target.zk);
  // With --master alone, they are asked as the master is.
  if (!zk && facts.masters_use_tls) {
    session.reach_coordinators_as("zk://localhost:2181?any_host=true&tls=" + target.tls);
  }
  for (const json::Value& coordinator : view.json["coordinators"].items()) {
    examine_coordinator(session, target, coordinator, &facts);
  }
  facts.coordinators_use_tls =
      zk ? zk->tls.enabled() : facts.masters_use_tls && !facts.coordinators.empty();
  facts.coordinators_unseen =
      !zk && facts.masters_use_tls && facts.coordinators.empty() && !session.proof().by_certificate;
  if (facts.coordinators_unseen) {
    facts.unanswered.clear();
  }
  if (view.master_leader().empty()) {
    return facts;
  }
  const auto ask = [&](const std::string& path) {
    auto answer = ask_master(session, target, path);
    if (!answer) {
      facts.unanswered.push_back(path + ": " + answer.error().message);
    }
    return std::move(answer).value_or({});
  };
  facts.rights = ask("/synod/v1/rights");
  facts.state_quotas = read_state_quotas(session, target, true);
  facts.backup = ask(backup_route);
  facts.nodes = ask_master(session, target, "/synod/v1/nodes").value_or({});
  facts.ingress = ask_master(session, target, "/synod/v1/ingress").value_or({});
  facts.frameworks = ask("/frameworks");
  facts.ensembles =
      view.subscribed("synod-services") ? all_ensembles(session, target) : json::Value();
  if (view.subscribed("synod-services")) {
    auto loss = ask_about_loss(session, target, "");
    if (!loss) {
      facts.unanswered.push_back("the loss of a node: " + loss.error().message);
    }
    facts.loss = with_backup_ages(session, target, std::move(loss).value_or({}));
    facts.quotas = ask_master(session, target, "/synod/v1/quotas").value_or({});
  }
  facts.tls = facts.masters_use_tls ? ask("/synod/v1/tls") : json::Value();
  for (const json::Value& agent : view.json["agents"].items()) {
    const std::string_view state = agent["state"].as_string();
    if (state == "active" || state == "draining" || state == "deactivated") {
      examine_agent(session, view, agent, &facts);
    }
  }
  return facts;
}

void print_findings(const std::vector<Finding>& findings, bool as_json) {
  json::Value rows = json::Value::array();
  for (const Finding& one : findings) {
    rows.push(json::Value::object(
        {{"check", one.check}, {"ok", one.fix.empty()}, {"text", one.text}, {"fix", one.fix}}));
    if (!as_json) {
      stdio::println(" {:<4} {:<12}  {}", one.fix.empty() ? "ok" : "FAIL", one.check,
                     http::printable(one.text));
    }
    if (!as_json && !one.fix.empty()) {
      stdio::println("{:>20}fix: {}", "", as_typed(http::printable(one.fix)));
    }
  }
  if (as_json) {
    stdio::println("{}", json::to_pretty_string(json::Value::object({{"checks", rows}})));
  }
}

}  // namespace

int doctor_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  Flags flags("doctor");
  add_target_flags(flags, &options);
  std::string etcd;
  add_etcd_flag(flags, &etcd);
  flags.footer("It changes nothing, and exits with 1 if any check fails.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (const auto exit = report_etcd("doctor", options, etcd)) {
    return *exit;
  }
  Session session;
  const auto target = find_target(session, options);
  if (!target) {
    return fail("doctor", target.error());
  }
  if (const auto trouble = quorum_trouble(session, *target)) {
    return fail("doctor", {ErrorCode::unreachable, *trouble}, "synod status");
  }
  const auto view = read_cluster_view(session, *target);
  if (!view) {
    return fail("doctor", view.error());
  }
  const std::vector<Finding> findings = diagnose(examine(session, *target, *view));
  print_findings(findings, options.output == "json");
  return std::ranges::all_of(findings, [](const Finding& one) { return one.fix.empty(); })
             ? exit_success
             : exit_failed;
}

}  // namespace synod::cli
