// `synod status`, `synod ps`: what the leading master and the scheduler say.
#include <fmt/format.h>

#include <cstdio>
#include <set>

#include "cli/apps/explain.h"
#include "cli/client/cluster_view.h"
#include "cli/client/end_task.h"
#include "cli/client/key_copy.h"
#include "cli/client/local_users.h"
#include "cli/client/notices.h"
#include "cli/client/services_client.h"
#include "cli/client/session.h"
#include "cli/client/without_quorum.h"
#include "cli/client/word.h"
#include "cli/config/commands.h"
#include "cli/config/flags.h"
#include "cli/config/typed.h"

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
  std::string line = fmt::format(" masters  {} leads, epoch {}",
                                 name_of(target, view.master_leader()), view.epoch());
  const Json& failover = view.json["failover"];
  if (failover.is_null()) {
    return line + "\n";
  }
  const std::int64_t ago = view.json["now_at_ms"].as_int() - failover["at_ms"].as_int();
  line += fmt::format(" ({} {} {} ago", name_of(target, std::string(failover["from"].as_string())),
                      failover["cause"].as_string() == "died" ? "ended" : "fell silent",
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
      " {} silent for {} (its session's limit): {} leads, epoch {}; on waking {} will see that it "
      "is deposed and exit\n",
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
    line += "     " + name_of(target, from) + " restarted, follows";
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
  return fmt::format(
      " apps     no scheduler is connected{}: nothing new starts, and what ends is not replaced\n",
      away.empty() ? "" : " (" + away + ")");
}

void print_agents(const ClusterView& view) {
  for (const Json& agent : view.json["agents"].items()) {
    const std::string state(agent["state"].as_string());
    const std::int64_t now_ms = view.json["now_at_ms"].as_int();
    const bool changes = agent["why"]["next_at_ms"].as_int() > now_ms;
    const std::string note =
        changes ? reason_in_words(agent["why"], now_ms) : std::string(agent["note"].as_string());
    if (state != "active" || !note.empty()) {
      std::printf(" agent    %s is %s%s%s\n", std::string(agent["name"].as_string()).c_str(),
                  state.c_str(), note.empty() ? "" : ": ", note.c_str());
    }
    if (const std::string warning(agent["warning"].as_string()); !warning.empty()) {
      std::printf(" agent    %s: %s\n", std::string(agent["name"].as_string()).c_str(),
                  warning.c_str());
    }
  }
}

// One value of the document, as text: strings bare, the rest as JSON.
int print_path(const Json& merged, const std::string& path) {
  const Json* found = merged.at_path(path);
  if (found == nullptr) {
    std::fprintf(stderr, "synod status: there is no \"%s\"; see `%s`\n", path.c_str(),
                 as_typed("synod status --output json").c_str());
    return exit_failed;
  }
  const std::string text =
      found->is_string() ? std::string(found->as_string()) : json::to_string(*found);
  std::printf("%s\n", text.c_str());
  return exit_success;
}

// What coordinators themselves say is wrong with them, a line each: why they do not serve, a full
// disk, rot. Whoever does not answer is silent here too.
std::string coordinator_lines(Session& session, const Target& target) {
  std::string text;
  for (const std::string& server : target.coordinators) {
    const auto at = ports::parse_host_port(server, 0);
    const auto answer =
        at.ok() ? ask_word(session, *at, "mntr", word_patience) : Result<std::string>(at.error());
    if (!answer.ok()) {
      continue;
    }
    auto lines = lines_of_mntr(*answer);
    for (const char* key : {"zk_synod_reason", "zk_synod_rot"}) {
      if (lines.count(key) != 0) {
        text += fmt::format("          {}: {}\n", name_of(target, server), lines[key]);
      }
    }
  }
  return text;
}

// For a column: "12s", "4min".
std::string short_span(std::int64_t millis) {
  std::string text = age_in_words(millis);
  std::erase(text, ' ');
  return text;
}

std::string percent(double part, double whole) {
  return fmt::format("{:.0f}% of {}", part * 100, number_in_words(whole));
}

}  // namespace

int status_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::string path;
  Flags flags("status", "the cluster in a few lines");
  add_target_flags(flags, &options);
  flags.text("q,-q", &path, "print one value, such as leader.master.pid");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  Session session;
  const auto target = find_target(session, options);
  if (!target.ok()) {
    return fail("status", target.error());
  }
  const auto lost = path.empty() && options.output == "text"
                        ? tell_lost_quorum(session, *target, "status")
                        : std::nullopt;
  if (lost) {
    std::fputs(coordinator_lines(session, *target).c_str(), stderr);
    return *lost;
  }
  const auto view = read_cluster_view(session, *target);
  if (!view.ok()) {
    std::fputs(coordinator_lines(session, *target).c_str(), stderr);
    return fail("status", view.error());
  }
  Json merged = merged_status(*view, *target);
  if (path.empty() || path.starts_with("notices")) {  // asks every master
    merged.set("notices", gather_notices(session, *target, *view));
  }
  if (!path.empty()) {
    return print_path(merged, path);
  }
  if (options.output == "json") {
    std::printf("%s\n", json::to_pretty_string(merged).c_str());
    return exit_success;
  }
  std::fputs(quorum_line(*view, *target).c_str(), stdout);
  if (!target->tls.empty()) {
    std::printf(" secured  by TLS, for callers with a certificate alone; yours: %s\n",
                short_path(target->tls).c_str());
    const auto zk = zkclient::parse_connect_string(target->zk);
    if (zk.ok() && !zk->tls.enabled()) {
      std::printf(
          " open     the coordinators, which speak clear text: who reaches them needs none\n");
    }
  }
  std::fputs(coordinator_lines(session, *target).c_str(), stdout);
  std::fputs(open_line(session, *target).c_str(), stdout);
  std::fputs(notice_lines(merged["notices"]).c_str(), stdout);
  if (view->master_leader().empty()) {
    return exit_success;  // coordinators alone
  }
  std::fputs(masters_line(*view, *target).c_str(), stdout);
  std::fputs(silent_line(*view, *target).c_str(), stdout);
  std::fputs(tasks_line(*view, *target).c_str(), stdout);
  std::fputs(schedulers_line(*view).c_str(), stdout);
  print_agents(*view);
  std::fputs(apps_in_trouble(session, *target, *view).c_str(), stdout);
  std::fputs(key_copy_line(session, *target).c_str(), stdout);
  return exit_success;
}

namespace {

std::string ports_of(const Json& task) {
  std::string text;
  for (const Json& port : task["ports"].items()) {
    text += (text.empty() ? "" : ",") + std::to_string(port.as_int());
  }
  return text.empty() ? "-" : text;
}

std::vector<std::string> row_of(const Json& instance, const Json& app, const ClusterView& view) {
  const Json& task = task_of(view, instance["task_id"].as_string());
  const std::string progress = progress_of(task);
  const std::string last(progress.empty() ? instance["last"].as_string() : progress);
  const auto dash = [](std::string text) { return text.empty() ? "-" : text; };
  return {std::string(instance["name"].as_string()),
          std::string(instance["phase"].as_string()),
          dash(std::string(instance["agent"].as_string())),
          percent(task["used"]["cpus"].as_double(), app["cpus"].as_double()),
          fmt::format("{:.0f}/{:.0f} MiB", task["used"]["mem"].as_double(), app["mem"].as_double()),
          ports_of(instance),
          std::to_string(instance["restarts"].as_int()),
          short_span(instance["age_ms"].as_int()),
          dash(last)};
}

// Whatever else runs: tasks of other frameworks, and those of ours that no app wants (any more).
// `listed`: ids of the tasks that have a row.
void add_others(const ClusterView& view, const std::set<std::string>& listed,
                std::vector<std::vector<std::string>>& rows) {
  for (const Json& task : view.json["tasks"].items()) {
    const std::string id(task["id"].as_string());
    if (!is_live(task) || listed.contains(id)) {
      continue;
    }
    const std::int64_t started = task["started_at_ms"].as_int();
    const std::int64_t age = started == 0 ? 0 : view.json["now_at_ms"].as_int() - started;
    std::string state(task["state"].as_string().substr(std::string_view("TASK_").size()));
    for (char& c : state) {
      c = static_cast<char>(c - 'A' + 'a');
    }
    const std::string name(task["name"].as_string());
    const std::string progress = progress_of(task);
    rows.push_back(
        {name, state, std::string(task["agent"].as_string()),
         percent(task["used"]["cpus"].as_double(), task["cpus"].as_double()),
         fmt::format("{:.0f}/{:.0f} MiB", task["used"]["mem"].as_double(), task["mem"].as_double()),
         ports_of(task), "-", short_span(age),
         "of " + std::string(task["framework"].as_string()) + (name == id ? "" : ", id " + id) +
             (progress.empty() ? "" : ": " + progress)});
  }
}

}  // namespace

int ps_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  Flags flags("ps", "what runs, where, and how it fares");
  add_target_flags(flags, &options);
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  Session session;
  const auto target = find_target(session, options);
  if (!target.ok()) {
    return fail("ps", target.error());
  }
  const auto view = read_cluster_view(session, *target);
  if (!view.ok()) {
    return fail("ps", view.error());
  }
  const auto services = ask_services(session, *target, "");
  if (options.output == "json") {
    Json both = Json::object({{"tasks", view->json["tasks"]}});
    both.set("apps", services.ok() ? (*services)["apps"] : Json());
    std::printf("%s\n", json::to_pretty_string(both).c_str());
    return exit_success;
  }
  std::vector<std::vector<std::string>> rows = {
      {"TASK", "STATE", "AGENT", "CPU", "MEM", "PORTS", "RESTARTS", "AGE", "LAST"}};
  std::set<std::string> listed;
  if (services.ok()) {
    for (const Json& app : (*services)["apps"].items()) {
      for (const Json& instance : app["tasks"].items()) {
        listed.emplace(instance["task_id"].as_string());
        rows.push_back(row_of(instance, app, *view));
      }
      if (app["instances"].as_int() == 0 && app["tasks"].items().empty()) {
        const std::string name(app["name"].as_string());
        rows.push_back(
            {name, "stopped", "-", "-", "-", "-", "-", "-", as_typed("synod start " + name)});
      }
    }
  }
  add_others(*view, listed, rows);
  std::fputs(table(rows).c_str(), stdout);
  if (!services.ok()) {
    std::fprintf(stderr, "synod ps: the service scheduler does not answer: %s\n",
                 services.error().message.c_str());
  }
  return exit_success;
}

}  // namespace synod::cli
