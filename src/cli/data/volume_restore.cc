#include "cli/data/volume_restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <ranges>

#include "cli/client/json_summary.h"
#include "cli/data/tar_stream.h"
#include "cli/data/volume_copy.h"
#include "cli/data/volume_replicas.h"
#include "cli/zk/saved_state.h"
#include "orchestration/controllers/volumes/core/restore_choice.h"
#include "orchestration/services/spec/failover/restore_step.h"
#include "platform/base/text/utc.h"
#include "platform/ports/entropy.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

constexpr int uploads_max = 10;
// For the cluster to take the operation again, as after the restart of a node.
constexpr Duration repetition_wait_max = Duration::seconds(300);

std::uint32_t checksum_of(const json::Value& volume) {
  return static_cast<std::uint32_t>(volume["crc32c"].as_unsigned());
}

// For a file of `synod backups download`. One of `volume backup --live` has no fresh dump.
Result<std::vector<std::string>> markers_for(Session& session, const Target& target,
                                             const json::Value& manifest, std::string name) {
  std::vector<std::string> markers;
  if (manifest["has_restore_command"].is_null()) {
    return markers;
  }
  const std::string origin(manifest["app"].as_string());
  if (origin.starts_with("/" + name + "/")) {  // its project is named
    name = origin.substr(1);
  }
  for (const auto& [dumped, had_command] : dumps_in(manifest, name)) {
    if (dumped != name && origin != "/" + name) {
      continue;
    }
    SYNOD_TRY_ASSIGN(const json::Value app, app_definition(session, target, dumped));
    if (app.is_null() ? had_command
                      : !app["labels"][services::restore_command_label].as_string().empty()) {
      markers.push_back(services::restore_marker(dumped));
    } else {
      print_restore_step(torn_files_warning(dumped));
    }
  }
  return markers;
}

// The app scheduler checks the apps of a group. Its volume operations know no schedules.
Status check_jobs(Session& session, const Target& target, const json::Value& operation) {
  namespace volume_ops = services::volume_ops;
  SYNOD_TRY_ASSIGN(const json::Value listed, list_backup_targets(session, target, "*"));
  std::map<std::string, std::set<bool>> are_replaced;  // by job
  for (const json::Value& row : listed["jobs"].items()) {
    are_replaced[std::string(row["job"].as_string())].insert(
        std::ranges::any_of(operation["parts"].items(), [&row](const json::Value& part) {
          return part["name"] == row["name"] && part["former_agent"] == row["agent_id"];
        }));
  }
  const std::string name(operation["target"].as_string());
  for (const auto& [id, volumes] : are_replaced) {
    if (volumes.size() == 2 && id != name) {
      if (is_scheduled(session, target, id)) {
        std::string own = id + "@job";
        std::ranges::replace(own, '.', '/');
        return Error{ErrorCode::busy, volume_ops::split_group("the job " + id, false, {name, own},
                                                              "synod job pause " + id)};
      }
      print_restore_step("warning: " + volume_ops::two_moments("the job " + id, name));
    }
  }
  return {};
}

// Its own id, and those of the interrupted operations whose work it finishes.
json::Value::Array ids_of_attempts(const json::Value& operation) {
  return json::Value(operation["restore"]["repairs"]).push(operation["id"]).items();
}

// What its attempts have set aside. They have written nothing else.
Result<json::Value> former_state(const SavedState& place, const json::Value& operation) {
  json::Value::Array parts;
  for (const json::Value& id : ids_of_attempts(operation)) {
    SYNOD_TRY_ASSIGN(const json::Value some, place.read_set_aside(std::string(id.as_string())));
    parts.append_range(some.items());
  }
  return json::Value(std::move(parts));
}

// Without the parts that an earlier attempt has set aside, and may have overwritten since.
Status set_state_aside(const SavedState& place, const json::Value& operation,
                       json::Value::Array parts) {
  SYNOD_TRY_ASSIGN(const json::Value kept, former_state(place, operation));
  std::erase_if(parts, [&kept](const json::Value& part) {
    return std::ranges::any_of(kept.items(), [&part](const json::Value& one) {
      return one["kind"] == part["kind"] && one["path"] == part["path"];
    });
  });
  SYNOD_TRY_ASSIGN(const json::Value former, place.read(std::move(parts)));
  return former.is_null() ? Status()
                          : place.set_aside(std::string(operation["id"].as_string()), former);
}

// One that was interrupted before its swap has changed only znodes and keys.
bool can_be_undone(const json::Value& operation, const json::Value& listed) {
  const json::Value& restore = operation["restore"];
  if (restore["has_replaced"].as_bool()) {
    return restore["expires_at_ms"].as_int() != 0;
  }
  return operation["half_done"].as_bool() && !restore["state_in"].items().empty() &&
         std::ranges::none_of(listed["operations"].items(), [&](const json::Value& later) {
           const bool stands_for_it =
               later["failure"].is_null()
                   ? later["step"].as_string() == "done"
                   : later["half_done"].as_bool() && later["restore"]["id"] == restore["id"];
           return stands_for_it &&
                  std::ranges::contains(later["restore"]["repairs"].items(), operation["id"]);
         });
}

Result<RestoreWork> work_to_undo(Session& session, const Target& target,
                                 const json::Value& operation) {
  RestoreWork work{
      {json::Value::object(
          {{"kind", "restore"}, {"restore", json::Value::object({{"undo", operation["id"]}})}})},
      {}};
  for (const json::Value& name : operation["restore"]["state_in"].items()) {
    const std::string place(name.as_string());
    SYNOD_TRY_ASSIGN(json::Value state, former_state({session, target, place}, operation));
    if (!state.items().empty()) {
      work.states[place] = std::move(state);
    } else if (operation["restore"]["has_replaced"].as_bool()) {
      return Error{ErrorCode::not_found,
                   "the former znodes and keys in " + place + " have been removed"};
    }
  }
  return work;
}

}  // namespace

void add_restore_flags(Flags& flags, RestoreOptions* options) {
  flags.toggle("lost", &options->lost,
               "restore: only the volumes that are lost; the default if there are any");
  flags.toggle("all", &options->all, "restore: also the volumes that are intact");
  flags.text("undo=ID", &options->undo, "restore: bring back the data that this restore replaced");
  flags.duration("keep-replaced", &options->keep,
                 "restore: how long the replaced data is set aside");
}

Status prepare_restore(Session& session, bool has_source, RestoreOptions* options) {
  if (options->lost && options->all) {
    return Error{ErrorCode::invalid_argument, "pass either --lost or --all"};
  }
  if (!options->undo.empty() && (has_source || options->lost || options->all)) {
    return Error{ErrorCode::invalid_argument,
                 "--undo takes back the whole restore, so it takes no name, backup or scope"};
  }
  options->id = to_string(session.lane().entropy().uuid()).substr(0, 8);
  return {};
}

void print_restore_step(const std::string& line) {
  stdio::println(" {}", as_typed(line));
  std::fflush(stdout);
}

Status Restores::replace_states(VolumeOperation& operation, const RestoreWork& work,
                                bool only_checks) {
  for (const auto& [name, state] : work.states) {
    const SavedState place{session_, operation.target(), name, [&] { operation.keep_alive(); }};
    const Status kept = options_.keep == Duration() ? Status()
                        : only_checks ? place.read(state).transform([](const json::Value&) {})
                                      : set_state_aside(place, operation.state(), state.items());
    if (!kept) {
      return with_context("the znodes and keys cannot be set aside, which --keep-replaced 0s omits",
                          kept.error());
    }
    SYNOD_TRY(only_checks ? Status() : place.write(state));
  }
  return {};
}

// It continues at the step that an earlier attempt has reached.
Status Restores::attempt(VolumeOperation& operation, const json::Value& request,
                         const RestoreWork& work) {
  SYNOD_TRY(operation.begin(request));
  const json::Value begun = operation.state();
  SYNOD_TRY(work.check ? work.check(begun) : Status());
  const bool writes_state = begun["restore"]["awaits_state"].as_bool();
  SYNOD_TRY(writes_state ? replace_states(operation, work, true) : Status());
  if (!options_.yes) {
    return {};
  }
  for (const json::Value& part :
       begun["step"].as_string() == "uploading" ? begun["parts"].items() : json::Value::Array()) {
    const auto volume = work.volumes.find(std::string(part["file"].as_string()));
    if (volume == work.volumes.end()) {
      return Error{ErrorCode::not_found,
                   fmt::format("the backup has no volume {}", part["name"].as_string())};
    }
    SYNOD_TRY(upload_part(operation, volume->second()));
  }
  SYNOD_TRY(operation.await(writes_state ? "copying" : "done"));
  if (operation.state()["step"].as_string() == "copying") {
    if (const Status written = replace_states(operation, work, false); !written) {
      return with_context(
          "the apps stay suspended until you repeat or undo the restore " + options_.id,
          written.error());
    }
    SYNOD_TRY(operation.exchange());
  }
  return operation.await("done");
}

Status Restores::run(VolumeOperation& operation, const RestoreWork& work) {
  json::Value request = work.requests.front();
  const auto places = std::views::keys(work.states);
  request.set("restore",
              json::Value(request["restore"])
                  .set("id", options_.id)
                  .set("scope", options_.lost  ? "lost"
                                : options_.all ? "all"
                                               : "")
                  .set("plan", !options_.yes)
                  .set("keep_s", options_.keep.millis() / 1000)
                  .set("state_in", json::Value::Array(places.begin(), places.end()))
                  .set("more", json::Value::Array(work.requests.begin() + 1, work.requests.end())));
  for (const json::Value& one : work.requests) {
    if (const std::string app(one["app"].as_string()); options_.yes && !app.empty()) {
      SYNOD_TRY(repair_if_damaged(session_, operation.target(), app));
    }
  }
  std::set<std::string> uploads;
  Instant since = session_.lane().now();
  for (Status done = attempt(operation, request, work); !done;
       done = attempt(operation, request, work)) {
    const json::Value& state = operation.state();
    const ErrorCode code = done.error().code;
    const bool may_pass =
        code == ErrorCode::already_exists || (code == ErrorCode::unreachable && !state.is_null() &&
                                              !state["restore"]["has_replaced"].as_bool());
    if (may_pass && !state.is_null() && uploads.emplace(state["id"].as_string()).second) {
      since = session_.lane().now();
      say_("trying again: " + done.error().message);
    }
    if (!may_pass || std::ssize(uploads) >= uploads_max ||
        session_.lane().now() - since > repetition_wait_max ||
        !session_.wait(Duration::seconds(1))) {
      return options_.yes ? operation.finish(done, "") : done;
    }
  }
  for (const json::Value& line : operation.state()["plan"].items()) {
    say_(std::string(line.as_string()));
  }
  has_plan |= !options_.yes && operation.state()["step"].as_string() != "done";
  expires_ms_ = std::max(expires_ms_, operation.state()["restore"]["expires_at_ms"].as_int());
  return {};
}

Status Restores::conclude() {
  if (has_plan) {
    say_(fmt::format("keep     what it replaces for {}, so that it can be undone",
                     age_in_words(options_.keep.millis())));
    return Error{ErrorCode::invalid_argument,
                 fmt::format("this is the plan. Nothing was changed; pass {}--yes to proceed",
                             options_.lost ? "--lost " : "")};
  }
  if (expires_ms_ != 0) {
    add_to_summary("restore_id", options_.id);
    say_(fmt::format("the former data is set aside until {}", text::utc_seconds({expires_ms_})));
    say_("to go back: synod volume restore --yes --undo " + options_.id);
  }
  return {};
}

Status restore_file(Session& session, const Target& target, const RestoreOptions& options,
                    Duration limit, json::Value request, const std::string& file) {
  SYNOD_TRY_ASSIGN(const auto in, session.machine().disk().open(file, ports::OpenMode::read));
  const auto manifest = read_volume_manifest(*in);
  if (!manifest) {
    return with_context(file, manifest.error());
  }
  SYNOD_TRY_ASSIGN(const auto members, list_members(*in));
  SYNOD_TRY_ASSIGN(const auto markers, markers_for(session, target, *manifest,
                                                   std::string(request["app"].as_string())));
  RestoreWork work{{request.set("manifest", *manifest)}, {}};
  for (const json::Value& instance : (*manifest)["instances"].items()) {
    for (const json::Value& volume : instance["volumes"].items()) {
      if (const auto member = members.find(std::string(volume["file"].as_string()));
          member != members.end()) {
        work.volumes[member->first] = [&, member, checksum = checksum_of(volume)] {
          return std::ranges::fold_left(markers, read_member(*in, member->second, checksum),
                                        with_empty_file);
        };
      }
    }
  }
  work.check = std::bind_front(check_jobs, std::ref(session), std::cref(target));
  if ((*manifest)["lacks_state"].as_bool()) {
    print_restore_step("warning: a file has no znodes and keys; `synod backups restore` has them");
  }
  Restores restores(session, options, print_restore_step);
  VolumeOperation operation(session, target, limit);
  SYNOD_TRY(restores.run(operation, work));
  const std::string instance =
      request["instance"].is_null() ? "" : std::to_string(request["instance"].as_int());
  // An app that does not start on the restored data is a reason to go back.
  const Status runs = options.yes ? operation.finish({}, instance) : Status();
  SYNOD_TRY(restores.conclude());
  return runs;
}

Status undo_restore(Session& session, const Target& target, const RestoreOptions& options,
                    Duration limit) {
  SYNOD_TRY_ASSIGN(const json::Value listed, list_volume_operations(session, target));
  Restores restores(session, options, print_restore_step);
  Status outcome = Error{ErrorCode::not_found, "the restore " + options.undo +
                                                   " is undone, has expired, or is not known"};
  std::vector<VolumeOperation> done;
  for (const json::Value& one : listed["operations"].items()) {
    if (one["restore"]["id"].as_string() != options.undo || !can_be_undone(one, listed)) {
      continue;
    }
    SYNOD_TRY_ASSIGN(const RestoreWork work, work_to_undo(session, target, one));
    for (const auto& [place, state] : work.states) {
      print_restore_step(fmt::format("{} the former znodes and keys in {}",
                                     options.yes ? "bringing back" : "restore ", place));
    }
    const bool is_first = done.empty();
    const Status undone = restores.run(done.emplace_back(session, target, limit), work);
    outcome = is_first || outcome ? undone : outcome;
  }
  // Only now, because one app may wait for another.
  for (VolumeOperation& operation : done) {
    outcome = outcome && options.yes ? operation.finish({}, "") : outcome;
  }
  const Status concluded = restores.conclude();
  return outcome ? concluded : outcome;
}

Result<std::set<std::string>> restores_to_keep(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const json::Value listed, list_volume_operations(session, target));
  std::set<std::string> ids;
  for (const json::Value& one : listed["operations"].items()) {
    if (one["step"].as_string() != "done" || can_be_undone(one, listed)) {
      for (const json::Value& id : ids_of_attempts(one)) {
        ids.emplace(id.as_string());
      }
    }
  }
  return ids;
}

bool is_scheduled(Session& session, const Target& target, const std::string& job) {
  const json::Value found =
      read_from_scheduler(session, target, "/v1/jobs/" + job + "?embed=schedules").value_or({});
  const auto is_enabled = [](const json::Value& one) { return one["enabled"].as_bool(true); };
  return found.is_null() || std::ranges::any_of(found["schedules"].items(), is_enabled);
}

std::map<std::string, bool> dumps_in(const json::Value& manifest, const std::string& app) {
  if (manifest["consistent"].as_bool()) {
    return {};
  }
  std::map<std::string, bool> apps = {{app, manifest["has_restore_command"].as_bool()}};
  for (const auto& [name, sharer] : manifest["sharers"].members()) {
    if (sharer["has_dump"].as_bool()) {
      apps.emplace(name, sharer["has_restore_command"].as_bool());
    }
  }
  return apps;
}

std::string torn_files_warning(const std::string& app) {
  return "warning: " + app +
         " has no backup.restore-command. Its files were copied while it wrote them, and may be "
         "damaged: load its dump before you use it";
}

}  // namespace synod::cli
