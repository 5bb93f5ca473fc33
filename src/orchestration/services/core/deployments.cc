// Changes of any number of apps, step by step, and what apps were before.
//
// The core holds to a plan only in that an app waits until those that it depends on are there. Each
// app's record says for whom it waits, so that the next leader goes on where this one was.
#include <algorithm>
#include <ranges>

#include "orchestration/services/core/containers/restarts.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/core/images/digests.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/homes.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/core/suspensions/suspensions.h"
#include "orchestration/services/core/words.h"

namespace synod::services::core {
namespace {

// Groups that are gone whose last versions are kept, for those who want them back.
constexpr std::size_t gone_kept_max = 100;

// The oldest of the namespace that has the most; of all, if none has more than a tenth.
auto group_to_forget(const std::set<std::pair<std::int64_t, std::string>>& gone) {
  const auto top = [](std::string_view name) { return name.substr(0, name.find('/')); };
  std::map<std::string_view, std::size_t> counts;
  for (const auto& [at_ms, name] : gone) {
    ++counts[top(name)];
  }
  return std::ranges::max_element(gone, {}, [&](const auto& one) {
    return std::max(counts[top(one.second)], gone_kept_max / 10);
  });
}

bool is_single_run(const App& app) { return app.restart != RestartPolicy::always; }

bool has_reached(const Core::Entry& entry, std::uint32_t index, Condition condition) {
  const auto found = entry.instances.find(index);
  if (found != entry.instances.end() && is_stranded(entry, found->second)) {
    return reachable_places(entry) != 0;
  }
  if (found == entry.instances.end() || found->second.version != entry.app.version) {
    return false;
  }
  const Instance& instance = found->second;
  const bool is_healthy =
      Core::is_good(entry, instance) && (instance.proven || entry.app.min_healthy == Duration());
  return instance.phase == Phase::finished ||
         (condition == Condition::started && instance.phase == Phase::running) ||
         (condition == Condition::healthy && is_healthy);
}

// By the current version in each place. Old instances may still be on their way out.
bool has_reached(const Core::Entry& entry, Condition condition) {
  const bool is_settled =
      !entry.is_unseen && !entry.waits() && (!entry.discovers_until || !is_deploying(entry.status));
  return is_settled && std::ranges::all_of(entry.places, [&](std::uint32_t place) {
           return has_reached(entry, place, condition) ||
                  has_reached(entry, place + next_place, condition);
         });
}

// Why a dependency does not get there unless somebody acts; "": it may.
std::string why_hopeless(const Core::Entry& other, std::optional<Condition> condition) {
  const std::string start = "its dependency " + other.app.name;
  if (condition == Condition::completed && !is_single_run(other.app)) {
    return start + " never completes: its restart policy is always";
  }
  if (const std::string& why = other.failed_dependency; !why.empty()) {
    constexpr std::string_view because = " cannot start, because ";
    const std::size_t link = why.find(because);  // of a chain, only its ends are named
    return start + std::string(because) + why.substr(link == why.npos ? 0 : link + because.size());
  }
  if ((!condition && !other.app.keeps_result) || has_failed_pull(other)) {
    const std::vector<AppDeployment>& all = other.status.deployments;
    const bool has_failed = !all.empty() && all.back().state == DeploymentState::failed &&
                            all.back().cause.reason != reasons::dependency_failed;
    return has_failed ? start + " failed: " + all.back().cause.message : "";
  }
  for (const auto& [index, instance] : other.instances) {
    if (instance.phase == Phase::failed && instance.version == other.app.version) {
      return start + " failed: " + instance.last;
    }
  }
  return other.status.is_stalled ? start + " exceeded its progress deadline" : "";
}

// An app that waits stays in its deployment when it is only scaled or submitted again. But one that
// is stopped needs no dependency, and a request may ignore those that it does not deploy.
void waive_conditions(const Deploy& event, Core::Entry* entry) {
  const App& app = entry->app;
  const auto has_condition = [&app](const std::string& other) {
    return Core::condition_on(app, other).has_value();
  };
  if (app.instances == 0 && !app.global && !entry->on_hold &&
      std::ranges::all_of(entry->after, has_condition)) {
    entry->after.clear();
  } else if (event.overrides.ignores_conditions) {
    std::erase_if(entry->after, [&](const std::string& other) {
      return has_condition(other) && !std::ranges::contains(event.apps, other, &App::name);
    });
  }
}

std::string desired_in_words(const App& app) {
  return app.global           ? "one instance desired on each matching node"
         : app.instances == 0 ? "stopped"
                              : std::to_string(app.instances) + " desired";
}

}  // namespace

std::pair<const Core::Entry*, const Instance*> Core::look_up(const std::string& task_id) const {
  const auto it = tasks_.find(task_id);
  if (it == tasks_.end()) {
    return {nullptr, nullptr};
  }
  const Entry& entry = apps_.at(it->second.first);
  return {&entry, &entry.instances.at(it->second.second)};
}

// --- doing it

void Core::change_groups(const Deploy& event, Effects& effects) {
  for (const auto& [name, dependencies] : event.groups) {
    set_group(name, dependencies, event, effects);
  }
  for (const App& app : event.apps) {
    set_group(app.name, std::nullopt, event, effects);  // one that held nothing gives way
  }
  // What depends on others without having been made for itself goes with its last app.
  for (const std::string& app : event.removed) {
    for (std::string name = group_of(app); !name.empty(); name = group_of(name)) {
      const auto group = groups_.find(name);
      if (group != groups_.end() && !group->second.empty() && !catalog_.holds_app(name)) {
        catalog_.exchange(name, {});
        set_group(name, std::nullopt, event, effects);
      }
    }
  }
}

void Core::set_group(const std::string& name, std::optional<std::vector<std::string>> dependencies,
                     const Deploy& event, Effects& effects) {
  const auto now = groups_.find(name);
  if (now == groups_.end() ? !dependencies : dependencies == now->second) {
    return;
  }
  GroupVersions& versions = past_groups_[name];
  if (!versions.empty() && !versions.back().dependencies) {
    groups_gone_.erase({versions.back().at_ms, name});
  }
  versions.push_back({event.at_ms, dependencies});
  if (versions.size() > versions_max) {
    versions.erase(versions.begin());
  }
  effects.push_back(StoreGroup{next_document(), name, versions});
  answer_with(document_, event.request);
  if (dependencies) {
    groups_[name] = std::move(*dependencies);
    return;
  }
  groups_.erase(now);
  groups_gone_.emplace(event.at_ms, name);
  if (groups_gone_.size() > gone_kept_max) {
    const std::string oldest = groups_gone_.extract(group_to_forget(groups_gone_)).value().second;
    past_groups_.erase(oldest);
    effects.push_back(StoreGroup{next_document(), oldest, {}});
  }
}

void Core::remove(const std::string& name, const Deploy& event, Effects& effects) {
  Entry& entry = apps_.at(name);
  if (entry.removed) {
    there(name, effects);  // for whoever removed it before
  } else if (!event.passing) {
    remember(name, &entry.app, event.at_ms, nullptr, event.request, effects);
  }
  if (!entry.removed && !name.starts_with(run_prefix)) {
    count_wanted(entry.app, false);
  }
  const bool was_removed = std::exchange(entry.removed, true);
  begin_deployment(entry, was_removed ? nullptr : &entry.app, event);
  entry.after.clear();
  globals_.erase(name);
  entry.nodes.clear();
  entry.place_on.clear();
  entry.beyond_quota.clear();
  entry.discovers_until.reset();
  answer_with(store(entry), event.request);
  join(entry, event.id);
  wait_anew(entry);
}

void Core::put(const App& app, const Deploy& event, Instant now, Effects& effects) {
  Entry& entry = apps_[app.name];
  if (entry.removed || app.apply_set.applied_ms > entry.app.apply_set.applied_ms) {
    entry.app.apply_set = app.apply_set;
  }
  const App before = entry.app;
  const bool is_new = before.version == 0 || entry.removed;
  if (entry.removed) {
    there(app.name, effects);  // it need not be gone any more
  }
  // A new app of the same name does not wait for the deleted volumes, whose agent may be dead.
  if (entry.removed && event.undoes.empty() && !before.volumes.empty()) {
    for (auto& [index, instance] : entry.instances) {
      if (!instance.home.empty() && instance.task_id.empty()) {
        instance.next_generation = std::max(event.at_ms, instance.generation + 1);
        releasing_.erase({app.name, index});
        abandon_volumes(entry, instance);
      }
    }
  }
  // Whoever waits for it later runs on with as many as there were.
  entry.held = is_new ? 0 : entry.waits() ? entry.held : before.instances;
  if (entry.waits() && entry.former && app.instances != before.instances) {
    entry.held = app.instances;  // it is scaled while it waits: so many of what runs
  }
  service_ports_.release(entry.app);
  change(entry, app, event);
  queue_.set_priority(app.name, app.priority);
  service_ports_.take(entry.app);
  if (demands_ports(entry.app)) {
    port_claimers_.insert(app.name);
  }
  if (!app.name.starts_with(run_prefix)) {
    if (!is_new) {
      count_wanted(before, false);
    }
    count_wanted(entry.app, true);
  }
  entry.removed = false;
  await_image(is_new ? nullptr : &before, &entry);
  adopt_requested_home(*this, is_new, &entry);
  keep_agents_of_containers(*this, is_new ? nullptr : &before, &entry);
  follow_image_volumes(*this, entry);
  waive_conditions(event, &entry);
  review_suspensions(is_new ? nullptr : &before, entry);
  entry.failed_dependency.clear();
  has_reserved_roles_ = has_reserved_roles_ || !reserved_role(app).empty();
  if (app.global && entry.app.version != before.version) {
    globals_.insert(app.name);
    discover_nodes(entry, now);
  }
  begin_deployment(entry, is_new ? nullptr : &before, event);
  if (!event.passing && (is_new || !(entry.app == before))) {
    remember(app.name, is_new ? nullptr : &before, event.at_ms, &entry.app, event.request, effects);
  }
  retry(entry, now);
  answer_with(store(entry), event.request);
  effects.push_back(Note{entry.app.name, 0, "wanted", desired_in_words(entry.app), "", ""});
  join(entry, event.id);
  wait_anew(entry, event.chosen);
}

void Core::restart(const std::string& name, const Deploy& event, Instant now, Effects& effects) {
  Entry& entry = apps_.at(name);
  const App before = entry.app;
  entry.held = entry.waits() ? entry.held : before.instances;
  ++entry.app.version;
  if (entry.former) {
    overtake(entry, before);
  } else {
    entry.former = before;
    entry.canary_step = without_canary;
  }
  entry.app.changed_ms = entry.app.configured_ms = event.at_ms;
  entry.app.changed_by = event.by;
  await_image_of_restart(&entry);
  begin_deployment(entry, &before, event);
  remember(name, &before, event.at_ms, &entry.app, event.request, effects);
  effects.push_back(Note{name, 0, "wanted", "restarted", "", ""});
  retry(entry, now);
  answer_with(store(entry), event.request);
  join(entry, event.id);
  wait_anew(entry);
}

// The app is part of the deployment from now on, if that has something to do with it. It waits for
// the nearest in it that it depends on.
void Core::join(Entry& entry, const std::string& id) {
  const auto found = plans_.find(id);
  if (found == plans_.end() || !found->second.left.contains(entry.app.name)) {
    return;
  }
  const Plan& plan = found->second;
  entry.deployment = id;
  entry.on_hold = plan.on_hold;
  const bool was_waiting = !std::exchange(entry.after, {}).empty();
  if (entry.removed) {
    return;
  }
  if (!entry.app.conditions.empty()) {
    wait_for_conditions(entry, was_waiting);
  }
  if (taking_->changing.empty()) {
    return;
  }
  const Catalog::Awaited awaited = catalog_.awaited_by(entry.app, taking_->changing);
  work_left_ -= static_cast<std::int64_t>(awaited.followed);
  for (const std::string& other : awaited.apps) {
    if (plan.left.contains(other)) {
      wait_for(entry, other);
    }
  }
}

// A version that has not run yet waits also for apps that are not in its deployment. Whether they
// are there already is seen once the whole change is done (check_dependencies).
void Core::wait_for_conditions(Entry& entry, bool was_waiting) {
  const bool starts = checks_conditions(entry) || was_waiting;
  if (!starts || (entry.app.instances == 0 && !entry.app.global)) {
    return;
  }
  for (const auto& [need, condition] : entry.app.conditions) {
    wait_for(entry, need);
    const auto end = end_below(apps_, need);
    for (auto other = begin_below(apps_, need); other != end; ++other) {
      wait_for(entry, other->first);
    }
  }
}

std::optional<Condition> Core::condition_on(const App& app, const std::string& other) {
  std::optional<Condition> found;
  for (const auto& [name, condition] : app.conditions) {
    found = is_within(other, name) ? condition : found;  // the app itself comes after its groups
  }
  return found;
}

void Core::check_dependencies(Entry& entry) {
  if (!entry.after.empty() && is_taking()) {
    deferred_.insert(entry.app.name);
    return;
  }
  entry.failed_dependency.clear();
  const auto is_over_for = [&](const std::string& name) {
    const auto other = apps_.find(name);
    const auto condition = condition_on(entry.app, name);
    if (!condition && entry.deployment.empty()) {
      return true;  // the condition was removed
    }
    if (other == apps_.end() || other->second.removed) {
      return condition.has_value();
    }
    if (condition && has_reached(other->second, *condition)) {
      return true;
    }
    if (condition == Condition::started && entry.former && reachable_places(other->second) == 0 &&
        !other->second.places.empty()) {
      return true;  // it has started once, and the former version runs without it too
    }
    if (entry.failed_dependency.empty()) {
      entry.failed_dependency = why_hopeless(other->second, condition);
    }
    return false;
  };
  if (std::erase_if(entry.after, is_over_for) != 0 && entry.after.empty()) {
    store(entry);
    wait_anew(entry);
    offers_.want_again();
  }
}

void Core::notify_dependants(const std::string& app) {
  const auto awaited = awaited_.find(app);
  if (awaited == awaited_.end()) {
    return;
  }
  const Entry& entry = apps_.at(app);
  const bool may_fail =
      entry.app.keeps_result || !entry.failed_dependency.empty() || !is_deploying(entry.status);
  std::erase_if(awaited->second, [&](const std::string& name) {
    const auto other = apps_.find(name);
    if (other == apps_.end() || !other->second.after.contains(app)) {
      return true;
    }
    if (may_fail || !other->second.failed_dependency.empty() ||
        condition_on(other->second.app, app)) {
      unsettled_.insert({name, 0});
    }
    return false;
  });
  if (awaited->second.empty()) {
    awaited_.erase(awaited);
  }
}

// Those that name a condition go by that instead.
void Core::release_dependants(const std::string& app) {
  const auto awaited = awaited_.extract(app);
  for (const std::string& name : awaited.empty() ? std::set<std::string>() : awaited.mapped()) {
    const auto other = apps_.find(name);
    if (other == apps_.end() || !other->second.after.contains(app)) {
      continue;
    }
    Entry& entry = other->second;
    if (condition_on(entry.app, app)) {
      awaited_[app].insert(name);
      unsettled_.insert({name, 0});
    } else if (entry.after.erase(app); entry.after.empty()) {
      store(entry);
      wait_anew(entry);
      offers_.want_again(!entry.waiting.empty());
    }
  }
}

void Core::wait_for(Entry& entry, const std::string& other) {
  if (catalog_.is_app(other)) {
    entry.after.insert(other);
    awaited_[other].insert(entry.app.name);
  }
}

void Core::begin(Plan plan, std::uint64_t request, Effects& effects) {
  if (plan.steps.empty()) {
    return;
  }
  effects.push_back(StorePlan{next_document(), plan});
  answer_with(document_, request);
  effects.push_back(Progress{Progress::Kind::begun, plan});
  plans_[plan.id] = std::move(plan);
}

// `before`, `now`: null if there was, or is, none.
void Core::remember(const std::string& app, const App* before, std::int64_t at_ms, const App* now,
                    std::uint64_t request, Effects& effects) {
  StorePast past{next_document(), app, std::nullopt, {at_ms, std::nullopt}};
  if (before != nullptr) {
    past.before.emplace(Then{before->changed_ms, std::nullopt}).app = *before;
  }
  if (now != nullptr) {
    past.now.app = *now;
  }
  effects.emplace_back(std::move(past));
  answer_with(document_, request);
}

void Core::take_up_groups() {
  for (const auto& [name, versions] : past_groups_) {
    newest_ms_ = std::max(newest_ms_, versions.back().at_ms);
    if (!versions.back().dependencies) {
      groups_gone_.emplace(versions.back().at_ms, name);
    } else if (!catalog_.is_app(name)) {  // earlier releases let both stand
      groups_[name] = *versions.back().dependencies;
      catalog_.exchange(name, {false, groups_[name]});
    }
  }
}

// What the records say of deployments, once the apps are known.
void Core::take_up(const Lead& event, Effects& effects) {
  past_groups_ = event.groups;
  unreadable_ = event.unreadable;
  newest_ms_ = std::max(newest_ms_, event.newest_ms);
  take_up_groups();
  std::vector<Plan> plans = event.plans;
  std::vector<Intent> intents = event.intents;
  for (const Intent& intent : intents) {
    const std::string& id = intent.change->id;
    if (!std::ranges::contains(plans, id, &Plan::id) && !intent.change->passing) {
      plans.push_back({id, intent.change->at_ms, intent.steps, {}});
    }
  }
  std::sort(plans.begin(), plans.end(),
            [](const Plan& a, const Plan& b) { return a.at_ms < b.at_ms; });
  std::sort(intents.begin(), intents.end(),
            [](const Intent& a, const Intent& b) { return a.change->at_ms < b.change->at_ms; });
  const auto each_app = [this](const Plan& plan, const auto& look) {
    for (const Action& action : std::views::join(plan.steps)) {
      if (const auto entry = apps_.find(action.app); entry != apps_.end()) {
        look(entry->second);
      }
    }
  };
  for (const Plan& plan : plans) {
    newest_ms_ = std::max(newest_ms_, plan.at_ms);
    plans_[plan.id] = plan;
    plans_[plan.id].left.clear();
    each_app(plan, [&plan](Entry& entry) {
      entry.deployment = plan.id;  // of the newest that names it
      entry.on_hold = plan.on_hold;
    });
  }
  for (auto& [id, plan] : plans_) {
    each_app(plan, [&own = plan](const Entry& entry) {
      if (entry.deployment == own.id) {
        own.left.insert(entry.app.name);
      }
    });
  }
  take_up_intents(intents);
  for (auto& [name, entry] : apps_) {
    std::erase_if(entry.after, [this, &own = entry](const std::string& other) {
      return !condition_on(own.app, other) &&
             (own.deployment.empty() || !plans_.at(own.deployment).left.contains(other));
    });
    for (const std::string& other : entry.after) {
      awaited_[other].insert(name);
    }
  }
  for (const Plan& plan : plans) {
    if (plans_.at(plan.id).left.empty()) {
      plans_.erase(plan.id);
      effects.push_back(ErasePlan{next_document(), plan.id});
    }
  }
}

// What is kept beside the apps is what they would make anew.
std::string Core::check_catalog() const {
  Catalog catalog;
  ServicePorts ports;
  for (const auto& [name, dependencies] : groups_) {
    catalog.exchange(name, {false, dependencies});
  }
  for (const auto& [name, entry] : apps_) {
    ports.take(entry.app);
    if (!entry.removed) {
      catalog.exchange(name, {true, entry.app.dependencies});
    }
    for (const std::string& other : entry.after) {
      const auto awaited = awaited_.find(other);
      if (awaited == awaited_.end() || !awaited->second.contains(name)) {
        return name + " waits for " + other + ", which does not know";
      }
    }
  }
  return counted(*this) != quotas_ ? "the quotas are not those of the apps"
         : is_between()            ? ""  // it is ahead of them
         : catalog != catalog_     ? "the catalog is not that of the apps"
         : ports != service_ports_ ? "the service ports are not those of the apps"
                                   : "";
}

// --- how far it is

// Each instance that is wanted serves, and nothing else is left. An instance that was not good is
// looked at first: so a thousand that start one after the other cost a look each.
bool is_there(Core::Entry& entry) {
  const auto rests = [](const auto& one) { return one.second.phase == Phase::resting; };
  const auto resting = entry.app.keeps != Keeps::volumes && entry.app.layer.empty()
                           ? 0
                           : std::count_if(entry.instances.begin(), entry.instances.end(), rests);
  if (entry.removed || entry.waits() || entry.former || entry.discovers_until ||
      suspended_health(entry) ||
      entry.instances.size() != entry.places.size() + static_cast<std::size_t>(resting)) {
    return false;
  }
  const auto is_done = [&entry](const Instance& instance) {
    if (entry.app.keeps_result && (entry.app.completes || is_over(instance.phase))) {
      return instance.phase == Phase::resting ||
             (instance.phase == Phase::finished && instance.version == entry.app.version);
    }
    return (Core::is_good(entry, instance) &&
            (instance.proven || entry.app.min_healthy == Duration())) ||
           instance.phase == Phase::resting ||
           (is_stranded(entry, instance) && reachable_places(entry) != 0) ||
           (is_single_run(entry.app) && is_over(instance.phase));
  };
  const auto lacking = entry.instances.find(entry.lacking);
  if (lacking != entry.instances.end() && !is_done(lacking->second)) {
    return false;
  }
  for (const auto& [index, instance] : entry.instances) {
    if (!is_done(instance)) {
      entry.lacking = index;
      return false;
    }
  }
  return true;
}

void Core::look_at_progress(const std::string& app, Effects& effects) {
  const auto it = apps_.find(app);
  if (it != apps_.end() && !it->second.deployment.empty() && is_there(it->second)) {
    there(app, effects);
  }
}

// The app is what its deployment wants it to be. Whoever waited for it alone begins.
void Core::there(const std::string& app, Effects& effects) {
  const auto entry = apps_.find(app);
  if (entry != apps_.end()) {
    entry->second.on_hold = false;
    there(app, std::exchange(entry->second.deployment, std::string()), effects);
  }
}

void Core::there(const std::string& app, const std::string& id, Effects& effects) {
  const auto it = plans_.find(id);
  if (it == plans_.end()) {
    return;
  }
  Plan& plan = it->second;
  const std::size_t before = go_on(&plan);
  plan.left.erase(app);
  release_dependants(app);
  if (plan.left.empty()) {
    effects.push_back(Progress{Progress::Kind::done, plan});
    effects.push_back(ErasePlan{next_document(), id});
    plans_.erase(it);
  } else if (go_on(&plan) != before) {
    effects.push_back(Progress{Progress::Kind::step_done, plan});
  }
}

void Core::give_up(const std::string& id, std::uint64_t request, Effects& effects) {
  const auto it = plans_.find(id);
  if (it == plans_.end()) {
    return;
  }
  const Plan plan = std::move(it->second);
  plans_.erase(it);
  for (const std::string& name : plan.left) {
    Entry& entry = apps_.at(name);
    entry.revision = ++revisions_;
    entry.deployment.clear();
    entry.on_hold = false;
    if (std::exchange(entry.canary_passed, false)) {
      store(entry);  // nobody has said that it goes on: the next deployment holds it again
    }
    const auto has_no_condition = [&entry](const std::string& other) {
      return !condition_on(entry.app, other);
    };
    if (std::erase_if(entry.after, has_no_condition) != 0) {
      store(entry);
      wait_anew(entry);
      offers_.want_again(!entry.waiting.empty());
    }
  }
  effects.push_back(ErasePlan{next_document(), id});
  answer_with(document_, request);
  effects.push_back(Progress{Progress::Kind::given_up, plan});
}

void Core::take(const Abandon& wish, Effects& effects) {
  if (!plans_.contains(wish.id)) {
    effects.push_back(Reply{wish.request, "DeploymentPlan " + wish.id + " does not exist"});
    return;
  }
  give_up(wish.id, wish.request, effects);
}

void Core::take(const Hold& event, Effects& effects) {
  const auto it = plans_.find(event.id);
  if (it == plans_.end()) {
    effects.push_back(Reply{event.request, "DeploymentPlan " + event.id + " does not exist"});
    return;
  }
  for (const std::string& name : it->second.left) {
    Entry& entry = apps_.at(name);
    // To resume what is not paused promotes a canary that is waiting for requests.
    if (!event.on_hold && !entry.on_hold && entry.canary_is_overdue) {
      entry.canary_passed = true;
    }
  }
  hold(it->second, event.on_hold, effects);
  answer_with(document_, event.request);
}

void Core::hold(Plan& plan, bool on_hold, Effects& effects) {
  plan.on_hold = on_hold;
  for (const std::string& name : plan.left) {
    Entry& entry = apps_.at(name);
    entry.on_hold = on_hold;
    effects.push_back(Note{name, 0, on_hold ? "held" : "goes_on",
                           on_hold
                               ? "no more instances are replaced until the deployment is resumed"
                               : "the deployment is resumed",
                           "", ""});
    wait_anew(entry);
  }
  effects.push_back(StorePlan{next_document(), plan});
}

}  // namespace synod::services::core
