// Which instance goes to which offer, with which ports.
//
// All that waits is held against all that is offered at once, one priority after the other. Apps
// of one priority take turns, an instance a turn, so that none starves another, and one that fits
// nowhere leaves the line. This may take many steps. What is placed is the same as in one; who
// comes meanwhile has the next round.
#include <algorithm>
#include <ranges>

#include "orchestration/resources/features.h"
#include "orchestration/services/core/containers/restarts.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/storage/bindings.h"

namespace synod::services::core {

namespace {

// A container has no files on another agent until it has run there.
void set_agent(const App& app, const std::string& agent_id, Instance* instance) {
  if (std::exchange(instance->agent_id, agent_id) != agent_id &&
      returns_to_its_files(app, *instance)) {
    instance->home_is_new = true;
  }
}

// Of one app in one round: its next record names them all.
constexpr std::uint32_t begun_max = 2000;

// What things cost, in looks at an offer.
constexpr std::int64_t turn_cost = 20;
constexpr std::int64_t assign_cost = 100;
constexpr std::int64_t decline_cost = 200;
constexpr std::int64_t launch_cost = 800;

// The first instance from `index` on that waited already when the round began; 0: there is none.
std::uint32_t next_waiting(const Core::Entry& entry, std::uint32_t index, const Round& round) {
  for (auto it = entry.waiting.lower_bound(index); it != entry.waiting.end(); ++it) {
    if (entry.instances.at(*it).queued <= round.waits_max) {
      return *it;
    }
  }
  return 0;
}

// Counts where its instances of the version that is looked at are by now.
void prepare_turn(const Core& core, const Core::Entry& entry, InLine* in_line) {
  const App& app = Core::definition(entry, in_line->looked_at);
  if (in_line->revision != entry.revision || in_line->version != app.version) {
    in_line->revision = entry.revision;
    in_line->version = app.version;
    in_line->peers = peers_of(entry, app, core.machines());
  }
  in_line->required = required_agent(core, entry, entry.instances.at(in_line->looked_at));
}

// An agent that was given up offers room again, and may still run what writes to the volumes there:
// nothing begins beside it before the master has said what became of it.
void ask_at_home(const Core::Entry& entry, const Strays& strays, const Round& round,
                 Reconcile* asked) {
  for (const auto& [task, agent] : strays.of(entry.app.name)) {
    if (round.nodes.find(agent)) {
      asked->tasks.emplace_back(task, agent);
    }
  }
  for (const std::uint32_t index : entry.waiting) {
    const Instance& instance = entry.instances.at(index);
    if (!instance.lost_task.empty() && round.nodes.find(instance.home)) {
      asked->tasks.emplace_back(instance.lost_task, instance.home);
    }
  }
}

placement::Request request_in(const Core& core, const InLine& in_line, const Core::Entry& entry,
                              const Strays& strays, Instant now) {
  placement::Request request =
      request_for(core, entry, entry.instances.at(in_line.looked_at), in_line.required.agent_id);
  for (const auto& [task, agent] : strays.of(in_line.app)) {
    request.shares_volumes_on.insert(agent);
  }
  request.shares_volumes_on.merge(locked_nodes(core, Core::definition(entry, in_line.looked_at)));
  // If no agent has a feature, the launch fails with the agent's reason instead of waiting.
  if (resources::is_missing_feature(request.resources.back().name)) {
    std::erase_if(request.resources, [&](const resources::Quantity& one) {
      return resources::is_missing_feature(one.name) && !core.machines().has_other(one.name, now);
    });
  }
  return request;
}

// What others' offers can show does not hold for an instance with capacity of its own.
std::optional<Need> plain_need(const App& app, const Instance& instance) {
  return instance.nomination || !app.claims.empty() ? std::nullopt : Need::of(app);
}

}  // namespace

void Core::on(const Offers& event, Effects& /*effects*/) {
  for (const Offer& offer : event.offers) {
    machines_.offered(offer);
    describe_node(offer, volumes_);
    follow_nodes(offer, event.now);
  }
  offers_.add(event, queue_.last_number());
}

// What nobody is to come back to is given back; then the offer is used up.
bool Core::release(const Offer& offer, Effects& effects) {
  Accept accept{offer.id, offer.agent_id, {}};
  add_unneeded(offer, &accept);
  for (const Place& place : std::set<Place>(releasing_)) {
    Entry& entry = apps_.at(place.first);
    const Instance& instance = entry.instances.at(place.second);
    const Kept own = kept_for(offer, entry.app, instance);
    // On another agent they are those of an earlier app of this name.
    if (!own.resources.empty() && instance.home == offer.agent_id) {
      accept.released.push_back(own);
      erase(entry, place.second);
      unsettled_.insert({place.first, 0});
    }
  }
  if (accept.released.empty() && accept.set_aside.empty()) {
    return false;
  }
  effects.push_back(std::move(accept));
  return true;
}

void Core::on(const GoOn& event, Effects& effects) {
  (void)event;
  (void)effects;  // step() goes on
}

// What was begun is carried on, as far as one step may.
void Core::carry_on(Instant now, Effects& effects) {
  launch_ready(now, effects);
  while (offers_.round() != nullptr && work_left_ > 0) {
    Round* round = offers_.round();
    if (!round->is_open) {
      open(round, effects);
    }
    if (take_turns(round, now, effects) && work_left_ > 0) {
      end_next_offer(round, effects);
    }
  }
  launch_ready(now, effects);
}

void Core::open(Round* round, Effects& effects) {
  round->is_open = true;
  round->is_wanted = round->folder.empty() ? !queue_.empty() || !releasing_.empty()
                                           : guarantees_wanted().contains(round->folder);
  std::vector<Room>& rooms = round->rooms;
  for (Room& room : rooms) {
    room.is_gone = room.is_gone || release(*room.offer, effects);
  }
  if (!round->is_wanted) {
    return;
  }
  // Also of apps that seem to run: after a reboot, offers may come before the news of their ends.
  for (const std::string& name : port_claimers_) {
    if (const Entry& entry = apps_.at(name); !entry.removed) {
      claim_ports(entry.app, &round->claims);
    }
  }
  round->add_nodes(occupancy_, machines_, holds_of(*this));
}

// True once nobody is left in the line.
bool Core::take_turns(Round* round, Instant now, Effects& effects) {
  Reconcile asked;
  bool is_over = !round->is_wanted;
  while (!is_over && work_left_ > 0) {
    if (round->admit_next(queue_)) {
      join(round, now, &asked);
    } else if (!round->line.empty()) {
      InLine in_line = std::move(round->line.front());
      round->line.pop_front();
      take_turn(round, std::move(in_line), now);
    } else {
      is_over = true;
    }
  }
  if (!asked.tasks.empty()) {
    effects.push_back(std::move(asked));
  }
  return is_over;
}

void Core::join(Round* round, Instant now, Reconcile* asked) {
  Entry& entry = apps_.at(round->joined.app);
  work_left_ -= turn_cost;
  InLine in_line;
  in_line.app = round->joined.app;
  in_line.looked_at = next_waiting(entry, 0, *round);
  if (in_line.looked_at == 0 || !takes_offers_of(entry, round->folder) || is_held_back(entry) ||
      !waits_for_quota(entry).empty() ||
      awaits_dependency(*this, entry.app, entry.instances.at(in_line.looked_at), now)) {
    return;
  }
  in_line.takes_any =
      !machines_.has_other(in_line.app, now) ||
      std::any_of(entry.waiting.begin(), entry.waiting.end(), [&](std::uint32_t index) {
        return now - entry.instances.at(index).since >= elsewhere_patience;
      });
  entry.in_line = true;
  if (is_bound_to_home(entry.app)) {
    ask_at_home(entry, strays_, *round, asked);
  }
  take_turn(round, std::move(in_line), now);
}

// `role`: of the offers; "": the scheduler's own.
bool Core::takes_offers_of(const Entry& entry, const std::string& role) const {
  const auto takes = [&](const App& app) {
    return (!role.empty() && role == reserved_role(app)) ||
           (uses_unreserved(app) && (role.empty() || role == guarantee_for(entry)));
  };
  return takes(entry.app) || (entry.former && takes(*entry.former));
}

// One instance gets the best place there is for it, or the app leaves the line.
void Core::take_turn(Round* round, InLine in_line, Instant now) {
  work_left_ -= turn_cost;
  const auto found = apps_.find(in_line.app);
  if (found == apps_.end()) {
    return;
  }
  Entry& entry = found->second;
  in_line.looked_at = next_waiting(entry, in_line.looked_at, *round);  // others may have ended it
  if (in_line.looked_at != 0) {
    const App& app = definition(entry, in_line.looked_at);
    prepare_turn(*this, entry, &in_line);
    Instance& instance = entry.instances.at(in_line.looked_at);
    const placement::Request request = request_in(*this, in_line, entry, strays_, now);
    const placement::Query query{request, in_line.peers, occupancy_, matches_};
    const bool returns = returns_to_its_files(app, instance) && now < instance.until &&
                         (!instance.nomination || instance.nomination->victims.empty());
    // Agents on which the app has just failed are the last choice.
    const auto avoids = [&](const placement::Node& node) {
      return returns ? node.id != instance.agent_id : machines_.avoids(in_line.app, node.id, now);
    };
    const auto [best, examined, skipped] =
        round->select(query, plain_need(app, instance),
                      {avoids, returns || (!in_line.takes_any && instance.home.empty())});
    work_left_ -= examined;
    if (best) {
      Room& room = round->rooms[*best];
      assign(entry, instance, room, round->nodes.take(*best, query, round->claims), now,
             round->at_ms);
      machines_.set_next_port(instance.agent_id, round->nodes.nodes()[*best].next_port);
      if (room.tasks.size() >= OfferCycle::launches_max) {
        round->nodes.close(*best);
      }
      in_line.peers.add(app.constraints, room.whole);
    }
    // Where one fits nowhere the others do not either, but for those that have their volumes
    // elsewhere, or capacity held for them.
    bool goes_on =
        best || returns || may_have_home(app) || app.global || has_nominee(*this, app.name);
    if (best && ++in_line.begun == begun_max) {
      goes_on = false;
      offers_.want_again();  // the others have the next round
    }
    in_line.looked_at = goes_on ? next_waiting(entry, in_line.looked_at + 1, *round) : 0;
  }
  if (in_line.looked_at != 0) {
    round->line.push_back(std::move(in_line));
    return;
  }
  entry.in_line = false;
  if (entry.former) {
    unsettled_.insert({in_line.app, 0});  // what waits in vain may need what another one holds
  }
  in_line.looked_at = next_waiting(entry, 0, *round);
  if (in_line.looked_at != 0) {
    prepare_turn(*this, entry, &in_line);
    const Instance& next = entry.instances.at(in_line.looked_at);
    work_left_ -= round->note_misfits(
        {request_in(*this, in_line, entry, strays_, now), in_line.peers, occupancy_, matches_},
        plain_need(definition(entry, next.index), next), &entry.tried);
    entry.tried.required_agent = in_line.required.name;
  }
}

// An offer with tasks waits for their records. One record names all new tasks of an app.
void Core::end_next_offer(Round* round, Effects& effects) {
  work_left_ -= decline_cost;
  const auto awaits = [&](const std::string& app, const std::string& offer) {
    const auto [serial, is_first] = round->stored.try_emplace(app);
    if (is_first) {
      serial->second = store(apps_.at(app));
    }
    const auto write = writes_.find(serial->second);
    if (write != writes_.end()) {
      write->second.offers.push_back(offer);
    }
    return write != writes_.end();
  };
  offers_.end_next_offer(awaits, effects);
}

void Core::launch_ready(Instant now, Effects& effects) {
  for (std::optional<Pending> ready; work_left_ > 0 && (ready = offers_.take_ready());) {
    work_left_ -= launch_cost * static_cast<std::int64_t>(ready->tasks.size());
    launch(*ready, now, effects);
  }
}

void Core::assign(Entry& entry, Instance& instance, Room& room,
                  const placement::Allocation& allocation, Instant now, std::int64_t at_ms) {
  work_left_ -= assign_cost;
  const App& app = definition(entry, instance.index);
  instance.task_id = as_word(app.name) + "." + std::to_string(place_of(instance.index)) + "." +
                     token_ + "-" + std::to_string(++launches_);
  set_agent(app, room.offer->agent_id, &instance);
  instance.agent_name = room.offer->agent_name;
  instance.host = room.offer->host;
  instance.preempted_by.clear();
  if (instance.nomination && instance.nomination->agent_id != instance.agent_id) {
    drop_nomination(entry, instance);
  }
  const Kept own = kept_for(*room.offer, app, instance);
  instance.ports = allocation.ports;
  instance.allotment = allotment_of(allocation);
  if (!own.resources.empty()) {
    room.kept[instance.task_id] = own;
  }
  claim_volumes(app, *room.offer, instance, volumes_);
  instance.version = app.version;
  instance.staged_ms = at_ms;
  instance.started_ms = 0;
  instance.stop_time = self_stop_time(app);
  instance.primary.reset();
  instance.traits.clear();
  for (const Constraint& constraint : app.constraints) {
    const auto value = room.offer->traits.find(constraint.field);
    if (value != room.offer->traits.end()) {
      instance.traits.insert(*value);
    }
  }
  entry.tried.used_ms = at_ms;
  take_task(entry, instance);
  set_phase(entry, instance, Phase::storing, now);
  room.tasks.push_back(instance.task_id);
  room.apps.insert(entry.app.name);
}

// The records name the tasks: now they may run, those that are still wanted as they were.
void Core::launch(const Pending& pending, Instant now, Effects& effects) {
  Accept accept{pending.offer_id, pending.agent_id, {}};
  for (const std::string& task : pending.tasks) {
    const auto [entry, instance] = find_task(task);
    const App& app = definition(*entry, instance->index);
    const std::uint32_t place = place_of(instance->index);
    if (!entry->places.contains(place) || instance->version != app.version) {
      withdraw(*entry, *instance, now);
      continue;
    }
    set_phase(*entry, *instance, Phase::launching, now);
    if (app.keeps == Keeps::volumes && instance->home.empty()) {
      instance->home = instance->agent_id;
      instance->home_name = instance->agent_name;
      instance->home_is_new = true;
      mark(*entry, instance->index);
    }
    std::string where = instance->agent_name;
    for (const std::uint32_t port : instance->ports) {
      where += ":" + std::to_string(port);
    }
    effects.push_back(
        Note{app.name, place, "launched", "launched " + where, task, instance->agent_id});
    auto group = std::find_if(accept.apps.begin(), accept.apps.end(), [&](const AppLaunch& a) {
      return a.app.name == app.name && a.app.version == app.version;
    });
    if (group == accept.apps.end()) {
      group = accept.apps.insert(group, AppLaunch{app, {}});
      group->app.mem_max_milli = quotas_.memory_limit_of(app);
    }
    const auto own = pending.kept.find(task);
    group->tasks.push_back(TaskLaunch{
        task, app.name + "." + std::to_string(place), place, instance->ports,
        own == pending.kept.end() ? Kept() : own->second, instance->generation,
        instance->allotment.unoffered, instance->allotment.reserved, instance->allotment.disks,
        ++fencing_token_, existing_data(*this, *entry, *instance)});
    instance->allotment = {};
  }
  if (accept.apps.empty()) {
    effects.push_back(Decline{pending.offer_id, Duration()});
  } else {
    effects.push_back(std::move(accept));
  }
}

void Core::on(const Rescind& event, Effects& effects) {
  (void)effects;
  withdraw(offers_.rescind(event.offer_id), event.now);
}

// All offers are void.
void Core::withdraw_all(Instant now) {
  for (const InLine& in_line :
       offers_.rounds() | std::views::transform(&Round::line) | std::views::join) {
    if (const auto app = apps_.find(in_line.app); app != apps_.end()) {
      app->second.in_line = false;
    }
  }
  withdraw(offers_.drop_all(), now);
}

void Core::withdraw(const std::vector<std::string>& tasks, Instant now) {
  for (const std::string& task : tasks) {
    const auto [entry, instance] = find_task(task);
    withdraw(*entry, *instance, now);
  }
}

// It never was launched.
void Core::withdraw(Entry& entry, Instance& instance, Instant now) {
  drop_task(entry, instance);
  withdraw_volumes(entry, instance, volumes_);
  instance.agent_id.clear();
  instance.agent_name.clear();
  instance.ports.clear();
  set_phase(entry, instance, Phase::waiting, now);
}

void Core::want_offers(Effects& effects) {
  if (subscribed_) {
    offers_.update_demand(
        !queue_.empty() || !releasing_.empty() || !wiping_.empty() || !globals_.empty(),
        [this] { return guarantees_wanted(); }, effects);
  }
}

// The victims are stopped only once the record names them and the agent (I10).
void Core::on(const Preempt& event, Effects& /*effects*/) {
  const auto app = apps_.find(event.app);
  if (app == apps_.end() || !app->second.waiting.contains(event.index) ||
      (event.nomination && !can_preempt_all(*this, app->second, *event.nomination))) {
    return;
  }
  Entry& entry = app->second;
  Instance& instance = entry.instances.at(event.index);
  drop_nomination(entry, instance);
  instance.nomination = event.nomination;
  if (instance.nomination) {
    nominees_.insert({event.app, event.index});
  }
  mark(entry, event.index);
  writes_[store(entry)].nominees.push_back(event.index);
  unsettled_.insert({event.app, event.index});
}

// settle() stops them.
void Core::mark_victims(const Place& nominee) {
  if (!nominees_.contains(nominee)) {
    return;
  }
  const Entry& preemptor = apps_.at(nominee.first);
  for (const std::string& task : preemptor.instances.at(nominee.second).nomination->victims) {
    const auto [entry, victim] = find_task(task);
    if (victim != nullptr && is_preemptible(*this, *entry, *victim) &&
        entry->app.priority < preemptor.app.priority) {
      victim->preempted_by = shown_name(preemptor.app);
      mark(*entry, victim->index);
      store(*entry);
      unsettled_.insert({entry->app.name, victim->index});
    }
  }
}

void Core::drop_nomination(Entry& entry, Instance& instance) {
  if (std::exchange(instance.nomination, std::nullopt)) {
    nominees_.erase({entry.app.name, instance.index});
    mark(entry, instance.index);
    offers_.want_again();  // others may use what was held
  }
}

}  // namespace synod::services::core
