#include "orchestration/services/core/past.h"

#include <algorithm>
#include <functional>
#include <set>

#include "orchestration/services/core/core.h"
#include "orchestration/services/core/names.h"

namespace synod::services::core {
namespace {

class Nothing : public Past {
 public:
  std::vector<std::string> apps_in(const std::string& group) const override {
    (void)group;
    return {};
  }
  std::vector<std::int64_t> times(const std::string& app) const override {
    (void)app;
    return {};
  }
  Versions versions(const std::string& app) const override {
    (void)app;
    return {};
  }
};

// Whether the app began with this; else something older has been forgotten.
bool is_first(const App& app) {
  return version_number(app) == 1 && app.configured_ms == app.changed_ms;
}

// Calls back with what lies in the group, or is called so.
template <typename Items, typename Look>
void each_in(Items& items, const std::string& group, const Look& look) {
  if (const auto own = items.find(group); own != items.end() && !group.empty()) {
    look(*own);
  }
  const auto end = end_below(items, group);
  for (auto it = begin_below(items, group); it != end; ++it) {
    look(*it);
  }
}

void bring_back(const Core& core, const std::string& name, std::int64_t at_ms, Deploy* change) {
  std::optional<App> then = app_at(core, name, at_ms);
  const auto now = core.apps().find(name);
  if (then) {
    change->apps.push_back(std::move(*then));
  } else if (now == core.apps().end() || now->second.removed) {
    return;
  } else if (now->second.app.volumes.empty()) {
    change->removed.push_back(name);
  } else {
    // Its persistent volumes would be deleted with it.
    change->apps.emplace_back(now->second.app).instances = 0;
  }
}

std::optional<App> newest_earlier_version(const Core& core, const std::string& name, bool marked) {
  const Core::Entry& entry = core.apps().at(name);
  const auto suits = [&](const App& app) {
    const VersionMark* mark = mark_of(entry.status, app.configured_ms);
    return (marked ? mark != nullptr && mark->is_stable : mark == nullptr) &&
           !runs_the_same(app, entry.app);
  };
  const Versions versions = core.past().versions(name);
  for (auto then = versions.rbegin(); then != versions.rend(); ++then) {
    if (then->app && suits(*then->app)) {
      return then->app;
    }
  }
  // What still serves may be older than all that are kept.
  return entry.former && suits(*entry.former) ? entry.former : std::nullopt;
}

}  // namespace

std::optional<App> last_stable_version(const Core& core, const std::string& name) {
  return newest_earlier_version(core, name, true);
}

std::optional<App> rollback_target(const Core& core, const std::string& name) {
  std::optional<App> stable = last_stable_version(core, name);
  return stable ? stable : newest_earlier_version(core, name, false);
}

const Past& nothing_kept() {
  static const Nothing nothing;
  return nothing;
}

bool is_shown(const Core::Entry& entry) {
  return !entry.removed && !entry.app.name.starts_with(run_prefix);
}

std::uint64_t version_number_of(const Core::Entry& entry, const Instance& instance) {
  const App& app = Core::ran(entry, instance);
  // An instance without a task may be of a version that is gone, with fewer relocations.
  return instance.version > app.relocations ? instance.version - app.relocations
                                            : std::min<std::uint64_t>(instance.version, 1);
}

std::vector<std::int64_t> versions_of(const Core& core, const std::string& group) {
  std::vector<std::int64_t> times;
  each_in(core.apps(), group, [&](const auto& one) {
    if (is_shown(one.second)) {
      times.push_back(one.second.app.changed_ms);
    }
  });
  for (const std::string& app : core.past().apps_in(group)) {
    const std::vector<std::int64_t> of_app = core.past().times(app);
    times.append_range(of_app);
  }
  each_in(core.past_groups(), group, [&](const auto& one) {
    for (const GroupThen& then : one.second) {
      times.push_back(then.at_ms);
    }
  });
  std::sort(times.begin(), times.end(), std::greater<>());
  times.erase(std::unique(times.begin(), times.end()), times.end());
  return times;
}

std::int64_t newest_version_of(const Core& core, const std::string& group) {
  std::int64_t newest = 0;
  each_in(core.apps(), group, [&](const auto& one) {
    newest = std::max(newest, is_shown(one.second) ? one.second.app.changed_ms : 0);
  });
  for (const std::string& app : core.past().apps_in(group)) {
    if (!core.apps().contains(app)) {
      newest = std::max(newest, core.past().times(app).back());
    }
  }
  each_in(core.past_groups(), group,
          [&](const auto& one) { newest = std::max(newest, one.second.back().at_ms); });
  return newest;
}

std::optional<App> app_at(const Core& core, const std::string& name, std::int64_t at_ms) {
  const auto now = core.apps().find(name);
  const bool is_there = now != core.apps().end() && !now->second.removed;
  if (is_there && now->second.app.changed_ms == at_ms) {
    return now->second.app;
  }
  const Versions versions = core.past().versions(name);
  if (!versions.empty()) {
    const Then* then = at(versions, at_ms);
    const Then& oldest = versions.front();
    if (then == nullptr && oldest.app && !is_first(*oldest.app)) {
      return oldest.app;
    }
    return then != nullptr ? then->app : std::nullopt;
  }
  return is_there && now->second.app.changed_ms <= at_ms ? std::optional(now->second.app)
                                                         : std::nullopt;
}

Deploy way_back(const Core& core, const std::string& group, std::int64_t at_ms) {
  Deploy change;
  std::set<std::string> names;
  each_in(core.apps(), group, [&](const auto& one) {
    if (!one.first.starts_with(run_prefix)) {
      names.insert(one.first);
    }
  });
  for (std::string& name : core.past().apps_in(group)) {
    names.insert(std::move(name));
  }
  for (const std::string& name : names) {
    bring_back(core, name, at_ms, &change);
  }
  each_in(core.past_groups(), group, [&](const auto& one) {
    auto then = at(one.second, at_ms);
    if (then != one.second.back().dependencies) {
      change.groups[one.first] = std::move(then);
    }
  });
  return change;
}

Deploy undo(const Core& core, const Plan& plan) {
  Deploy change;
  change.undoes = plan.id;
  std::set<std::string> names;
  for (const auto& step : plan.steps) {
    for (const Action& action : step) {
      names.insert(action.app);
    }
  }
  for (const std::string& name : names) {
    bring_back(core, name, plan.at_ms - 1, &change);
  }
  for (const auto& [name, versions] : core.past_groups()) {
    if (versions.back().at_ms == plan.at_ms) {
      change.groups[name] = at(versions, plan.at_ms - 1);
    }
  }
  return change;
}

}  // namespace synod::services::core
