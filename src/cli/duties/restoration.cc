#include "cli/duties/restoration.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "cli/data/tar_stream.h"
#include "cli/duties/saved_copy.h"
#include "orchestration/services/spec/failover/restore_step.h"
#include "platform/access/rights.h"
#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

using services::volume_ops::RestoredInstance;
using services::volume_ops::RestoredSite;

PieceSource with_marker(PieceSource source, const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos
             ? with_empty_file(std::move(source), path)
             : with_empty_file_in(std::move(source), path.substr(0, slash), path.substr(slash + 1));
}

// Only the app scheduler knows which node an instance gets, and whose volume it would displace.
Status check_displaced(const RestoreChoice& choice, const json::Value& operation) {
  for (const json::Value& part : operation["parts"].items()) {
    for (const std::string_view writer : text::fields(part["kept_for"].as_string(), ", ")) {
      if (!choice.includes(writer) &&
          std::ranges::contains(operation["others"].items(), writer,
                                [](const json::Value& one) { return one["app"].as_string(); })) {
        return Error{ErrorCode::busy,
                     fmt::format("{0} has its own {1} on the new node. To replace that, and keep "
                                 "it as a copy that is set aside, name {0} too",
                                 writer, part["name"].as_string())};
      }
    }
  }
  return {};
}

class Restoration {
 public:
  Restoration(const RestoreSetting& setting, const services::volume_ops::RestoredGroup& group)
      : setting_(setting), group_(group) {}

  Result<RestoreWork> work() {
    for (const RestoredSite& site : group_.sites) {
      SYNOD_TRY(add_site(site));
    }
    work_.check = std::bind_front(check_displaced, setting_.choice);
    for (const auto& [name, state] : states_) {
      setting_.say((setting_.choice.options.yes ? "restoring the znodes and keys of "
                                                : "replace  the znodes and keys of ") +
                   name);
      for (const json::Value& part : state.items()) {
        work_.states[access::top_of("/" + name)].push(part);
      }
    }
    return work_;
  }

 private:
  struct Opened {
    SavedCopy copy;
    std::set<std::string> markers;              // of the restore commands that load its dumps
    std::map<std::string, json::Value> states;  // by app
  };
  struct Supplied {
    json::Value volume;  // of the request's manifest
    std::int64_t set = 0;
    std::string copy;
    std::function<PieceSource()> read;
    std::set<std::string> markers;  // paths in it
  };

  const AppVolumes& volumes_of(const std::string& owner) const {
    return setting_.data.owners.at(owner);
  }

  // Whether it has only other volumes by now. Its znodes and keys then belong with those.
  bool has_left(const std::string& sharer, const std::string& name) const {
    const auto& owners = setting_.data.owners;
    const auto name_of = &VolumesOnAgents::value_type::first;
    return !setting_.choice.includes(sharer) && owners.contains(sharer) && owners.contains(name) &&
           std::ranges::none_of(volumes_of(sharer).volumes, [&](const auto& one) {
             return std::ranges::contains(volumes_of(name).volumes, one.first, name_of);
           });
  }

  Result<Opened> open(const BackupSnapshot& snapshot) const {
    const std::string name = snapshot.app.substr(1);
    Opened opened;
    SYNOD_TRY_ASSIGN(opened.copy, open_copy(setting_.session, setting_.repository, snapshot));
    const json::Value& manifest = opened.copy.manifest;
    const json::Value apps = json::Value(manifest["sharers"]).set(name, manifest);
    for (const auto& [app, saved] : apps.members()) {
      if (!saved["state"].is_null() && (app == name || !has_left(app, name))) {
        opened.states[app] = saved["state"];
      }
    }
    for (const auto& [dumped, had_command] : dumps_in(manifest, name)) {
      const json::Value app = setting_.app(dumped);
      if (dumped != name && has_left(dumped, name)) {
        continue;
      }
      // A later command must not load this dump over what the app has written since.
      if (app.is_null() ? had_command
                        : !app["labels"][services::restore_command_label].as_string().empty()) {
        opened.markers.insert(services::restore_marker(dumped));
      } else if (app["instances"].as_int() == 0) {
        setting_.say(torn_files_warning(dumped));
      } else {
        return Error{
            ErrorCode::busy,
            fmt::format("{0} would start on files that were copied while it wrote them. "
                        "Give it the label backup.restore-command, or first: synod stop {0}",
                        dumped)};
      }
    }
    return opened;
  }

  // The app scheduler finds a volume by its kind, its name and, if it is persistent, its instance.
  Status supply(const RestoredInstance& due, const json::Value& saved, const Opened& opened,
                std::vector<Supplied>* all) const {
    const BackupSnapshot& snapshot = setting_.snapshots[due.backup];
    for (json::Value volume : saved["volumes"].items()) {
      const std::string file(volume["file"].as_string());
      const std::string_view kind = std::as_const(volume)["kind"].as_string();
      // Anybody can put the name of another team's volume into an app, and so into its backups.
      if (setting_.choice.is_restricted && kind == "named" &&
          volume["namespace"].as_string() != access::top_of(snapshot.app)) {
        return Error{ErrorCode::permission_denied,
                     fmt::format("the volume {} did not belong to {}", volume["name"].as_string(),
                                 access::top_of(snapshot.app))};
      }
      const bool writes =
          kind != "named" ||
          std::ranges::contains(volumes_of(due.owner).written, volume["name"].as_string(),
                                &VolumesOnAgents::value_type::first);
      if (kind == "persistent") {
        volume.set("mounted_by", due.owner + "." + due.number);
      }
      volume.set("source", fmt::format("backup {} of {}Z", snapshot.name(), snapshot.time));
      Supplied one{volume.set("writes", writes),
                   volumes_of(due.owner).target.is_null() ? 1 : saved["instance"].as_int(),
                   snapshot.member_after(copy_prefix), opened.copy.volumes.at(file),
                   opened.markers};
      const auto same = std::ranges::find_if(*all, [&one](const Supplied& other) {
        return other.set == one.set &&
               std::ranges::all_of(std::array{"kind", "name", "mounted_by"},
                                   [&](const char* field) {
                                     return other.volume[field] == std::as_const(one.volume)[field];
                                   });
      });
      if (same == all->end()) {
        all->push_back(std::move(one));
      } else if (!one.copy.empty() && same->copy == one.copy) {
        same->markers.merge(one.markers);
      } else if (writes && !same->volume["writes"].as_bool()) {
        *same = std::move(one);
      }
    }
    return {};
  }

  // False if the backup lacks that instance.
  Result<bool> add_instance(const RestoredInstance& due, std::vector<Supplied>* supplied,
                            json::Value* manifest) {
    const BackupSnapshot& snapshot = setting_.snapshots[due.backup];
    if (!opened_.contains(due.backup)) {
      SYNOD_TRY_ASSIGN(opened_[due.backup], open(snapshot));
    }
    const Opened& opened = opened_.at(due.backup);
    const json::Value& own = opened.copy.manifest;
    const AppVolumes& volumes = volumes_of(due.owner);
    // A node that leaves a global app and returns may get another number.
    for (const auto& [number, one] : volumes.instances) {
      if (own["agent_id"].is_string() && one.agent == own["agent_id"].as_string() &&
          number != due.number) {
        return Error{ErrorCode::busy,
                     fmt::format("its instances are on other nodes than in the backup. Use `synod "
                                 "backups download` and `synod volume restore {}.N`",
                                 due.owner)};
      }
    }
    const std::size_t before = supplied->size();
    bool is_saved = false;
    for (const json::Value& saved : own["instances"].items()) {
      if (!volumes.target.is_null() || snapshot.instance != "all" ||
          std::to_string(saved["instance"].as_int()) == due.number) {
        is_saved = true;
        SYNOD_TRY(supply(due, saved, opened, supplied));
      }
    }
    if (!is_saved) {
      setting_.say(
          fmt::format("warning: backup {} lacks {}.{}", snapshot.name(), due.owner, due.number));
    }
    // The older backup of a deleted service may add nothing.
    if (group_.whole.contains(due.owner) &&
        (snapshot.app == "/" + due.owner || supplied->size() > before)) {
      states_.insert_range(opened.states);
    }
    for (const char* field : {"app", "at", "consistent"}) {
      manifest->set(field,
                    std::as_const(*manifest)[field].is_null() ? own[field] : (*manifest)[field]);
    }
    return is_saved;
  }

  // By set. A directory within another is restored as a part of that.
  std::map<std::int64_t, json::Value::Array> add_volumes(const std::vector<Supplied>& supplied) {
    std::map<std::int64_t, json::Value::Array> sets;
    for (const Supplied& one : supplied) {
      std::set<std::string> markers = one.markers;
      const std::string path = std::string(one.volume["name"].as_string()) + "/";
      for (const Supplied& inner : supplied) {
        const std::string_view its = inner.volume["name"].as_string();
        for (const std::string& marker :
             its.starts_with(path) ? inner.markers : std::set<std::string>()) {
          markers.insert(fmt::format("{}/{}", its.substr(path.size()), marker));
        }
      }
      const std::string file = fmt::format("volume-{}.tar", work_.volumes.size() + 1);
      work_.volumes[file] = [read = one.read, markers] {
        return std::ranges::fold_left(markers, read(), with_marker);
      };
      sets[one.set].push_back(json::Value(one.volume).set("file", file));
    }
    return sets;
  }

  Status add_site(const RestoredSite& site) {
    std::vector<Supplied> supplied;
    json::Value manifest = json::Value::object();
    const std::string& first = site.instances.front().owner;
    const bool is_of_app = site.project.empty() && setting_.apps.contains(first);
    std::set<std::int64_t> numbers;
    json::Value::Array companions;
    json::Value::Array idle;
    for (const RestoredInstance& due : site.instances) {
      SYNOD_TRY_ASSIGN(const bool is_saved, add_instance(due, &supplied, &manifest));
      if (is_saved && due.owner == first) {
        numbers.insert(std::strtoll(due.number.c_str(), nullptr, 10));
      } else if (is_saved && is_of_app && volumes_of(due.owner).idle_ids.empty()) {
        companions.emplace_back(due.owner + "." + due.number);
      }
      idle.append_range(volumes_of(due.owner).idle_ids);
    }
    json::Value instances = json::Value::array();
    for (const auto& [set, volumes] : add_volumes(supplied)) {
      for (const std::int64_t number :
           volumes_of(first).target.is_null() && site.project.empty() ? numbers : std::set{set}) {
        instances.push(json::Value::object({{"instance", number}, {"volumes", volumes}}));
      }
    }
    if (instances.items().empty()) {
      return {};
    }
    json::Value request =
        volume_request("restore", site.project.empty() ? first : site.project,
                       is_of_app || !site.project.empty() ? AppVolumes() : volumes_of(first), "");
    // An app whose minAvailable lets none stop would wait forever.
    request.set("with_instances", companions)
        .set("with_volumes", site.instances.size() > 1 ? idle : json::Value::Array())
        .set("restore", json::Value::object({{"checked", true}}))
        .set("force", setting_.choice.options.all)
        .set("restricted", setting_.choice.is_restricted);
    work_.requests.push_back(request.set("manifest", manifest.set("instances", instances)));
    return {};
  }

  const RestoreSetting& setting_;
  const services::volume_ops::RestoredGroup& group_;
  RestoreWork work_;
  std::map<std::size_t, Opened> opened_;       // by backup
  std::map<std::string, json::Value> states_;  // by app
};

}  // namespace

std::vector<services::volume_ops::SavedInstance> saved_instances(const BackupSnapshots& snapshots) {
  std::vector<services::volume_ops::SavedInstance> all;
  for (const BackupSnapshot& one : snapshots) {
    all.push_back({one.app.substr(1), one.instance, one.member_after(copy_prefix),
                   one.member_after(cycle_prefix), !one.member_after("size-").ends_with("=0")});
  }
  return all;
}

BackupSnapshots without_partial_copies(BackupSnapshots snapshots) {
  std::erase_if(snapshots, [](const BackupSnapshot& one) { return one.app.empty(); });
  BackupSnapshots usable;
  for (const auto& [owner, at] : services::volume_ops::usable_backups(saved_instances(snapshots))) {
    usable.push_back(snapshots[at]);
  }
  return usable;
}

Result<RestoreWork> work_for(const RestoreSetting& setting,
                             const services::volume_ops::RestoredGroup& group) {
  return Restoration(setting, group).work();
}

}  // namespace synod::cli
