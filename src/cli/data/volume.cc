// `synod volume`: the named and persistent volumes of a cluster.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <set>

#include "cli/client/json_summary.h"
#include "cli/client/named.h"
#include "cli/client/waiting.h"
#include "cli/data/volume_copy.h"
#include "cli/data/volume_replicas.h"
#include "cli/data/volume_reservations.h"
#include "cli/data/volume_restore.h"
#include "cli/nodes/drain.h"
#include "platform/http/printable.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

struct VolumeFlags {
  TargetOptions target;
  std::string agent;
  std::string owner;
  bool live = false;
  bool off = false;
  bool lose_data = false;
  bool yes = false;
  bool force = false;
  bool host_paths = false;
  Duration limit;
  RestoreOptions restore;
};

json::Value with_directories(const json::Value& listed) {
  json::Value rows = listed["volumes"];
  for (const json::Value& directory : listed["directories"].items()) {
    rows.push(directory);
  }
  return rows;
}

Status list_volumes(Session& session, const Target& target, const VolumeFlags& flags,
                    const std::string& only) {
  SYNOD_TRY_ASSIGN(const json::Value listed, list_stored_volumes(session, target, only));
  for (const json::Value& agent : listed["unlisted"].items()) {
    if (agent["reachable"].as_bool()) {
      stdio::println(stderr, " warning: sizes and volumes without an app are not shown: {}",
                     http::printable(agent["message"].as_string()));
    }
  }
  const json::Value rows = with_directories(listed);
  SYNOD_TRY_ASSIGN(const json::Value replicated, list_replicated(session, target, only));
  if (flags.target.output == "json") {
    stdio::println("{}", json::to_pretty_string(json::Value::object(
                             {{"volumes", listed["volumes"]},
                              {"replicated", replicated},
                              {"directories", listed["directories"].items()}})));
    return {};
  }
  std::vector<std::vector<std::string>> lines = {
      {"VOLUME", "TYPE", "INSTANCE", "AGENT", "SIZE", "STATE", "OWNER", "BACKUP"}};
  for (const json::Value& row : rows.items()) {
    const auto text = [&row](const char* name) {
      return row[name].as_string().empty() ? "-" : http::printable(row[name].as_string());
    };
    const std::string size =
        row["size_bytes"].is_null()
            ? "-"
            : fmt::format("{:.1f} MiB", row["size_bytes"].as_double() / (1 << 20));
    const json::Value& backup = row["last_backup_at_ms"];
    const std::int64_t age =
        std::max<std::int64_t>(session.lane().wall().millis - backup.as_int(), 0);
    lines.push_back({text("name"), text("type"), text("instance"), text("agent"), size,
                     text("state"), text("owner"),
                     row["in_backups"] == json::Value(false) ? "excluded"
                     : backup.is_null()                      ? "-"
                                                             : age_in_words(age) + " ago"});
  }
  stdio::print("{}", rows.items().empty() ? " there are no volumes\n" : table(lines).c_str());
  print_replicated(replicated);
  return {};
}

Result<std::string> agent_id_of(Session& session, const Target& target, const std::string& name) {
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session, target));
  SYNOD_TRY_ASSIGN(const json::Value agent, find_agent(view, name));
  return std::string(agent["id"].as_string());
}

// One that no app has, such as that of a deleted app, or one that was set aside.
Status remove_by_name(Session& session, const Target& target, const VolumeFlags& flags,
                      const std::string& name) {
  SYNOD_TRY_ASSIGN(const std::string agent_id, agent_id_of(session, target, flags.agent));
  SYNOD_TRY_ASSIGN(const json::Value listed, list_stored_volumes(session, target));
  const json::Value rows = with_directories(listed);
  for (const json::Value& row : rows.items()) {
    if (row["name"].as_string() != name || row["agent_id"].as_string() != agent_id) {
      continue;
    }
    const std::string instance(row["instance"].as_string());
    if (row["state"].as_string() == "missing" && flags.yes) {
      SYNOD_TRY(remove_stored_volume(session, target, agent_id, "volumes/" + name));
      stdio::println(" the missing volume {} on {} will be created empty", name, flags.agent);
      return {};
    }
    if (!instance.empty() && row["state"].as_string() != "missing") {
      return Error{ErrorCode::busy,
                   fmt::format("{} belongs to {}. {}", name, instance,
                               name.contains(".anonymous.")
                                   ? "Stop the app, and repeat this command"
                                   : "To delete all its volumes: synod volume rm " + instance)};
    }
    const bool is_directory = row["type"].as_string() == "directory";
    if (is_directory || (flags.yes && row["path"].is_null())) {
      SYNOD_TRY_ASSIGN(
          const json::Value marked,
          remove_stored_volume(session, target, agent_id, is_directory ? name : "volumes/" + name));
      stdio::println(" {} is no longer used; {} {}", name, flags.agent,
                     marked["copy"].as_string() == "deleting" ? "deletes it when it is back"
                                                              : "keeps its files");
      return {};
    }
    if (!flags.yes) {
      return Error{
          ErrorCode::invalid_argument,
          fmt::format(
              "this deletes the data in {} on {}. Nothing was changed; pass --yes to proceed", name,
              flags.agent)};
    }
    const std::string path(row["path"].as_string());
    SYNOD_TRY_ASSIGN(const auto reserved, VolumeReservations::read(session, target, agent_id));
    if (reserved.name_for(path).empty()) {
      SYNOD_TRY(remove_stored_volume(session, target, agent_id, path));
    } else {
      SYNOD_TRY(reserved.destroy(session, target, path));
    }
    stdio::println(" removed the volume {} on {}", name, flags.agent);
    return {};
  }
  return Error{ErrorCode::not_found, flags.agent + " has no volume named " + name};
}

// Of "shop/db" or "shop/db.2": the app, and the number of the instance if there is one.
std::pair<std::string, std::string> app_and_instance(Session& session, const Target& target,
                                                     const std::string& typed) {
  constexpr std::size_t digits_max = 9;
  const std::string name = plain_name(typed);
  const std::size_t dot = name.rfind('.');
  const std::string number = dot == std::string::npos ? "" : name.substr(dot + 1);
  const bool is_number = !number.empty() && number.size() <= digits_max &&
                         number.find_first_not_of("0123456789") == std::string::npos;
  return is_number && !find_app(session, target, name) ? std::pair(name.substr(0, dot), number)
                                                       : std::pair(name, std::string());
}

// The scheduler needs a moment to start an instance, or to find out why it cannot.
json::Value settled_app(Session& session, const Target& target, const std::string& name) {
  const auto is_undecided = [](const json::Value& instance) {
    return instance["phase"].as_string() == "waiting" &&
           instance["why"]["kind"].as_string() != "no_room";
  };
  const Instant deadline = session.lane().now() + Duration::seconds(5);
  json::Value app;
  do {
    app = find_app(session, target, name).value_or({});
  } while (std::ranges::any_of(app["tasks"].items(), is_undecided) &&
           session.lane().now() < deadline && session.wait(Duration::millis(200)));
  return app;
}

// An instance that was stopped on a cordoned node does not start there again by itself.
Error with_instances_down(Session& session, const Target& target, const json::Value& operation,
                          Error error) {
  std::set<std::string> apps = {std::string(operation["app"].as_string())};
  for (const json::Value& other : operation["others"].items()) {
    apps.emplace(other["app"].as_string());
  }
  apps.erase("");
  for (const std::string& name : apps) {
    const json::Value app = settled_app(session, target, name);
    for (const json::Value& instance : app["tasks"].items()) {
      if (const json::Value& why = instance["why"]; why["kind"].as_string() == "no_room") {
        error.message += fmt::format("\n {} does not run: {}; {}", instance["name"].as_string(),
                                     why["text"].as_string(), why["next"].as_string());
      }
    }
  }
  return error;
}

Status run_volume_verb(Session& session, const VolumeFlags& flags,
                       const std::vector<std::string>& words) {
  const std::string& verb = words.front();
  RestoreOptions restore = flags.restore;
  restore.yes = flags.yes;
  SYNOD_TRY(prepare_restore(session, words.size() > 1 || !flags.agent.empty(), &restore));
  if (verb == "restore" && restore.undo.empty() && words.size() != 3) {
    return Error{ErrorCode::invalid_argument,
                 "missing argument: it takes APP and FILE. For a scheduled backup: synod backups "
                 "restore APP"};
  }
  SYNOD_TRY_ASSIGN(const Target target, find_target(session, flags.target));
  if (!restore.undo.empty()) {
    return undo_restore(session, target, restore, flags.limit);
  }
  if (verb == "ls") {
    return list_volumes(session, target, flags, words.size() > 1 ? plain_name(words[1]) : "");
  }
  if (verb == "replicate" || verb == "promote" || verb == "repair") {
    json::Value change =
        json::Value::object({{"target", plain_name(words[1])}, {"lose_data", flags.lose_data}});
    SYNOD_TRY_ASSIGN(const std::string agent,
                     words.size() > 2 ? agent_id_of(session, target, words[2]) : std::string());
    change.set(verb, verb == "promote" ? json::Value(agent) : json::Value(!flags.off));
    if (verb == "repair") {
      change.set("keep", agent);
    }
    return change_replication(session, target, change, flags.limit);
  }
  if (verb == "rm" && !flags.agent.empty()) {
    return remove_by_name(session, target, flags, words[1]);
  }
  json::Value request = json::Value::object(
      {{"kind", verb == "rm" ? "remove" : verb}, {"live", flags.live}, {"yes", flags.yes}});
  if (const std::string& agent = verb == "move" ? words[2] : flags.agent; !agent.empty()) {
    SYNOD_TRY_ASSIGN(const std::string id, agent_id_of(session, target, agent));
    request.set("agent_id", id);
  }
  if (flags.force) {
    request.set("force", true);
  }
  if (flags.host_paths) {
    request.set("host_paths", true);
  }
  VolumeOperation operation(session, target, flags.limit);
  if (verb == "import") {
    request.set("volume", words[1]).set("path", flags.owner);
    return operation.finish(import_volume(session, operation, request, words[2]), "");
  }
  const auto [app, instance] = app_and_instance(session, target, words[1]);
  request.set("app", app);
  if (!instance.empty()) {
    request.set("instance", std::int64_t{std::stoi(instance)});
  }
  if (verb == "restore") {
    return restore_file(session, target, restore, flags.limit, request, words[2]);
  }
  const Status done =
      operation.finish(verb == "backup" ? back_up_volumes(session, operation, request, words[2])
                                        : operation.begin(request),
                       instance);
  return done || verb != "move"
             ? done
             : with_instances_down(session, target, operation.state(), done.error());
}

}  // namespace

int volume_main(const std::vector<std::string>& arguments) {
  VolumeFlags given;
  std::vector<std::string> words;
  Flags flags("volume");
  add_target_flags(flags, &given.target);
  flags.rest("VERB", &words, "");
  flags.toggle("live", &given.live, "backup: do not stop the app; the copy may be inconsistent");
  flags.text("agent=AGENT", &given.agent,
             "restore, import, rm: the agent that gets the data, or that has the volume of no app");
  flags.text("for=PATH", &given.owner, "import: the project or namespace that owns the volume");
  flags.toggle("host-paths", &given.host_paths,
               "backup, move: also copy bind mounts outside the project's directory");
  flags.toggle("force", &given.force, "stop instances even below the app's minAvailable");
  flags.toggle("yes", &given.yes,
               "restore, import, move, rm: carry out the plan, or replace or delete existing data");
  add_restore_flags(flags, &given.restore);
  flags.toggle("off", &given.off, "replicate: make the volumes local ones again");
  flags.toggle("lose-data", &given.lose_data,
               "promote, repair, replicate: proceed although no current copy is available");
  add_timeout_flag(flags, &given.limit);
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  const std::string& verb = words.front();
  const bool is_about_replicas = verb == "replicate" || verb == "promote" || verb == "repair";
  const bool copies_data = verb != "ls" && !is_about_replicas;
  for (const auto& [flag, applies] :
       {std::pair{"live", verb == "backup"},
        {"agent", verb == "restore" || verb == "rm" || verb == "import"},
        {"host-paths", verb == "backup" || verb == "move"},
        {"for", verb == "import"},
        {"lost", verb == "restore"},
        {"all", verb == "restore"},
        {"undo", verb == "restore"},
        {"keep-replaced", verb == "restore"},
        {"off", verb == "replicate"},
        {"lose-data", is_about_replicas},
        {"force", copies_data},
        {"yes", copies_data && verb != "backup"},
        {"output", verb != "backup" || words.back() != "-"}}) {
    if (!applies && flags.given().contains(flag)) {
      return fail("volume", {ErrorCode::invalid_argument,
                             fmt::format("--{} does not apply to {}", flag, verb)});
    }
  }
  if (verb != "ls") {
    summarize_as(given.target.output);
  }
  Session session(LogLevel::error, machine::Others::nothing);
  const Status done = run_volume_verb(session, given, words);
  return done ? exit_success : fail("volume", done.error());
}

}  // namespace synod::cli
