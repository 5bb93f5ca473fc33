#include "server/session/cluster_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "server/config/context_file.h"
#include "server/session/etcd_usage.h"
#include "server/session/word.h"

namespace synod::cli {
namespace {

using Json = json::Value;

}  // namespace

std::size_t ClusterView::active_agents() const {
  const auto& agents = json["agents"].items();
  return static_cast<std::size_t>(std::count_if(agents.begin(), agents.end(), [](const Json& a) {
    return a["state"].as_string() == "active";
  }));
}

bool ClusterView::subscribed(const std::string& framework) const {
  const auto& all = json["frameworks"].items();
  return std::any_of(all.begin(), all.end(), [&](const Json& f) {
    return f["name"].as_string() == framework && f["state"].as_string() == "active";
  });
}

std::size_t ClusterView::tasks_in(const std::string& state) const {
  const auto& tasks = json["tasks"].items();
  return static_cast<std::size_t>(std::count_if(
      tasks.begin(), tasks.end(), [&](const Json& t) { return t["state"].as_string() == state; }));
}

std::string ClusterView::text(const std::string& path) const {
  const Json* found = json.at_path(path);
  return found == nullptr ? "" : std::string(found->as_string());
}

namespace {

// What coordinators say of themselves, in the masters' words: there are none to ask.
ClusterView ensemble_view(Session& session, const Target& target, Duration patience) {
  Json quorum = Json::object({{"of", static_cast<std::int64_t>(target.coordinators.size())}});
  std::int64_t alive = 0;
  bool no_space = false;
  bool is_full = false;
  for (const std::string& server : target.coordinators) {
    const auto at = ports::parse_host_port(server, 0);
    const auto answer =
        at ? ask_word(session, *at, "mntr", patience) : Result<std::string>(at.error());
    auto lines = lines_of_mntr(answer ? *answer : std::string());
    if (lines["zk_synod_serving"] != "1") {
      continue;
    }
    ++alive;
    is_full = is_full || lines["zk_synod_state_full"] == "1";
    no_space = no_space || etcd_usage_in(lines).value_or(EtcdUsage()).no_space;
    const std::string& state = lines["zk_server_state"];
    if (state == "leader" || state == "standalone") {
      const auto number = [&lines](const char* key) { return std::atoll(lines[key].c_str()); };
      quorum.set("leader", server).set("zxid", lines["zk_last_zxid"]);
      quorum.set("ballot", static_cast<std::int64_t>(number("zk_ballot")));
      quorum.set("znodes", static_cast<std::int64_t>(number("zk_znode_count")));
      quorum.set("sessions", static_cast<std::int64_t>(number("zk_global_sessions")));
      quorum.set("fsync_p99_ms", std::atof(lines["zk_p99_fsynctime"].c_str()));
    }
  }
  const bool well =
      !no_space && !is_full && alive == static_cast<std::int64_t>(target.coordinators.size());
  const std::string text =
      fmt::format("{} of {} coordinators are serving; there are no masters{}{}", alive,
                  target.coordinators.size(), no_space ? "; etcd's alarm NOSPACE is active" : "",
                  is_full ? "; they are full (synod.stateLimit)" : "");
  Json json = Json::object({{"health", Json::object({{"ok", well}, {"text", text}})}});
  json.set("now_at_ms", session.lane().wall().millis).set("quorum", quorum.set("alive", alive));
  for (const char* list : {"masters", "agents", "frameworks", "tasks", "events"}) {
    json.set(list, Json::array());
  }
  return ClusterView{std::move(json)};
}

}  // namespace

// So that the context outlives the masters of its login. One that is down now may return.
static void add_new_masters_to_context(const Json& view) {
  std::optional<ClusterContext> context = read_context();
  for (const Json& master : view["masters"].items()) {
    const std::string address(master["address"].as_string());
    if (context.has_value() && !context->has_master(address)) {
      context->masters.insert(context->masters.begin(), address);
      static_cast<void>(write_context(*context));  // the directory may be read-only
    }
  }
}

Result<ClusterView> read_cluster_view(Session& session, const Target& target) {
  if (target.file && !target.joined && target.masters.empty()) {
    ClusterView view = ensemble_view(session, target, Duration::millis(500));
    // The servers, or this machine, may just be busy.
    return std::as_const(view.json)["quorum"]["leader"].is_null()
               ? ensemble_view(session, target, Duration::seconds(3))
               : view;
  }
  SYNOD_TRY_ASSIGN(Json json, ask_master(session, target, "/synod/v1/cluster"));
  const double flush_ms = std::clamp(json["quorum"]["fsync_p99_ms"].as_double(), 0.0, 1e6);
  session.slowness().note(Duration::millis(static_cast<std::int64_t>(flush_ms)));
  if (target.is_of_context) {
    add_new_masters_to_context(json);
  }
  return ClusterView{std::move(json)};
}

std::string name_of(const Target& target, const std::string& address) {
  const ClusterProcess* process = target.file ? target.file->find(address) : nullptr;
  return process == nullptr ? address : process->id;
}

namespace {

Json leader_process(const Target& target, const std::string& address, Json from) {
  from.set("address", address);
  from.set("id", name_of(target, address));
  const ClusterProcess* process = target.file ? target.file->find(address) : nullptr;
  if (process != nullptr) {
    from.set("pid", process->process.pid);
    from.set("log", process->log);
  }
  return from;
}

}  // namespace

Json merged_status(const ClusterView& view, const Target& target) {
  Json merged = view.json;
  Json leader = Json::object();
  leader.set("master", leader_process(target, view.master_leader(), view.json["leader"]));
  leader.set("coordinator", leader_process(target, view.coordinator_leader(), Json::object()));
  merged.set("leader", leader);
  merged.set("secured", !target.tls.empty());
  if (target.file) {
    const auto file = json::parse(to_json(*target.file));
    if (file) {
      merged.set("processes", (*file)["processes"]);
    }
  }
  return merged;
}

std::string span_in_words(std::int64_t millis) {
  if (millis < 0) {
    return "0 ms";
  }
  if (millis < 1000) {
    return fmt::format("{} ms", millis);
  }
  if (millis < 10'000) {
    return fmt::format("{}.{} s", millis / 1000, millis % 1000 / 100);
  }
  const std::int64_t seconds = millis / 1000;
  if (seconds < 120) {
    return fmt::format("{} s", seconds);
  }
  if (seconds < 7200) {
    return fmt::format("{} min", seconds / 60);
  }
  return seconds < 172'800 ? fmt::format("{} h", seconds / 3600)
                           : fmt::format("{} d", seconds / 86'400);
}

std::string age_in_words(std::int64_t millis) {
  return millis >= 1000 && millis < 10'000 ? fmt::format("{} s", millis / 1000)
                                           : span_in_words(millis);
}

std::string number_in_words(double value) {
  std::string text = fmt::format("{:.2f}", value);
  while (text.back() == '0') {
    text.pop_back();
  }
  if (text.back() == '.') {
    text.pop_back();
  }
  return text;
}

std::string table(const std::vector<std::vector<std::string>>& rows) {
  std::vector<std::size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i) {
      if (i + 1 < row.size()) {  // the last cell of a row shifts nobody
        widths[i] = std::max(widths[i], row[i].size());
      }
    }
  }
  std::string text;
  for (const auto& row : rows) {
    std::string line = " ";
    for (std::size_t i = 0; i < row.size(); ++i) {
      line += i + 1 == row.size() ? row[i] : fmt::format("{:<{}}  ", row[i], widths[i]);
    }
    line.erase(line.find_last_not_of(' ') + 1);
    text += line + "\n";
  }
  return text;
}

const json::Value& task_of(const ClusterView& view, std::string_view task_id) {
  static const json::Value none;
  for (const json::Value& task : view.json["tasks"].items()) {
    if (task["id"].as_string() == task_id) {
      return task;
    }
  }
  return none;
}

std::string progress_of(const json::Value& task) {
  const json::Value& why = task["why"];
  return std::string(task["state"].as_string() == "TASK_STAGING" ? task["message"].as_string()
                     : why["kind"].as_string() == "limited"      ? why["text"].as_string()
                                                                 : std::string_view());
}

}  // namespace synod::cli
