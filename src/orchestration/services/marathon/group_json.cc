#include "orchestration/services/marathon/group_json.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/past.h"
#include "orchestration/services/marathon/views.h"
#include "orchestration/services/marathon/views_pods.h"
#include "orchestration/services/spec/app_parts.h"
#include "orchestration/services/spec/pods.h"
#include "orchestration/services/spec/time_text.h"
#include "orchestration/services/spec/unknown_fields.h"
#include "platform/base/service_limits.h"

namespace synod::services {
namespace {

using Json = json::Value;
using core::is_within;

// Those shown to users that lie in the group, or bear its name.
template <typename Look>
void each_app(const core::Core& core, const std::string& group, const Look& look) {
  const auto own = core.apps().find(group);
  if (own != core.apps().end() && core::is_shown(own->second)) {
    look(own->first, own->second);
  }
  const auto end = core::end_below(core.apps(), group);
  for (auto it = core::begin_below(core.apps(), group); it != end; ++it) {
    if (core::is_shown(it->second)) {
      look(it->first, it->second);
    }
  }
}

bool has(const std::vector<std::string>& parts, const char* name) {
  return parts.empty() || std::any_of(parts.begin(), parts.end(), [name](const std::string& part) {
           return part == name || part == std::string("group.") + name ||
                  part.starts_with(std::string("group.") + name + ".");
         });
}

// The groups directly below. Of each one app is looked at, if users see it.
std::set<std::string> groups_in(const core::Core& core, const std::string& name) {
  std::set<std::string> found;
  const std::size_t skipped = name.empty() ? 0 : name.size() + 1;
  const auto end_of_apps = core::end_below(core.apps(), name);
  for (auto it = core::begin_below(core.apps(), name); it != end_of_apps;) {
    const std::size_t slash = it->first.find('/', skipped);
    if (slash == std::string::npos || !core::is_shown(it->second)) {
      ++it;
      continue;
    }
    const std::string below = it->first.substr(0, slash);
    found.insert(below);
    it = core::end_below(core.apps(), below);
  }
  const auto end = core::end_below(core.groups(), name);
  for (auto it = core::begin_below(core.groups(), name); it != end; ++it) {
    if (!it->first.empty()) {
      found.insert(it->first.substr(0, it->first.find('/', skipped)));
    }
  }
  return found;
}

// When something that they see changed within the group for the last time.
std::int64_t newest_seen(const core::Core& core, const std::string& name, Reach& reach) {
  if (reach.sees(name)) {
    return core::newest_version_of(core, name);
  }
  std::int64_t newest = 0;
  each_app(core, name, [&](const std::string&, const core::Core::Entry& entry) {
    newest = std::max(newest, reach.sees(entry) ? entry.app.changed_ms : 0);
  });
  for (const std::string& app : core.past().apps_in(name)) {
    if (!core.apps().contains(app) && reach.sees(app)) {
      newest = std::max(newest, core.past().times(app).back());
    }
  }
  return newest;
}

Json pods_in(const core::Core& core, const std::string& group, Reach& reach) {
  Json pods = Json::array();
  const auto end = core::end_below(core.apps(), group);
  for (auto it = core::begin_below(core.apps(), group); it != end; ++it) {
    const core::Core::Entry& entry = it->second;
    if (is_pod(entry.app) && core::group_of(it->first) == group && core::is_shown(entry) &&
        reach.sees(entry)) {
      const Json pod = pod_view(entry.app);
      pods.push(reach.reads(entry) ? pod : pod_as_seen(pod));
    }
  }
  return pods;
}

class GroupReader {
 public:
  GroupReader(const core::Core& core, std::map<const Json*, ReadApp> read, Faults* faults)
      : core_(core), read_(std::move(read)), faults_(*faults) {}

  core::Deploy change() && { return std::move(change_); }

  void read(const std::string& name, const Json& json, std::uint64_t depth) {
    if (!json.is_object()) {
      faults_.push_back({"/", "error.expected.jsobject", true});
      return;
    }
    if (depth > limits::group_levels.value) {
      faults_.push_back({"/groups", limits::past(limits::group_levels)});
      return;
    }
    if (const auto wrong = name.empty() ? std::nullopt : core::wrong_with_name(name)) {
      faults_.push_back({"/id", *wrong});
      return;
    }
    refuse_others(json);
    const std::size_t apps_before = change_.apps.size();
    if (const Json* apps = json.find("apps")) {
      read_apps(name, *apps);
    }
    if (const Json* pods = json.find("pods")) {
      read_pods(name, *pods);
    }
    if (const Json* groups = json.find("groups")) {
      read_groups(name, *groups, depth);
    }
    const auto now = core_.groups().find(name);
    const bool is_known = now != core_.groups().end();
    std::set<std::string> needed;
    for (const Json& other : json["dependencies"].items()) {
      needed.insert(core::absolute_name(other.as_string(), name));
    }
    if (!needed.empty()) {
      change_.groups[name].emplace(needed.begin(), needed.end());
    } else if (!name.empty() && !holds_apps(name, apps_before)) {
      // One that holds nothing is there because somebody said so.
      if (!is_known || json.find("dependencies") != nullptr) {
        change_.groups[name].emplace();
      }
    } else if (is_known && !now->second.empty() && json.find("dependencies") != nullptr) {
      change_.groups[name] = std::nullopt;  // it is there with its apps
    }
  }

 private:
  void refuse_others(const Json& json) {
    reject_unknown_fields(json, "", {"id", "apps", "groups", "dependencies", "version", "pods"},
                          &faults_);
    // Taken for an empty list, a wrong value would remove all that the group has.
    for (const char* name : {"apps", "pods", "groups", "dependencies"}) {
      if (const Json* list = json.find(name); list != nullptr && !list->is_array()) {
        faults_.push_back({std::string("/") + name, "error.expected.jsarray", true});
      }
    }
    for (const Json& other : json["dependencies"].items()) {
      if (!other.is_string()) {
        faults_.push_back({"/dependencies", "error.expected.jsstring", true});
      }
    }
  }

  void read_apps(const std::string& group, const Json& apps) {
    std::set<std::string> listed;
    for (std::size_t i = 0; i < apps.items().size(); ++i) {
      const auto read = read_.find(&apps.items()[i]);
      auto [app, own] =
          read == read_.end() ? read_app(group, apps.items()[i]) : std::move(read->second);
      if (own.empty() && core::group_of(app.name) != group) {
        own.push_back({"/id", "/" + app.name + " is not in group /" + group});
      }
      for (Fault& fault : own) {
        fault.path = "/apps(" + std::to_string(i) + ")" + (fault.path == "/" ? "" : fault.path);
        faults_.push_back(std::move(fault));
      }
      listed.insert(app.name);
      change_.apps.push_back(std::move(app));
    }
    remove_others(group, listed, false);
  }

  void read_pods(const std::string& group, const Json& pods) {
    std::set<std::string> listed;
    for (std::size_t i = 0; i < pods.items().size(); ++i) {
      Json json = pods.items()[i];
      const std::string name = core::absolute_name(json["id"].as_string(), group);
      Faults own;
      core::App pod = pod_from_json(json.set("id", "/" + name), PodFrom::user, &own);
      if (own.empty() && core::group_of(name) != group) {
        own.push_back({"/id", "/" + name + " is not in group /" + group});
      }
      for (Fault& fault : own) {
        fault.path = "/pods(" + std::to_string(i) + ")" + (fault.path == "/" ? "" : fault.path);
        faults_.push_back(std::move(fault));
      }
      listed.insert(name);
      change_.apps.push_back(std::move(pod));
    }
    remove_others(group, listed, true);
  }

  // Of the kind that was listed.
  void remove_others(const std::string& group, const std::set<std::string>& listed, bool pods) {
    each_app(core_, group, [&](const std::string& name, const core::Core::Entry& entry) {
      if (core::group_of(name) == group && !listed.contains(name) && is_pod(entry.app) == pods) {
        change_.removed.push_back(name);
      }
    });
  }

  void read_groups(const std::string& group, const Json& groups, std::uint64_t depth) {
    std::set<std::string> listed;
    for (std::size_t i = 0; i < groups.items().size(); ++i) {
      const Json& json = groups.items()[i];
      const std::string name = core::absolute_name(json["id"].as_string(), group);
      if (name == group || core::group_of(name) != group) {
        faults_.push_back({"/groups", "/" + name + " is not in group /" + group});
        return;
      }
      listed.insert(name);
      const std::size_t first = faults_.size();
      read(name, json, depth + 1);
      for (std::size_t k = first; k < faults_.size(); ++k) {
        std::string& path = faults_[k].path;
        path = "/groups(" + std::to_string(i) + ")" + (path == "/" ? "" : path);
      }
    }
    for (const std::string& name : groups_in(core_, group)) {
      if (!listed.contains(name)) {
        remove(name);
      }
    }
  }

  // Once it has been read. `apps_before`: of the change, before it was.
  bool holds_apps(const std::string& group, std::size_t apps_before) const {
    bool found = change_.apps.size() != apps_before;
    if (!found && core_.catalog().holds_app(group)) {
      const std::set<std::string> removed(change_.removed.begin(), change_.removed.end());
      each_app(core_, group, [&](const std::string& name, const core::Core::Entry&) {
        found = found || !removed.contains(name);
      });
    }
    return found;
  }

  void remove(const std::string& group) {
    core::Deploy without = group_removal(core_, group);
    change_.removed.append_range(without.removed);
    change_.groups.merge(without.groups);
  }

  const core::Core& core_;
  std::map<const Json*, ReadApp> read_;
  Faults& faults_;
  core::Deploy change_;
};

void add_apps(const std::string& group, const Json& json, std::uint64_t depth,
              std::vector<std::pair<std::string, const Json*>>* found) {
  for (const Json& app : json["apps"].items()) {
    found->emplace_back(group, &app);
  }
  if (depth < limits::group_levels.value) {
    for (const Json& below : json["groups"].items()) {
      add_apps(core::absolute_name(below["id"].as_string(), group), below, depth + 1, found);
    }
  }
}

core::Deploy scaled(const core::Core& core, const std::string& group, const Json& factor,
                    Faults* faults) {
  core::Deploy change;
  const double by = factor.as_double(-1);
  if (!(by >= 0 && by <= 1e6)) {
    faults->push_back({"/scaleBy", "error.min", true});
    return change;
  }
  each_app(core, group, [&](const std::string&, const core::Core::Entry& entry) {
    core::App app = entry.app;
    app.instances = static_cast<std::uint32_t>(std::min(std::ceil(app.instances * by), 1e6));
    change.apps.push_back(std::move(app));
  });
  return change;
}

}  // namespace

bool is_group(const core::Core& core, const std::string& name) {
  return name.empty() || core.groups().contains(name) ||
         core.catalog().first_below(name) != nullptr;
}

bool is_group(const core::Core& core, const std::string& name, Reach& reach) {
  if (!is_group(core, name) || name.empty() || reach.sees(name)) {
    return is_group(core, name);
  }
  bool sees_some = false;
  if (reach.pass().sees_within("/" + name)) {
    each_app(core, name, [&](const std::string&, const core::Core::Entry& entry) {
      sees_some = sees_some || reach.sees(entry);
    });
    const auto end = core::end_below(core.groups(), name);
    for (auto it = core::begin_below(core.groups(), name); it != end; ++it) {
      sees_some = sees_some || reach.sees(it->first);
    }
  }
  return sees_some;
}

std::vector<std::int64_t> versions_of(const core::Core& core, const std::string& name,
                                      Reach& reach) {
  if (reach.sees(name)) {
    return core::versions_of(core, name);
  }
  std::set<std::string> apps;
  each_app(core, name, [&](const std::string& app, const core::Core::Entry&) { apps.insert(app); });
  for (const std::string& app : core.past().apps_in(name)) {
    apps.insert(app);
  }
  std::set<std::int64_t, std::greater<>> times;
  for (const std::string& app : apps) {
    if (reach.sees(app)) {
      const auto own = core::versions_of(core, app);
      times.insert(own.begin(), own.end());
    }
  }
  return {times.begin(), times.end()};
}

GroupText::GroupText(const core::Core& core, const std::string& name, AppText app,
                     std::vector<std::string> parts, Reach reach)
    : core_(core), app_(std::move(app)), parts_(std::move(parts)), reach_(std::move(reach)) {
  open_.push_back({name});
}

bool GroupText::add_more(Bytes& text) {
  using Next = Open::Next;
  Open& group = open_.back();
  switch (group.next) {
    case Next::id:
      text += "{\"id\":" + json::to_string(Json("/" + group.name));
      group.next = has(parts_, "apps") ? Next::apps : Next::groups;
      text += group.next == Next::apps ? ",\"apps\":[" : "";
      break;
    case Next::apps:
      if (!add_app(group, text)) {
        text += "]";
        group.next = Next::groups;
      }
      break;
    case Next::groups:
      if (!has(parts_, "groups") || !add_group(group, text)) {
        group.next = Next::end;
      }
      break;
    case Next::end:
      add_end(group.name, text);
      open_.pop_back();
      break;
  }
  return !open_.empty();
}

// False: there is no other one.
bool GroupText::add_app(Open& group, Bytes& text) {
  const auto& apps = core_.apps();
  const auto end = core::end_below(apps, group.name);
  auto it = group.last.empty() ? core::begin_below(apps, group.name) : apps.upper_bound(group.last);
  const std::size_t skipped = group.name.empty() ? 0 : group.name.size() + 1;
  while (it != end) {
    const std::size_t slash = it->first.find('/', skipped);
    if (slash != std::string::npos) {
      it = core::end_below(apps, it->first.substr(0, slash));
      continue;
    }
    if (core::is_shown(it->second) && !is_pod(it->second.app) && reach_.sees(it->second)) {
      group.last = it->first;
      text += (std::exchange(group.is_first, false) ? "" : ",") + app_(it->second);
      return true;
    }
    ++it;
  }
  return false;
}

// False: there is no other one, and the list is closed.
bool GroupText::add_group(Open& group, Bytes& text) {
  if (group.last != "/") {  // no app is called so
    group.last = "/";
    group.is_first = true;
    const std::set<std::string> all = groups_in(core_, group.name);
    group.below.assign(all.rbegin(), all.rend());
    text += ",\"groups\":[";
  }
  while (!group.below.empty()) {
    std::string next = std::move(group.below.back());
    group.below.pop_back();
    if (is_group(core_, next, reach_)) {
      text += std::exchange(group.is_first, false) ? "" : ",";
      open_.push_back({std::move(next)});  // `group` may lie elsewhere now
      return true;
    }
  }
  text += "]";
  return false;
}

void GroupText::add_end(const std::string& name, Bytes& text) {
  Json dependencies = Json::array();
  if (const auto own = core_.groups().find(name); own != core_.groups().end()) {
    for (const std::string& other : own->second) {
      if (reach_.sees(other)) {
        dependencies.push("/" + other);
      }
    }
  }
  if (has(parts_, "pods")) {
    text += ",\"pods\":" + json::to_string(pods_in(core_, name, reach_));
  }
  text += std::string(",\"dependencies\":") + json::to_string(dependencies) + ",\"version\":\"" +
          time_text(newest_seen(core_, name, reach_)) + "\"}";
}

Json past_group_view(const core::Core& core, const std::string& name, std::int64_t at_ms,
                     Reach& reach) {
  std::set<std::string> groups;
  std::set<std::string> names;
  each_app(core, name,
           [&](const std::string& app, const core::Core::Entry&) { names.insert(app); });
  for (const std::string& app : core.past().apps_in(name)) {
    names.insert(app);
  }
  Json apps = Json::array();
  for (const std::string& app : names) {
    const std::optional<core::App> then =
        reach.sees(app) ? core::app_at(core, app, at_ms) : std::nullopt;
    if (then && core::group_of(app) == name) {
      apps.push(reach.reads(app) ? versioned(*then) : as_seen(versioned(*then)));
    } else if (then) {
      std::string below = core::group_of(app);
      while (core::group_of(below) != name) {
        below = core::group_of(below);
      }
      groups.insert(below);
    }
  }
  Json below = Json::array();
  for (const std::string& group : groups) {
    below.push(past_group_view(core, group, at_ms, reach));
  }
  Json dependencies = Json::array();
  const auto own = core.past_groups().find(name);
  const auto then = own == core.past_groups().end() ? std::nullopt : core::at(own->second, at_ms);
  for (const std::string& other : then.value_or(std::vector<std::string>())) {
    if (reach.sees(other)) {
      dependencies.push("/" + other);
    }
  }
  return Json::object({{"id", "/" + name},
                       {"apps", apps},
                       {"groups", below},
                       {"pods", Json::array()},
                       {"dependencies", dependencies},
                       {"version", time_text(at_ms)}});
}

std::vector<std::pair<std::string, const Json*>> apps_sent(const std::string& name,
                                                           const Json& json) {
  std::vector<std::pair<std::string, const Json*>> found;
  add_apps(name, json, 0, &found);
  return found;
}

ReadApp read_app(const std::string& group, const Json& json) {
  ReadApp read;
  read.app = changed_by(new_app(), json, group, &read.faults);
  if (read.faults.empty()) {
    check_app(read.app, &read.faults);
  }
  return read;
}

core::Deploy group_change(const core::Core& core, const std::string& name, const Json& json,
                          Faults* faults, std::map<const Json*, ReadApp> read) {
  const auto reject_others = [&](const std::string& alone) {
    for (const auto& [field, value] : json.members()) {
      if (field != alone && field != "id" && !says_nothing(value)) {
        faults->push_back({"/" + field, "cannot be combined with " + alone});
      }
    }
  };
  if (const Json* factor = json.find("scaleBy")) {
    reject_others("scaleBy");
    return scaled(core, name, *factor, faults);
  }
  if (const Json* version = json.find("version");
      version != nullptr && json.find("apps") == nullptr && json.find("groups") == nullptr) {
    const auto at = time_from(version->as_string());
    if (!at) {
      faults->push_back({"/version", "error.pattern", true});
      return {};
    }
    reject_others("version");
    return core::way_back(core, name, *at);
  }
  GroupReader reader(core, std::move(read), faults);
  reader.read(name, json, 0);
  return std::move(reader).change();
}

core::Deploy group_removal(const core::Core& core, const std::string& name) {
  core::Deploy change;
  each_app(core, name, [&](const std::string& app, const core::Core::Entry&) {
    change.removed.push_back(app);
  });
  if (core.groups().contains(name)) {
    change.groups[name] = std::nullopt;
  }
  const auto end = core::end_below(core.groups(), name);
  for (auto it = core::begin_below(core.groups(), name); it != end; ++it) {
    change.groups[it->first] = std::nullopt;
  }
  return change;
}

}  // namespace synod::services
