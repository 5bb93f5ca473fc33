// What users want, one after the other: a change is looked at whole before anything of it is done.
//
// One of many apps takes many steps. Nobody sees what it is in between: whoever asks for apps waits
// (Core::is_between). A leader that falls meanwhile leaves its intent, and the next one goes on.
#include <algorithm>
#include <functional>
#include <ranges>
#include <utility>

#include "orchestration/services/core/core.h"
#include "orchestration/services/core/draft.h"

namespace synod::services::core {
namespace {

// In looks at an offer (placement.cc): to look at one app once, and to change it.
constexpr std::int64_t draft_cost = 10;
constexpr std::int64_t change_cost = 400;

// Requests of our own, which wait for all that an intent names. Those of jobs have the bit above.
constexpr std::uint64_t of_intents = std::uint64_t{1} << 62;

std::size_t size_of(const Deploy& change) {
  return change.apps.size() + change.removed.size() + change.restarted.size() +
         change.groups.size();
}

template <typename Look>
void each_name(const Deploy& change, const Look& look) {
  for (const App& app : change.apps) {
    look(app.name);
  }
  std::for_each(change.removed.begin(), change.removed.end(), look);
  std::for_each(change.restarted.begin(), change.restarted.end(), look);
  for (const auto& [name, dependencies] : change.groups) {
    look(name);
  }
}

}  // namespace

void Core::on(const Deploy& event, Effects& /*effects*/) {
  newest_ms_ = std::max(newest_ms_, event.at_ms);
  wall_ahead_ms_ = event.at_ms - event.now.millis();
  wishes_.emplace_back(event);
}
void Core::on(const Abandon& event, Effects& /*effects*/) { wishes_.emplace_back(event); }
void Core::on(const Hold& event, Effects& /*effects*/) { wishes_.emplace_back(event); }
void Core::on(const Leave& event, Effects& /*effects*/) { wishes_.emplace_back(event); }

void Core::take_wishes(Instant now, Effects& effects) {
  while (work_left_ > 0 && (taking_ || !undone_.empty() || !wishes_.empty())) {
    work_left_ -= draft_cost;
    if (taking_) {
      take_more(now, effects);
    } else if (!undone_.empty()) {
      taking_ = std::move(undone_.front());
      undone_.pop_front();
      take_again(*taking_, effects);
    } else {
      Wish wish = std::move(wishes_.front());
      wishes_.pop_front();
      if (auto* change = std::get_if<Deploy>(&wish)) {
        take(*change, now, effects);
      } else if (const auto* given_up = std::get_if<Abandon>(&wish)) {
        take(*given_up, effects);
      } else if (const auto* hold = std::get_if<Hold>(&wish)) {
        take(*hold, effects);
      } else {
        take(std::get<Leave>(wish), effects);
      }
    }
  }
}

void Core::take(Deploy& wish, Instant now, Effects& effects) {
  effects.reserve(8);  // some hold whole apps, which growing would move several times
  const bool at_once = static_cast<std::int64_t>(size_of(wish)) * change_cost <= work_max_;
  taking_.emplace(Taking{});
  taking_->draft = std::make_shared<Draft>(
      *this, std::move(wish), at_once ? Draft::Looks::at_once : Draft::Looks::in_turns);
  while (at_once && taking_) {
    take_more(now, effects);
  }
}

void Core::take_more(Instant now, Effects& effects) {
  Taking& taking = *taking_;
  if (taking.draft != nullptr) {
    const std::size_t followed = taking.draft->followed();
    if (taking.draft->look()) {
      work_left_ -= static_cast<std::int64_t>(taking.draft->followed() - followed);
    } else {
      begin(taking, effects);
    }
    return;
  }
  const Deploy& change = *taking.change;
  if (taking.next < change.apps.size() + change.removed.size() + change.restarted.size()) {
    work_left_ -= change_cost;
    change_next(taking, now, effects);
    return;
  }
  const std::uint64_t request = taking.request;
  taking_.reset();
  written(request, "", effects);  // if there was nothing to do, or all is stored by now
}

void Core::begin(Taking& taking, Effects& effects) {
  Draft& draft = *taking.draft;
  if (draft.refused()) {
    effects.push_back(*draft.refused());
    taking_.reset();
    return;
  }
  draft.keep_catalog();
  Plan plan = std::move(draft.plan());
  if (plan.left.size() > 1) {
    taking.changing = plan.left;
  }
  const std::set<std::string> locked = draft.locked();
  const std::uint64_t asked = draft.change().request;
  const bool needs_intent = size_of(draft.change()) > 1 || is_intended(draft.change());
  taking.request = needs_intent ? of_intents | ++intents_made_ : asked;
  draft.change().request = taking.request;
  taking.change = std::make_shared<const Deploy>(std::move(draft.change()));
  taking.draft.reset();
  const Deploy& change = *taking.change;
  ++unanswered_writes_[change.request];  // until all of it is done
  if (needs_intent) {
    intents_[change.request] = {taking.change, asked};
    effects.push_back(StoreIntent{next_document(), {taking.change, plan.steps}});
    answer_with(document_, change.request);
  }
  for (const std::string& id : locked) {
    give_up(id, change.request, effects);
  }
  change_groups(change, effects);
  if (!change.passing) {
    begin(std::move(plan), change.request, effects);
  }
}

// Whether an open intent names one of its apps: the next leader would do that last.
bool Core::is_intended(const Deploy& change) const {
  bool found = false;
  each_name(change, [&](const std::string& name) {
    for (const auto& [request, open] : intents_) {
      each_name(*open.change, [&](const std::string& other) { found = found || other == name; });
    }
  });
  return found;
}

// One app: what is taken down first, then what is new or another, then what begins anew.
void Core::change_next(Taking& taking, Instant now, Effects& effects) {
  const Deploy& change = *taking.change;
  std::size_t at = taking.next++;
  if (at < change.removed.size()) {
    const std::string& name = change.removed[at];
    if (apps_.contains(name)) {
      remove(name, change, effects);
    } else {
      there(name, change.id, effects);  // it has ended meanwhile
    }
    return;
  }
  at -= change.removed.size();
  if (at < change.apps.size()) {
    put(change.apps[at], change, now, effects);
    return;
  }
  restart(change.restarted[at - change.apps.size()], change, now, effects);
}

// --- answers

// One of those that the request waits for is done.
void Core::written(std::uint64_t request, const std::string& why_not, Effects& effects) {
  const auto open = unanswered_writes_.find(request);
  if (open == unanswered_writes_.end() || (--open->second != 0 && why_not.empty())) {
    return;
  }
  unanswered_writes_.erase(open);
  const auto intent = intents_.extract(request);
  if (intent.empty()) {
    effects.push_back(Reply{request, why_not});
    return;
  }
  effects.push_back(EraseIntent{next_document(), intent.mapped().change->id});
  if (intent.mapped().request != 0) {
    effects.push_back(Reply{intent.mapped().request, why_not});
  }
}

// --- the leader before

// What no record shows yet of a change that it had begun is done now, in the same order.
void Core::take_up_intents(const std::vector<Intent>& intents) {
  std::map<std::string, std::size_t> decided;  // by name, the last that says what it is to be
  std::map<std::string, std::size_t> named;    // the last of all
  for (std::size_t i = 0; i < intents.size(); ++i) {
    const Deploy& change = *intents[i].change;
    each_name(change, [&](const std::string& name) { named[name] = i; });
    for (const App& app : change.apps) {
      decided[app.name] = i;
    }
    for (const std::string& name : change.removed) {
      decided[name] = i;
    }
  }
  for (std::size_t i = 0; i < intents.size(); ++i) {
    const auto is_undone = [&](const std::string& name) {
      const auto last = decided.find(name);
      // An earlier release, which knows no intents, may have led since.
      const std::vector<std::int64_t> past = past_->times(name);
      const bool is_outlived =
          named.at(name) == i && !past.empty() && past.back() > intents[i].change->at_ms;
      return (last == decided.end() || last->second <= i) && !is_outlived;
    };
    take_up_intent(intents[i], is_undone);
  }
}

void Core::take_up_intent(const Intent& intent,
                          const std::function<bool(const std::string&)>& is_undone) {
  auto rest = std::make_shared<Deploy>(*intent.change);
  const auto is_changed = [&](const std::string& name) {
    const auto entry = apps_.find(name);
    return entry != apps_.end() && !entry->second.removed &&
           entry->second.app.changed_ms >= rest->at_ms;
  };
  std::erase_if(rest->apps,
                [&](const App& app) { return is_changed(app.name) || !is_undone(app.name); });
  std::erase_if(rest->restarted, [&](const std::string& name) {
    return !apps_.contains(name) || is_changed(name) || !is_undone(name);
  });
  std::erase_if(rest->removed, [&](const std::string& name) {
    return !apps_.contains(name) || apps_.at(name).removed || !is_undone(name);
  });
  std::erase_if(rest->groups, [&](const auto& one) {
    const auto past = past_groups_.find(one.first);
    return past != past_groups_.end() && past->second.back().at_ms >= rest->at_ms;
  });
  newest_ms_ = std::max(newest_ms_, rest->at_ms);
  rest->request = of_intents | ++intents_made_;
  Taking taking;
  if (const auto plan = plans_.find(rest->id); plan != plans_.end()) {
    for (const Action& action : std::views::join(plan->second.steps)) {
      taking.changing.insert(action.app);
    }
    each_name(*rest, [&](const std::string& name) {
      if (!taking.changing.contains(name)) {
        return;  // it may stay in another deployment
      }
      plan->second.left.insert(name);
      if (const auto entry = apps_.find(name); entry != apps_.end()) {
        entry->second.deployment.clear();  // until it is changed
      }
    });
  }
  taking.request = rest->request;
  taking.change = std::move(rest);
  undone_.push_back(std::move(taking));
}

void Core::take_again(const Taking& taking, Effects& effects) {
  const Deploy& change = *taking.change;
  ++unanswered_writes_[change.request];
  intents_[change.request] = {taking.change, 0};
  for (const std::string& name : change.removed) {
    catalog_.exchange(name, {});
  }
  for (const auto& [name, dependencies] : change.groups) {
    if (!catalog_.is_app(name)) {
      catalog_.exchange(name, {false, dependencies.value_or(Catalog::Names())});
    }
  }
  for (const App& app : change.apps) {
    catalog_.exchange(app.name, {true, app.dependencies});
  }
  change_groups(change, effects);
}

}  // namespace synod::services::core
