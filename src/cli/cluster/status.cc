// `synod status`: what the leading master and the scheduler say.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <map>

#include "cli/apps/explain.h"
#include "cli/apps/ingress_hosts.h"
#include "cli/client/key_copy.h"
#include "cli/client/local_users.h"
#include "cli/client/notices.h"
#include "cli/client/state_quotas.h"
#include "cli/client/without_quorum.h"
#include "cli/cluster/condition_lines.h"
#include "cli/cluster/etcd_status.h"
#include "cli/cluster/operation_lines.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"
#include "server/session/etcd_usage.h"
#include "server/session/own_socket.h"
#include "server/session/session.h"
#include "server/session/word.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr Duration word_patience = Duration::millis(300);

std::string quorum_line(const ClusterView& view, const Target& target) {
  const Json& quorum = view.json["quorum"];
  if (view.coordinator_leader().empty()) {
    return fmt::format(" quorum   {}/{}   no leader: {}\n", view.coordinators_alive(),
                       view.coordinators(), view.text("health.text"));
  }
  std::string line = fmt::format(" quorum   {}/{}   leader {}", view.coordinators_alive(),
                                 view.coordinators(), name_of(target, view.coordinator_leader()));
  if (quorum["ballot"].as_int() != 0) {
    line += fmt::format("   ballot {}", quorum["ballot"].as_int());
  }
  line += fmt::format("   zxid {}", quorum["zxid"].as_string());
  if (quorum["fsync_p99_ms"].as_double() > 0) {
    line += fmt::format("   fsync p99 {:.1f} ms", quorum["fsync_p99_ms"].as_double());
  }
  return line + fmt::format("   znodes {}   sessions {}\n", quorum["znodes"].as_int(),
                            quorum["sessions"].as_int());
}

std::string masters_line(const ClusterView& view, const Target& target) {
  std::string line = fmt::format(" masters  {} is the leader, epoch {}",
                                 name_of(target, view.master_leader()), view.epoch());
  const Json& failover = view.json["failover"];
  if (failover.is_null()) {
    return line + "\n";
  }
  const std::int64_t ago = view.json["now_at_ms"].as_int() - failover["at_ms"].as_int();
  line += fmt::format(" ({} {} {} ago", name_of(target, std::string(failover["from"].as_string())),
                      failover["cause"].as_string() == "died" ? "exited" : "became unresponsive",
                      age_in_words(ago));
  if (const Json* elected = failover.find("elected_ms"); elected != nullptr) {
    line += "; elected after " + span_in_words(elected->as_int());
  }
  line += fmt::format("; {}/{} agents back", failover["agents_back"].as_int(),
                      failover["agents"].as_int());
  const Json* back = failover.find("agents_back_ms");
  line += back == nullptr ? " so far" : " after " + span_in_words(back->as_int());
  const Json* offer = failover.find("first_offer_ms");
  line += offer == nullptr ? "; no offer yet" : "; first offer " + span_in_words(offer->as_int());
  return line + ")\n";
}

// Whether the leader before has come back, as a follower.
bool follows_again(const ClusterView& view, std::string_view address) {
  for (const Json& master : view.json["masters"].items()) {
    if (master["address"].as_string() == address) {
      return !master["leader"].as_bool();
    }
  }
  return false;
}

// Of a leader that fell silent and has not been heard of since; empty otherwise.
std::string silent_line(const ClusterView& view, const Target& target) {
  const Json& failover = view.json["failover"];
  const std::string_view from = failover["from"].as_string();
  const Json* elected = failover.find("elected_ms");
  if (failover["cause"].as_string() != "silent" || elected == nullptr ||
      follows_again(view, from) || from == view.master_leader()) {
    return "";
  }
  const std::string name = name_of(target, std::string(from));
  return fmt::format(
      " {} was unresponsive for {} (its session timeout): {} is the leader, epoch {}; if {} "
      "resumes, it will exit\n",
      name, span_in_words(elected->as_int()), name_of(target, view.master_leader()), view.epoch(),
      name);
}

std::string tasks_line(const ClusterView& view, const Target& target) {
  const std::size_t running = view.tasks_in("TASK_RUNNING");
  std::string line = fmt::format(" tasks    {} running, {} lost", running,
                                 view.tasks_in("TASK_LOST") + view.tasks_in("TASK_UNREACHABLE"));
  const Json& failover = view.json["failover"];
  if (failover.is_null()) {
    return line + "\n";
  }
  bool older = running > 0;
  for (const Json& task : view.json["tasks"].items()) {
    if (task["state"].as_string() == "TASK_RUNNING" &&
        task["started_at_ms"].as_int() > failover["at_ms"].as_int()) {
      older = false;
    }
  }
  line += older ? ", pids unchanged" : "";
  const std::string from(failover["from"].as_string());
  if (follows_again(view, from)) {
    line += "     " + name_of(target, from) + " restarted as a standby";
  }
  return line + "\n";
}

// Whoever would start tasks and replace those that end; empty while all are connected.
std::string schedulers_line(const ClusterView& view) {
  std::string away;
  bool any = false;
  for (const Json& framework : view.json["frameworks"].items()) {
    if (framework["state"].as_string() == "active") {
      any = true;
    } else {
      away += (away.empty() ? "" : ", ") + std::string(framework["name"].as_string());
    }
  }
  if (any) {
    return away.empty() ? "" : fmt::format(" apps     no scheduler is connected for {}\n", away);
  }
  return fmt::format(" apps     no scheduler is connected{}: no task is started or replaced\n",
                     away.empty() ? "" : " (" + away + ")");
}

// The app schedulers, and the servers that the master expects and does not see.
std::string servers_lines(const ClusterView& view) {
  std::string schedulers;
  for (const Json& one : view.json["schedulers"].items()) {
    schedulers += fmt::format("{}{} ({})", schedulers.empty() ? "" : ", ", one["name"].as_string(),
                              one["leader"].as_bool() ? "leader" : "standby");
  }
  std::string text = schedulers.empty() ? "" : " apps     schedulers " + schedulers + "\n";
  for (const Json& one : view.json["missing"].items()) {
    text += fmt::format(" missing  {} {} at {}\n", one["role"].as_string(), one["name"].as_string(),
                        one["address"].as_string());
  }
  return text;
}

void print_agents(const ClusterView& view) {
  constexpr std::size_t named_max = 8;
  constexpr std::size_t alike_max = 5;
  std::string active;
  std::size_t count = 0;
  for (const Json& agent : view.json["agents"].items()) {
    if (agent["state"].as_string() == "active" && ++count <= named_max) {
      active += (active.empty() ? "   " : ", ") + std::string(agent["name"].as_string());
    }
  }
  stdio::println(" agents   {}/{}{}{}", count, view.json["agents"].items().size(), active,
                 count > named_max ? as_typed(", ...: synod nodes").c_str() : "");
  std::map<std::string, std::size_t> listed;  // by state
  for (const Json& agent : view.json["agents"].items()) {
    const std::string state(agent["state"].as_string());
    const std::int64_t now_ms = view.json["now_at_ms"].as_int();
    const bool changes = agent["why"]["next_at_ms"].as_int() > now_ms;
    const std::string note =
        changes ? reason_in_words(agent["why"], now_ms) : std::string(agent["note"].as_string());
    const std::string warning(agent["warning"].as_string());
    if ((state == "active" && note.empty() && warning.empty()) ||
        ++listed[state == "active" ? "with warnings" : state] > alike_max) {
      continue;
    }
    if (state != "active" || !note.empty()) {
      stdio::println(" agent    {} is {}{}{}", std::string(agent["name"].as_string()), state,
                     note.empty() ? "" : ": ", note);
    }
    if (!warning.empty()) {
      stdio::println(" agent    {}: {}", std::string(agent["name"].as_string()), warning);
    }
  }
  for (const auto& [state, alike] : listed) {
    if (alike > alike_max) {
      stdio::println(" agents   {} more {}: {}", alike - alike_max, state, as_typed("synod nodes"));
    }
  }
}

// One value of the document, as text: strings bare, the rest as JSON.
int print_path(const Json& merged, const std::string& path) {
  const Json* found = merged.at_path(path);
  if (found == nullptr) {
    stdio::println(stderr, "synod status: there is no \"{}\"; see `{}`", path,
                   as_typed("synod status --output json"));
    return exit_failed;
  }
  const std::string text =
      found->is_string() ? std::string(found->as_string()) : json::to_string(*found);
  stdio::println("{}", text);
  return exit_success;
}

// What coordinators themselves say is wrong with them, a line each: why they do not serve, a full
// disk, rot; and why TLS with them fails. Whoever does not answer is silent here too.
// Then the usage of etcd's keyspace.
std::string coordinator_lines(Session& session, const Target& target) {
  std::string text;
  std::optional<EtcdUsage> etcd;
  for (const std::string& server : target.coordinators) {
    const auto at = ports::parse_host_port(server, 0);
    const auto answer =
        at ? ask_word(session, *at, "mntr", word_patience) : Result<std::string>(at.error());
    if (!answer) {
      const bool failed_tls =
          answer.error().code == ErrorCode::io && at && session.tls_towards(*at).enabled();
      text += failed_tls ? fmt::format("          {}: {}\n", name_of(target, server),
                                       answer.error().message)
                         : "";
      continue;
    }
    auto lines = lines_of_mntr(*answer);
    if (!etcd.has_value() || lines["zk_server_state"] == "leader") {
      etcd = etcd_usage_in(lines);
    }
    for (const char* key : {"zk_synod_reason", "zk_synod_rot"}) {
      if (lines.contains(key)) {
        text += fmt::format("          {}: {}\n", name_of(target, server), lines[key]);
      }
    }
  }
  return etcd.has_value() ? text + " etcd     " + etcd->text() + "\n" : text;
}

void print_tls(Session& session, const Target& target) {
  if (!target.tls.empty()) {
    stdio::println(" secured  by mutual TLS; {}: {}",
                   session.tls().certificate_path.empty() ? "the cluster's CA" : "your certificate",
                   short_path(target.tls));
    const auto zk = zkclient::parse_connect_string(target.zk);
    if (zk && !zk->tls.enabled()) {
      stdio::println(" open     the coordinators use plaintext and need no certificate");
    }
  }
}

void print_status(Session& session, const Target& target, const ClusterView& view,
                  const Json& merged, const AppsHealth& apps) {
  stdio::print("{}", quorum_line(view, target));
  print_tls(session, target);
  stdio::print("{}", coordinator_lines(session, target));
  stdio::print("{}", open_line(session, target));
  stdio::print("{}", notice_lines(merged["notices"]));
  if (view.master_leader().empty()) {
    return;  // coordinators alone
  }
  stdio::print("{}", masters_line(view, target));
  stdio::print("{}", silent_line(view, target));
  stdio::print("{}", tasks_line(view, target));
  stdio::print("{}", schedulers_line(view) + servers_lines(view));
  print_agents(view);
  stdio::print("{}", apps.lines);
  stdio::print("{}", operation_lines(merged["operations"]));
  if (view.subscribed("synod-services")) {
    stdio::print("{}", ingress_notices(session, target));
  }
  for (const NearQuota& one : near_state_quotas(merged["state_quotas"])) {
    stdio::println(" quota    {}:  {}", one.text, one.advice);
  }
  stdio::print("{}", key_copy_line(session, target));
  // Without those that have a fuller line above.
  Json::Array others = merged["health"]["conditions"].items();
  std::erase_if(others, [&merged](const Json& one) {
    const std::string_view kind = one["kind"].as_string();
    return (kind == "app" && one["code"] != "PortNotPublished") || kind == "job" ||
           kind == "ensemble" || kind == "certificate" || one["code"] == "DiskLow" ||
           one["code"].as_string().starts_with("Agent") ||
           std::ranges::any_of(merged["notices"].items(), [&one](const Json& notice) {
             return notice["text"] == one["cause"];
           });
  });
  stdio::print("{}", condition_lines(others));
  stdio::println(" health   {}", std::string(merged["health"]["text"].as_string()));
}

}  // namespace

int status_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::string path;
  Flags flags("status");
  add_target_flags(flags, &options);
  std::string etcd;
  add_etcd_flag(flags, &etcd);
  flags.text("q,-q=FIELD", &path, "print one value, such as leader.master.pid");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (!etcd.empty() && !path.empty()) {
    return fail("status",
                {ErrorCode::invalid_argument, "-q does not apply to --etcd: use -o json"});
  }
  if (const auto exit = path.empty() ? report_etcd("status", options, etcd) : std::nullopt) {
    return *exit;
  }
  Session session;
  session.display_as(options.output);
  const auto target = find_target_or_socket(session, options);
  if (!target) {
    return fail("status", target.error());
  }
  const auto lost = path.empty() && options.output == "text"
                        ? tell_lost_quorum(session, *target, "status")
                        : std::nullopt;
  if (lost) {
    stdio::print(stderr, "{}", coordinator_lines(session, *target));
    return *lost;
  }
  const auto view = read_cluster_view(session, *target);
  if (!view) {
    stdio::print(stderr, "{}", coordinator_lines(session, *target));
    return fail("status", view.error());
  }
  Json merged = merged_status(*view, *target);
  if (path.empty() || path.starts_with("notices")) {  // asks every master
    merged.set("notices", gather_notices(session, *target, *view));
  }
  const bool judges = path.empty() || path.starts_with("health") || path.starts_with("ensembles") ||
                      path.starts_with("job_problems");
  const AppsHealth apps = judges ? apps_health(session, *target, *view) : AppsHealth();
  merged.set("health", cluster_health(*view, apps)).set("ensembles", apps.ensembles);
  merged.set("job_problems", apps.jobs);
  if ((path.empty() || path.starts_with("state_quotas")) && !view->master_leader().empty()) {
    merged.set("state_quotas", read_state_quotas(session, *target));
  }
  if (path.empty() || path.starts_with("operations")) {
    merged.set("operations", running_operations(session, *target, *view));
  }
  if (!path.empty()) {
    return print_path(merged, path);
  }
  if (options.output == "json") {
    stdio::println("{}", json::to_pretty_string(merged));
    return exit_success;
  }
  print_status(session, *target, *view, merged, apps);
  return exit_success;
}

}  // namespace synod::cli
