#include "cli/data/volume_work.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "cli/client/services_client.h"
#include "cli/client/waiting.h"
#include "cli/config/typed.h"
#include "cli/data/volume_owner.h"
#include "platform/base/text/utc.h"

namespace synod::cli {
namespace {

constexpr char volume_manifest_name[] = "manifest.json";
constexpr std::size_t volume_manifest_size_max = 16 << 20;

void print_step(const std::string& line) {
  std::printf(" %s\n", as_typed(line).c_str());
  std::fflush(stdout);
}

InstanceHome home_on(const json::Value& agent) {
  return {std::string(agent["id"].as_string()), std::string(agent["name"].as_string()), false};
}

void warn_unchecked() {
  print_step("capacity was not checked: the app scheduler runs an earlier release");
}

Error needs_consent(const std::string& what) {
  return {ErrorCode::invalid_argument, what + ". Nothing was changed; pass --yes to proceed"};
}

Result<json::Value> read_volume_manifest(ports::File& file) {
  SYNOD_TRY_ASSIGN(const auto members, list_members(file));
  const auto found = members.find(volume_manifest_name);
  if (found == members.end() || found->second.size > volume_manifest_size_max) {
    return Error{ErrorCode::corrupt, "it was not made by `synod volume backup`"};
  }
  SYNOD_TRY_ASSIGN(const Bytes text, file.read_at(found->second.offset, found->second.size));
  SYNOD_TRY_ASSIGN(json::Value manifest, json::parse(text));
  if (manifest["format"].as_int() != 1) {
    return Error{ErrorCode::unsupported, "it has an unknown format"};
  }
  return manifest;
}

// By name; the only one of its kind may have had another name.
const json::Value* saved_volume(const json::Value& saved, const StatefulApp& app,
                                const AppVolume& volume) {
  std::vector<const json::Value*> of_kind;
  for (const json::Value& one : saved["volumes"].items()) {
    if (one["kind"].as_string() == volume.kind() && one["name"].as_string() == volume.name) {
      return &one;
    }
    if (one["kind"].as_string() == volume.kind()) {
      of_kind.push_back(&one);
    }
  }
  const bool is_only = std::ranges::count(app.volumes, volume.is_named, &AppVolume::is_named) == 1;
  return is_only && of_kind.size() == 1 ? of_kind.front() : nullptr;
}

}  // namespace

std::string VolumeWork::name_of(std::int64_t instance) const {
  return fmt::format("{}.{}", app_.name, instance);
}

InstanceHome VolumeWork::home_of(std::int64_t instance) const {
  const auto found = app_.homes.find(instance);
  return found == app_.homes.end() ? InstanceHome() : found->second;
}

Result<std::vector<std::int64_t>> VolumeWork::chosen_instances() const {
  std::vector<std::int64_t> chosen;
  for (const auto& [instance, home] : app_.homes) {
    if (!home.agent_id.empty() && instance_.value_or(instance) == instance) {
      chosen.push_back(instance);
    }
  }
  if (chosen.empty()) {
    return Error{ErrorCode::not_found,
                 (instance_ ? name_of(*instance_) : app_.name) + " has no volumes yet"};
  }
  return chosen;
}

Result<StoredVolume> VolumeWork::stored(std::int64_t instance, const AppVolume& volume) {
  const InstanceHome home = home_of(instance);
  if (client_.reachable_agent(home.agent_id).is_null()) {
    return Error{ErrorCode::unreachable,
                 fmt::format("the volumes of {} are on {}, which is not available",
                             name_of(instance), home.agent_name)};
  }
  SYNOD_TRY_ASSIGN(
      const auto found,
      client_.find(home.agent_id, volume_path(app_, instance, volume), home.reservation));
  if (!found) {
    return Error{ErrorCode::not_found,
                 fmt::format("{} does not have the volume {} of {}", home.agent_name, volume.name,
                             name_of(instance))};
  }
  return *found;
}

Status VolumeWork::check_target(const json::Value& agent,
                                const VolumeClient::Targets& targets) const {
  const std::string name(agent["name"].as_string());
  if (agent["state"].as_string() != "active") {
    return Error{ErrorCode::busy, name + " accepts no tasks: synod drain --off " + name};
  }
  SYNOD_TRY_ASSIGN(const auto placed, client_.dry_run(app_.name, targets));
  if (!placed) {
    warn_unchecked();
  }
  return {};
}

// --agent; else where it is; else where the scheduler would place it.
Result<InstanceHome> VolumeWork::choose_home(std::int64_t instance,
                                             const std::vector<Change>& earlier) const {
  const InstanceHome own = home_of(instance);
  VolumeClient::Targets targets;
  for (const Change& change : earlier) {
    if (change.home.agent_id != home_of(change.instance).agent_id) {
      targets.emplace_back(change.instance, change.home.agent_id);
    }
  }
  if (!flags_.agent.empty()) {
    SYNOD_TRY_ASSIGN(const json::Value agent, client_.named_agent(flags_.agent));
    targets.emplace_back(instance, agent["id"].as_string());
    SYNOD_TRY(agent["id"].as_string() == own.agent_id ? Status() : check_target(agent, targets));
    return home_on(agent);
  }
  if (!client_.reachable_agent(own.agent_id).is_null()) {
    return own;
  }
  targets.emplace_back(instance, "");
  SYNOD_TRY_ASSIGN(const auto placed, client_.dry_run(app_.name, targets));
  if (placed) {
    return *placed;
  }
  // An older scheduler cannot choose: the active agents take turns.
  warn_unchecked();
  std::vector<InstanceHome> active;
  for (const json::Value& agent : client_.agents()) {
    if (agent["state"].as_string() == "active") {
      active.push_back(home_on(agent));
    }
  }
  if (active.empty()) {
    return Error{ErrorCode::full, "no agent has room for " + name_of(instance)};
  }
  return active[earlier.size() % active.size()];
}

// --yes is no consent to replace the data of another app.
Status VolumeWork::check_name_is_free(const InstanceHome& agent, const AppVolume& volume) {
  SYNOD_TRY_ASSIGN(const std::vector<StatefulApp> all, client_.apps());
  const auto is_same = [&](const AppVolume& one) {
    return one.is_named && one.name == volume.name;
  };
  for (const StatefulApp& other : all) {
    for (const auto& [number, home] : other.homes) {
      if (other.name != app_.name && home.agent_id == agent.agent_id &&
          std::ranges::any_of(other.volumes, is_same)) {
        return Error{ErrorCode::busy,
                     fmt::format("{}.{} has a volume named {} on {}: choose another agent",
                                 other.name, number, volume.name, agent.agent_name)};
      }
    }
  }
  return {};
}

// The path to upload to. On another agent a persistent volume begins as a seed, whatever is there.
Result<std::string> VolumeWork::destination(const Change& change, const AppVolume& volume,
                                            bool replaces_own) {
  const std::string path = volume_path(app_, change.instance, volume);
  const InstanceHome own = home_of(change.instance);
  if (volume.is_named && change.home.agent_id != own.agent_id) {
    SYNOD_TRY(check_name_is_free(change.home, volume));
  }
  std::vector<InstanceHome> affected;
  if (volume.is_named || change.home.agent_id == own.agent_id) {
    affected.push_back(change.home);
  }
  if (replaces_own && change.home.agent_id != own.agent_id &&
      !client_.reachable_agent(own.agent_id).is_null()) {
    affected.push_back(own);
  }
  std::string result = path;
  for (const InstanceHome& home : affected) {
    SYNOD_TRY_ASSIGN(const auto there, client_.find(home.agent_id, path, own.reservation));
    if (there && !flags_.yes) {
      return needs_consent(fmt::format("this replaces the data in the volume {} on {}", volume.name,
                                       home.agent_name));
    }
    result = there && home.agent_id == change.home.agent_id ? there->path : result;
  }
  return result;
}

// The data on an agent that is only cut off is newer than any backup.
Status VolumeWork::check_consent_to_leave(std::int64_t instance) const {
  const InstanceHome own = home_of(instance);
  if (flags_.yes || !client_.is_cut_off(own.agent_id)) {
    return {};
  }
  return needs_consent(fmt::format(
      "{0} is unreachable, so {1} may still be running there and accepting writes. This starts a "
      "second {1} from the backup. If {0} returns, the old one is stopped and its data is {2}",
      own.agent_name, name_of(instance),
      own.reservation.empty() ? "deleted, because the app scheduler runs an earlier release"
                              : "set aside"));
}

// A named volume belongs to all instances that mount it on its agent.
Status VolumeWork::check_unshared(const std::vector<std::int64_t>& instances) {
  SYNOD_TRY_ASSIGN(const std::vector<StatefulApp> all, client_.apps());
  for (const StatefulApp& other : all) {
    const auto shared = std::ranges::find_first_of(
        app_.volumes, other.volumes, [](const AppVolume& a, const AppVolume& b) {
          return a.is_named && b.is_named && a.name == b.name;
        });
    for (const auto& [number, home] : other.homes) {
      const bool is_chosen = other.name == app_.name && std::ranges::count(instances, number) != 0;
      const auto is_beside = [this, &id = home.agent_id](std::int64_t one) {
        return home_of(one).agent_id == id;
      };
      if (shared != app_.volumes.end() && !is_chosen && std::ranges::any_of(instances, is_beside) &&
          !client_.reachable_agent(home.agent_id).is_null()) {
        return Error{ErrorCode::busy, fmt::format("{}.{} also uses the volume {} on {}", other.name,
                                                  number, shared->name, home.agent_name)};
      }
    }
  }
  return {};
}

// Instances that wait for a lost agent cannot start meanwhile, so their siblings keep running.
Status VolumeWork::stop_for(const std::vector<std::int64_t>& instances) {
  const auto is_stranded = [this](std::int64_t instance) {
    const InstanceHome home = home_of(instance);
    return !home.has_task && !home.agent_id.empty() &&
           client_.reachable_agent(home.agent_id).is_null();
  };
  if (std::ranges::all_of(instances, is_stranded)) {
    return {};
  }
  if (app_.instances != 0 && app_.is_pod) {
    return Error{ErrorCode::busy, app_.name + " is a pod: scale it to 0 first"};
  }
  if (app_.instances != 0) {
    print_step("stopping " + app_.name);
    has_stopped_ = true;
    SYNOD_TRY(client_.scale(app_.name, 0));
  }
  Waiting waiting(session_, flags_.limit);
  do {
    SYNOD_TRY_ASSIGN(const StatefulApp now, client_.app(app_.name));
    if (std::ranges::none_of(now.homes, [](const auto& one) { return one.second.has_task; })) {
      // An instance with named volumes that is stopped while it waits forgets their agent.
      for (const auto& [instance, home] : app_.homes) {
        if (!home.agent_id.empty() && !now.homes.contains(instance)) {
          SYNOD_TRY(client_.place(app_.name, instance, home));
        }
      }
      stopped_version_ = now.version;
      return {};
    }
    waiting.tell(app_.name, "stopping", "its tasks may use their whole grace period");
  } while (waiting.goes_on());
  return Error{ErrorCode::timed_out, app_.name + " has not stopped: " + waiting.how_it_ended()};
}

// A copy lacks what the app has written since it began.
Status VolumeWork::check_stayed_stopped() {
  SYNOD_TRY_ASSIGN(const StatefulApp now, client_.app(app_.name));
  if (now.instances != 0 || now.version != stopped_version_ ||
      std::ranges::any_of(now.homes, [](const auto& one) { return one.second.has_task; })) {
    return Error{ErrorCode::busy, app_.name +
                                      " was started or changed during the copy, so the copy "
                                      "was discarded. Repeat the command"};
  }
  return {};
}

Status VolumeWork::apply(const std::vector<Change>& changes) {
  for (const Change& change : changes) {
    for (Upload upload : change.uploads) {
      // What lies there under this name on another agent is not the instance's data.
      upload.sets_aside = upload.agent_id != home_of(change.instance).agent_id;
      is_half_changed_ = true;  // also if only the answer is lost
      SYNOD_TRY(client_.commit(upload));
    }
    SYNOD_TRY(client_.place(app_.name, change.instance, change.home, change.is_move));
  }
  is_half_changed_ = false;
  has_changed_ = true;
  return {};
}

// The scheduler destroys persistent volumes itself, with their reservation.
Status VolumeWork::remove_left_behind(std::int64_t instance) {
  const std::string agent = home_of(instance).agent_id;
  for (const AppVolume& volume :
       client_.reachable_agent(agent).is_null() ? std::vector<AppVolume>() : app_.volumes) {
    SYNOD_TRY(client_.remove(agent, volume_path(app_, instance, volume)));
  }
  return {};
}

Status VolumeWork::back_up(const std::string& path) {
  SYNOD_TRY_ASSIGN(const std::vector<std::int64_t> instances, chosen_instances());
  for (const std::int64_t instance : instances) {
    for (const AppVolume& volume : app_.volumes) {
      SYNOD_TRY(stored(instance, volume));  // before anything is stopped
    }
  }
  SYNOD_TRY_ASSIGN(NewFile file, NewFile::create(session_.machine().disk(), path));
  SYNOD_TRY(flags_.live ? Status() : stop_for(instances));
  const WallTime now = session_.lane().wall();
  json::Value all = json::Value::array();
  int count = 0;
  for (const std::int64_t instance : instances) {
    json::Value volumes = json::Value::array();
    for (const AppVolume& volume : app_.volumes) {
      SYNOD_TRY_ASSIGN(const StoredVolume there, stored(instance, volume));
      SYNOD_TRY_ASSIGN(const PieceSource source,
                       client_.download(home_of(instance).agent_id, there.path, flags_.live));
      const std::string member = fmt::format("volume-{}.tar", ++count);
      SYNOD_TRY_ASSIGN(const std::uint32_t checksum,
                       append_member(file, member, now.millis / 1000, source));
      volumes.push(json::Value::object({{"kind", volume.kind()},
                                        {"name", volume.name},
                                        {"namespace", there.owner_namespace},
                                        {"file", member},
                                        {"crc32c", checksum}}));
    }
    all.push(json::Value::object({{"instance", instance}, {"volumes", std::move(volumes)}}));
  }
  SYNOD_TRY(flags_.live ? Status() : check_stayed_stopped());
  Bytes manifest = json::to_pretty_string(json::Value::object({{"format", 1},
                                                               {"app", "/" + app_.name},
                                                               {"at", text::utc_seconds(now)},
                                                               {"consistent", !flags_.live},
                                                               {"instances", std::move(all)}}));
  SYNOD_TRY(append_member(file, volume_manifest_name, now.millis / 1000,
                          [&manifest] { return std::exchange(manifest, {}); }));
  SYNOD_TRY(file.append(Bytes(2 * tar_block_size, '\0')));
  SYNOD_TRY(file.commit());
  print_step(fmt::format("saved {} volume{} of {} in {}, {:.1f} MiB, not encrypted: {}", count,
                         count == 1 ? "" : "s", app_.name, short_path(path),
                         static_cast<double>(file.size()) / (1 << 20),
                         flags_.live ? "not consistent if the app wrote meanwhile"
                                     : "consistent, because the app was stopped"));
  return {};
}

Status VolumeWork::upload_instance(ports::File& file, const std::string& saved_app,
                                   const json::Value& saved, Change* change) {
  SYNOD_TRY_ASSIGN(const auto members, list_members(file));
  SYNOD_TRY_ASSIGN(const json::Value access_control,
                   ask_master(session_, target_, "/synod/v1/rights"));
  const InstanceHome own = home_of(change->instance);
  for (const AppVolume& volume : app_.volumes) {
    if (!volume.is_on_main_disk) {
      return Error{ErrorCode::unsupported, "a volume on a PATH or MOUNT disk cannot be restored"};
    }
    const json::Value* one = saved_volume(saved, app_, volume);
    const auto member =
        one == nullptr ? members.end() : members.find(std::string((*one)["file"].as_string()));
    if (member == members.end()) {
      return Error{ErrorCode::not_found,
                   fmt::format("the backup has no {} volume {}", volume.kind(), volume.name)};
    }
    SYNOD_TRY_ASSIGN(const std::string path, destination(*change, volume, true));
    const auto checksum = static_cast<std::uint32_t>((*one)["crc32c"].as_unsigned());
    std::optional<StoredVolume> current;
    if (!client_.reachable_agent(own.agent_id).is_null()) {
      SYNOD_TRY_ASSIGN(
          current,
          client_.find(own.agent_id, volume_path(app_, change->instance, volume), own.reservation));
    }
    SYNOD_TRY_ASSIGN(const VolumeOwner owner,
                     owner_of_restored(access_control, "/" + app_.name, saved_app, current));
    SYNOD_TRY_ASSIGN(Upload upload, client_.upload(change->home.agent_id, path, owner,
                                                   read_member(file, member->second, checksum)));
    change->uploads.push_back(std::move(upload));
  }
  return {};
}

Status VolumeWork::restore(const std::string& path) {
  SYNOD_TRY_ASSIGN(const auto file, session_.machine().disk().open(path, ports::OpenMode::read));
  const auto manifest = read_volume_manifest(*file);
  if (!manifest.ok()) {
    return with_context(path, manifest.error());
  }
  const auto& saved = (*manifest)["instances"].items();
  std::vector<Change> changes;
  std::vector<std::int64_t> instances;
  for (const json::Value& one : saved) {
    const std::int64_t instance =
        instance_ && saved.size() == 1 ? *instance_ : one["instance"].as_int();
    if (instance_.value_or(instance) == instance) {
      SYNOD_TRY(check_consent_to_leave(instance));
      SYNOD_TRY_ASSIGN(const InstanceHome home, choose_home(instance, changes));
      changes.push_back({instance, home});
      instances.push_back(instance);
      SYNOD_TRY(upload_instance(*file, std::string((*manifest)["app"].as_string()), one,
                                &changes.back()));
    }
  }
  if (changes.empty()) {
    return Error{ErrorCode::not_found, path + " does not contain that instance"};
  }
  SYNOD_TRY(stop_for(instances));
  SYNOD_TRY(apply(changes));
  for (const Change& change : changes) {
    print_step(fmt::format("restored {} on {} as of {}{}", name_of(change.instance),
                           change.home.agent_name, (*manifest)["at"].as_string(),
                           (*manifest)["consistent"].as_bool()
                               ? ""
                               : ", from a copy that was made while the app ran"));
    const InstanceHome old = home_of(change.instance);
    if (old.agent_id != change.home.agent_id && !old.reservation.empty() &&
        (client_.is_cut_off(old.agent_id) || !client_.reachable_agent(old.agent_id).is_null())) {
      print_step(
          fmt::format("its former data on {0} is set aside, and listed while {0} is "
                      "reachable: synod volume ls {1}",
                      old.agent_name, app_.name));
    }
  }
  return {};
}

Status VolumeWork::move(const std::string& agent) {
  SYNOD_TRY_ASSIGN(const json::Value to, client_.named_agent(agent));
  SYNOD_TRY_ASSIGN(std::vector<std::int64_t> instances, chosen_instances());
  std::erase_if(instances,
                [&](std::int64_t one) { return home_of(one).agent_id == to["id"].as_string(); });
  if (instances.empty()) {
    print_step("the volumes are on " + agent + " already");
    return {};
  }
  VolumeClient::Targets targets;
  for (const std::int64_t instance : instances) {
    targets.emplace_back(instance, to["id"].as_string());
  }
  SYNOD_TRY(check_target(to, targets));
  SYNOD_TRY(check_unshared(instances));
  std::vector<Change> changes;
  for (const std::int64_t instance : instances) {
    changes.push_back({instance, home_on(to), {}, true});
    for (const AppVolume& volume : app_.volumes) {
      if (volume.is_named && home_of(instance).agent_id != home_of(instances.front()).agent_id) {
        return Error{ErrorCode::busy, "one agent can have only one volume named " + volume.name};
      }
      SYNOD_TRY(stored(instance, volume));
      SYNOD_TRY(destination(changes.back(), volume, false));
    }
  }
  SYNOD_TRY(stop_for(instances));
  for (Change& change : changes) {
    for (const AppVolume& volume : app_.volumes) {
      SYNOD_TRY_ASSIGN(StoredVolume there, stored(change.instance, volume));
      SYNOD_TRY_ASSIGN(const PieceSource source,
                       client_.download(home_of(change.instance).agent_id, there.path, false));
      SYNOD_TRY_ASSIGN(there.path, destination(change, volume, false));
      SYNOD_TRY_ASSIGN(Upload upload, client_.upload(change.home.agent_id, there.path,
                                                     {there.owner_namespace}, source));
      change.uploads.push_back(std::move(upload));
    }
  }
  SYNOD_TRY(check_stayed_stopped());
  SYNOD_TRY(apply(changes));
  for (const std::int64_t instance : instances) {
    print_step(fmt::format("moved the volumes of {} from {} to {}", name_of(instance),
                           home_of(instance).agent_name, to["name"].as_string()));
    SYNOD_TRY(remove_left_behind(instance));
  }
  return {};
}

Status VolumeWork::remove() {
  SYNOD_TRY_ASSIGN(const std::vector<std::int64_t> instances, chosen_instances());
  SYNOD_TRY(check_unshared(instances));
  std::vector<Change> changes;
  std::string names;
  for (const std::int64_t instance : instances) {
    changes.push_back({instance, {}});
    names += fmt::format("{}{} on {}", names.empty() ? "" : ", ", name_of(instance),
                         home_of(instance).agent_name);
    if (!client_.reachable_agent(home_of(instance).agent_id).is_null()) {
      SYNOD_TRY(client_.stored_on(
          home_of(instance).agent_id));  // whether we may, before anything is stopped
    }
  }
  if (!flags_.yes) {
    return needs_consent("this deletes the data of " + names);
  }
  SYNOD_TRY(stop_for(instances));
  for (const std::int64_t instance : instances) {
    SYNOD_TRY(remove_left_behind(instance));
  }
  SYNOD_TRY(apply(changes));
  print_step("removed the volumes of " + names);
  return {};
}

// Of an app that was not stopped, only the changed instances are waited for.
Status VolumeWork::wait_until_running() {
  Waiting waiting(session_, flags_.limit);
  do {
    SYNOD_TRY_ASSIGN(const json::Value app, find_app(session_, target_, app_.name));
    std::int64_t running = 0;
    for (const json::Value& task : app["tasks"].items()) {
      const bool counts = !instance_ || task["name"].as_string() == name_of(*instance_);
      running += counts && task["phase"].as_string() == "running" ? 1 : 0;
      if (counts && task["phase"].as_string() == "restarting" && task["failures"].as_int() > 1) {
        return Error{ErrorCode::io, fmt::format("{} fails to start: synod explain {}",
                                                task["name"].as_string(), app_.name)};
      }
    }
    const std::int64_t wanted =
        !instance_ ? app_.instances : (*instance_ <= app_.instances ? 1 : 0);
    if (running >= wanted) {
      print_step(
          fmt::format("{} is running {}/{}", app_.name, app["running"].as_int(), app_.instances));
      return {};
    }
    if (waiting.is_due("start")) {
      const std::string why = why_waiting(session_, target_, app);
      waiting.tell(app_.name, "start", why.empty() ? "it is starting" : why);
    }
  } while (waiting.goes_on());
  return Error{ErrorCode::timed_out, fmt::format("{0} is not running yet ({1}): synod explain {0}",
                                                 app_.name, waiting.how_it_ended())};
}

Status VolumeWork::finish(const Status& outcome) {
  client_.abort_transfers();
  if (is_half_changed_ && !outcome.ok()) {
    return with_context(
        fmt::format(
            "only part of the work was done{}. Repeat the command",
            has_stopped_ ? ", so the app stays stopped until `synod start " + app_.name + "`" : ""),
        outcome.error());
  }
  if (has_stopped_) {
    const Status started = client_.scale(app_.name, app_.instances);
    if (!started.ok()) {
      return with_context("the app stays stopped until `synod start " + app_.name + "`",
                          started.error());
    }
  }
  return outcome.ok() && app_.instances != 0 && (has_stopped_ || has_changed_)
             ? wait_until_running()
             : outcome;
}

}  // namespace synod::cli
