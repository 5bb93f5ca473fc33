#include "orchestration/controllers/content/users.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "orchestration/services/core/past.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/replicated.h"

namespace synod::content {
namespace {

using services::core::App;
using services::core::Core;

std::string namespace_of_app(const App& app) {
  return namespace_of(services::core::user_of(app, 1).place);
}

// Of its replicated volumes.
std::string standby_of(const Core& core, const std::string& app) {
  const auto found = core.apps().find(app);
  const auto* copies = found == core.apps().end()
                           ? nullptr
                           : services::core::replication_of(core, found->second.app);
  return copies == nullptr ? "" : copies->standby.id;
}

}  // namespace

std::set<Reference> named_by(const App& app) {
  const std::string& text = app.pod.empty() ? app.container : app.pod;
  return !text.contains(store_host) ? std::set<Reference>()
                                    : references_in(text, namespace_of_app(app));
}

bool Users::note_change(const std::string& app) {
  const auto found = core_.apps().find(app);
  if (found == core_.apps().end()) {
    changed_.erase(app);
    users_.erase(app);
    return false;
  }
  changed_.insert(app);
  const Core::Entry& entry = found->second;
  return !named_by(entry.app).empty() || (entry.former && !named_by(*entry.former).empty());
}

std::set<std::string> Users::review() {
  constexpr int apps_at_once = 100;
  std::set<std::string> agents;
  for (int i = 0; i < apps_at_once && !changed_.empty(); ++i) {
    const std::string app = changed_.extract(changed_.begin()).value();
    if (const auto found = core_.apps().find(app); found != core_.apps().end()) {
      review(found->second, &agents);
    } else {
      users_.erase(app);
    }
  }
  return agents;
}

void Users::review(const Core::Entry& entry, std::set<std::string>* agents) {
  User& user = users_[entry.app.name];
  if (std::exchange(user.changed_ms, entry.app.changed_ms) != entry.app.changed_ms) {
    const Bytes history = history_of_(entry.app.name);
    std::map<std::size_t, Reference> by_position;
    for (const Reference& object : references_in(history, namespace_of_app(entry.app))) {
      by_position.emplace(history.find(object.text()), object);  // it begins with the newest
    }
    user.past.assign_range(by_position | std::views::values);
  }
  std::map<const App*, std::set<std::string>> versions = {{&entry.app, {}}};
  if (entry.former) {
    versions[&*entry.former];
  }
  // Until this version has proved itself, a rollback needs that one.
  const auto* mark = services::core::mark_of(entry.status, entry.app.configured_ms);
  const std::optional<App> stable =
      user.past.empty() || (mark != nullptr && mark->is_stable)
          ? std::nullopt
          : services::core::last_stable_version(core_, entry.app.name);
  if (stable) {
    versions[&*stable];
  }
  const std::set<std::string> before = std::exchange(user.launching, {});
  for (const auto& [index, instance] : entry.instances) {
    const App& app = Core::ran(entry, instance);
    std::set<std::string>& waiting = versions[&app];
    if (!instance.task_id.empty() && instance.phase != services::core::Phase::running &&
        !named_by(app).empty()) {
      waiting.insert(instance.agent_id);
      user.launching.insert(instance.task_id);
      if (!before.contains(instance.task_id)) {
        agents->insert(instance.agent_id);
      }
    }
  }
  user.present.clear();
  for (const auto& [app, waiting] : versions) {
    for (const Reference& object : named_by(*app)) {
      user.present[object].insert(waiting.begin(), waiting.end());
    }
  }
}

std::set<Reference> Users::present() const {
  std::set<Reference> objects;
  for (const auto& [app, user] : users_) {
    objects.insert_range(user.present | std::views::keys);
  }
  return objects;
}

std::map<Reference, std::size_t> Users::ages() const {
  std::map<Reference, std::size_t> ages;
  for (const auto& [app, user] : users_) {
    for (std::size_t age = 0; age < user.past.size(); ++age) {
      std::size_t& least = ages.try_emplace(user.past[age], age).first->second;
      least = std::min(least, age);
    }
  }
  return ages;
}

Needs Users::needs() const {
  Needs needs;
  for (const auto& [app, user] : users_) {
    for (const Reference& object : user.past) {
      needs[object];
    }
    for (const auto& [object, agents] : user.present) {
      needs[object].insert(agents.begin(), agents.end());
      if (const std::string standby = standby_of(core_, app); !standby.empty()) {
        needs[object].insert(standby);
      }
    }
  }
  return needs;
}

}  // namespace synod::content
