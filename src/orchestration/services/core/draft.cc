#include "orchestration/services/core/draft.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/bindings.h"
#include "orchestration/services/core/storage/replaced_volumes.h"
#include "orchestration/services/core/words.h"

namespace synod::services::core {
namespace {

// Each app stores those that it waits for, and the end of each level is an event with the whole
// plan: both grow with the square of the apps.
constexpr std::size_t deployment_dependencies_max = 500'000;
constexpr std::size_t deployment_levels_max = 250;

}  // namespace

Draft::Draft(const Core& core, Deploy change, Looks looks)
    : core_(core),
      change_(std::move(change)),
      plan_{change_.id, change_.at_ms, {}, {}},
      own_(looks == Looks::in_turns ? core.catalog_ : Catalog()),
      catalog_(looks == Looks::in_turns ? own_ : core.catalog_),
      depths_(catalog_) {
  if (looks == Looks::at_once) {
    trial_.emplace(catalog_);
  }
}

const std::vector<Draft::Part>& Draft::parts() {
  static const std::vector<Part> parts = {
      {&Draft::apps, &Draft::judge_app},
      {&Draft::removed, &Draft::judge_removed},
      {&Draft::restarted, &Draft::judge_restarted},
      {&Draft::removed, &Draft::arrange_removed},
      {&Draft::groups, &Draft::arrange_group},
      {&Draft::apps, &Draft::arrange_app},
      {&Draft::apps, &Draft::place_app},
      {&Draft::groups, &Draft::place_group},
      {&Draft::counted_apps, &Draft::count_app},
      {&Draft::counted_removed, &Draft::count_removed},
      {&Draft::once, &Draft::judge_whole},
      {&Draft::apps, &Draft::note_ports},
      {&Draft::apps, &Draft::number_ports},
      {&Draft::removed, &Draft::plan_removed},
      {&Draft::apps, &Draft::plan_app},
      {&Draft::restarted, &Draft::plan_restarted},
      {&Draft::ordered, &Draft::order},
      {&Draft::once, &Draft::plan_whole},
  };
  return parts;
}

bool Draft::look() {
  while (part_ < parts().size() && next_ == (this->*parts()[part_].count)()) {
    ++part_;
    next_ = 0;
  }
  if (part_ == parts().size() || refused_) {
    return false;
  }
  (this->*parts()[part_].look)(next_++);
  return true;
}

void Draft::keep_catalog() {
  if (trial_) {
    trial_->keep();
  } else {
    core_.catalog_ = std::move(own_);
  }
}

// Called with each index in turn.
GroupChanges::const_reference Draft::group(std::size_t index) {
  group_ = index == 0 ? change_.groups.begin() : std::next(group_);
  return *group_;
}

void Draft::set(const std::string& name, Catalog::Item item) {
  if (trial_) {
    trial_->set(name, std::move(item));
  } else {
    catalog_.exchange(name, std::move(item));
  }
}

// --- whether it can be done

void Draft::refuse(const std::string& why) {
  if (!refused_) {
    refused_ = Reply{change_.request, why};
  }
}

// `is_the_same`: it is to run what it was to run. A deployment in which it is held, or waits for
// others, then goes on: to take the app over would let loose what nobody has asked for.
void Draft::look_for_lock(const std::string& name, bool is_the_same) {
  const auto it = core_.apps_.find(name);
  if (it == core_.apps_.end() || it->second.removed || it->second.deployment.empty()) {
    return;
  }
  const bool waits = it->second.on_hold || !it->second.after.empty();
  if (!change_.force || !is_the_same || !waits) {
    locked_.insert(it->second.deployment);
  }
}

// Once all locks are known.
bool Draft::stays_in_its_deployment(const std::string& name) const {
  const auto it = core_.apps_.find(name);
  return it != core_.apps_.end() && !it->second.removed && !it->second.deployment.empty() &&
         !locked_.contains(it->second.deployment);
}

void Draft::judge_app(std::size_t index) {
  App& app = change_.apps[index];
  const auto now = core_.apps_.find(app.name);
  const bool exists = now != core_.apps_.end() && !now->second.removed;
  if (app.global) {
    app.instances = exists ? now->second.app.instances : 0;
  }
  // A pin says where the service's data is now, which no earlier version knows.
  if ((change_.is_rollback || change_.reverts || !change_.undoes.empty()) && exists &&
      app.labels.contains(pin_label) && now->second.app.labels.contains(pin_label)) {
    app = with_pin(app, now->second.app.labels.at(pin_label));
  }
  if (const auto wrong = validate(app)) {
    refuse(*wrong);
  } else if (exists && app.global != now->second.app.global) {
    refuse("the mode of /" + app.name + " cannot be changed: delete the app first");
  } else if (core_.unreadable_.contains(app.name)) {
    refuse("a newer release of Synod stored the app /" + app.name);
  } else if (const std::string above = core_.quotas_.why_not_priority(app);
             !above.empty() && !change_.passing &&
             (!exists || app.priority > now->second.app.priority)) {
    refuse(above);  // what it has already it may keep
  } else if (const std::string why = why_not_these_volumes(core_, app); !why.empty()) {
    refuse(why);
  } else if (const std::string left = why_leaves_newest_data(core_, app, change_.apps);
             !left.empty()) {
    refuse(left);
  }
  look_for_lock(app.name, now != core_.apps_.end() && runs_the_same(app, now->second.app) &&
                              app.dependencies == now->second.app.dependencies &&
                              app.conditions == now->second.app.conditions);
}

void Draft::judge_removed(std::size_t index) {
  if (!core_.apps_.contains(change_.removed[index])) {
    refuse(unknown_app(change_.removed[index]));
  }
  look_for_lock(change_.removed[index], false);
}

void Draft::judge_restarted(std::size_t index) {
  const auto app = core_.apps_.find(change_.restarted[index]);
  if (app == core_.apps_.end() || app->second.removed) {
    refuse(unknown_app(change_.restarted[index]));
  }
  look_for_lock(change_.restarted[index], true);
}

void Draft::arrange_removed(std::size_t index) { set(change_.removed[index], Catalog::Item()); }

void Draft::arrange_group(std::size_t index) {
  const auto& [name, dependencies] = group(index);
  if (!catalog_.is_app(name)) {
    set(name, Catalog::Item{false, dependencies.value_or(Catalog::Names())});
  }
}

void Draft::arrange_app(std::size_t index) {
  const App& app = change_.apps[index];
  set(app.name, Catalog::Item{true, app.dependencies});
}

void Draft::place_app(std::size_t index) {
  const std::string& name = change_.apps[index].name;
  if (const std::string* below = catalog_.first_below(name)) {
    refuse("/" + name + " is a group, since there is /" + *below);
  }
  for (std::string group = group_of(name); !group.empty(); group = group_of(group)) {
    if (catalog_.is_app(group)) {
      refuse("/" + group + " is an app, and cannot hold /" + name);
    }
  }
  depths_.of(name);
}

void Draft::place_group(std::size_t index) {
  const auto& [name, dependencies] = group(index);
  if (dependencies && catalog_.is_app(name)) {
    refuse("/" + name + " is an app, and cannot be a group");
  }
  depths_.of(name);
}

void Draft::add_to_quotas(const App& app, int factor) {
  const Quotas::Amounts amounts = core_.quotas_.amounts_of(app);
  for (const auto& [folder, quota] : core_.quotas_.folders()) {
    for (std::size_t i = 0; i < amounts.size() && is_within(app.name, folder); ++i) {
      more_[folder][i] += factor * amounts[i];
    }
  }
}

void Draft::count_app(std::size_t index) {
  const App& app = change_.apps[index];
  const auto before = core_.apps_.find(app.name);
  if (before != core_.apps_.end() && !before->second.removed) {
    add_to_quotas(before->second.app, -1);
  }
  add_to_quotas(app, 1);
}

void Draft::count_removed(std::size_t index) {
  const auto before = core_.apps_.find(change_.removed[index]);
  if (before != core_.apps_.end() && !before->second.removed) {
    add_to_quotas(before->second.app, -1);
  }
}

void Draft::judge_whole(std::size_t index) {
  (void)index;
  if (core_.plans_.contains(change_.undoes)) {
    locked_.insert(change_.undoes);
  }
  if (const auto excess = core_.quotas_.excess(more_)) {
    refuse(excess_in_words(core_, *excess));
  }
  if (depths_.found_circle()) {
    refuse("Dependency graph has cyclic dependencies.");
  } else if (!refused_ && !change_.force && !locked_.empty()) {
    refused_ = Reply{change_.request,
                     "App is locked by one or more deployments.",
                     {locked_.begin(), locked_.end()}};
  }
}

// --- its ports

void Draft::note_ports(std::size_t index) {
  for (const Port& port : change_.apps[index].ports) {
    ports_.insert(port.number);
  }
}

// Each gets a number that nobody else has, and keeps it.
void Draft::number_ports(std::size_t index) {
  App& app = change_.apps[index];
  const auto before = core_.apps_.find(app.name);
  for (std::size_t i = 0; i < app.ports.size() && !app.ports_required; ++i) {
    std::uint32_t& number = app.ports[i].number;
    if (number == 0 && before != core_.apps_.end() && i < before->second.app.ports.size()) {
      number = before->second.app.ports[i].number;
    } else if (number == 0 && next_port_ != 0) {
      number = core_.service_ports_.free_from(next_port_, ports_);
      next_port_ = number == 0 ? 0 : number + 1;
    }
  }
}

// --- its steps

void Draft::add(Action::Kind kind, const std::string& name) {
  by_depth_[depths_.of(name)].push_back({kind, name});
  plan_.left.insert(name);
}

void Draft::plan_removed(std::size_t index) {
  stops_.push_back({Action::Kind::stop, change_.removed[index]});
  plan_.left.insert(change_.removed[index]);
}

void Draft::plan_app(std::size_t index) {
  const App& app = change_.apps[index];
  const auto it = core_.apps_.find(app.name);
  if (stays_in_its_deployment(app.name)) {
    return;
  }
  if (it == core_.apps_.end() || it->second.removed) {
    starts_.push_back({Action::Kind::start, app.name});
    add(Action::Kind::scale, app.name);
  } else if (!runs_the_same(app, it->second.app)) {
    add(app.instances == 0 ? Action::Kind::scale : Action::Kind::restart, app.name);
  } else if (app.instances != it->second.app.instances && !app.global) {
    add(Action::Kind::scale, app.name);
  } else if (const auto under_way = core_.plans_.find(it->second.deployment);
             under_way != core_.plans_.end()) {
    go_on_with(under_way->second, app.name);
  }
}

// What the app is to become has not changed, and it is not there yet: this plan sees to it.
void Draft::go_on_with(const Plan& under_way, const std::string& name) {
  for (const auto& step : under_way.steps) {
    for (const Action& action : step) {
      if (action.app == name && action.kind != Action::Kind::start) {
        add(action.kind, name);
      }
    }
  }
}

void Draft::plan_restarted(std::size_t index) {
  if (!stays_in_its_deployment(change_.restarted[index])) {
    add(Action::Kind::restart, change_.restarted[index]);
  }
}

void Draft::order(std::size_t index) {
  const App& app =
      index < apps() ? change_.apps[index] : core_.apps_.at(change_.restarted[index - apps()]).app;
  followed_ += plan_.left.contains(app.name) ? catalog_.awaited_by(app, plan_.left).followed : 0;
  if (by_depth_.size() > deployment_levels_max) {
    refuse("the dependencies of these apps have more than " +
           std::to_string(deployment_levels_max) + " levels: deploy fewer apps at once");
  } else if (followed_ > deployment_dependencies_max) {
    refuse("these apps have more than " + std::to_string(deployment_dependencies_max) +
           " dependencies in all: deploy fewer apps at once");
  }
}

void Draft::plan_whole(std::size_t index) {
  (void)index;
  for (auto* step : {&stops_, &starts_}) {
    if (!step->empty()) {
      plan_.steps.push_back(std::move(*step));
    }
  }
  for (auto& [depth, actions] : by_depth_) {
    plan_.steps.push_back(std::move(actions));
  }
}

}  // namespace synod::services::core
