// Which instance goes to which offer, with which ports.
//
// All that waits is held against all that is offered at once: the apps take turns, an instance a
// turn, so that none starves another, and one that fits nowhere leaves the line. This may take many
// steps. What is placed is the same as in one; who comes meanwhile has the next round.
#include <algorithm>

#include "orchestration/services/core/constraints.h"
#include "orchestration/services/core/core.h"
#include "orchestration/services/core/names.h"

namespace synod::services::core {

namespace {

// How long an offer that fits nobody stays away.
constexpr Duration refuse_unfit = Duration::seconds(5);
// While nothing is wanted the framework is suppressed as well; this covers the offers under way.
constexpr Duration refuse_unwanted = Duration::seconds(60);
// Of one offer, which is one call. More are launched from the next.
constexpr std::size_t launches_max = 100;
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

void count(const App& app, const std::map<std::string, std::string>& traits, InLine* in_line) {
  for (std::size_t i = 0; i < app.constraints.size(); ++i) {
    const auto value = traits.find(app.constraints[i].field);
    if (value != traits.end()) {
      ++in_line->spreads[i][value->second];
    }
  }
}

// Where its instances of the version that is looked at are by now.
void count_all(const Core::Entry& entry, const App& app, InLine* in_line) {
  if (in_line->revision == entry.revision && in_line->version == app.version) {
    return;
  }
  in_line->revision = entry.revision;
  in_line->version = app.version;
  in_line->spreads.assign(app.constraints.size(), {});
  for (const auto& [index, instance] : entry.instances) {
    if (app.constraints.empty()) {
      return;
    }
    if (!instance.task_id.empty() && instance.version == app.version) {
      count(app, instance.traits, in_line);
    }
  }
}

// It stays without a task while it waits for its dependencies.
bool is_held_back(const Core::Entry& entry) {
  return !entry.after.empty() && (entry.app.completes || (entry.app.global && !entry.former));
}

// Named volumes belong to an agent: two instances there would share them.
bool has_others_volumes(const Core::Entry& entry, const Instance& instance, const Offer& offer) {
  const bool has_named = entry.app.keeps == Keeps::volumes && entry.app.volumes.empty();
  return entry.app.stable_identity && has_named && instance.home.empty() &&
         (entry.tasks_on.contains(offer.agent_id) ||
          std::ranges::any_of(entry.instances,
                              [&](const auto& one) { return one.second.home == offer.agent_id; }));
}

// What came since the last round began is one with it: so the load is spread over more machines.
Round& next_round(const std::string& folder, std::deque<Round>* rounds) {
  for (auto it = rounds->rbegin(); it != rounds->rend() && !it->is_open; ++it) {
    if (it->folder == folder) {
      return *it;
    }
  }
  rounds->emplace_back().folder = folder;
  return rounds->back();
}

}  // namespace

void Core::on(const Offers& event, Effects& effects) {
  (void)effects;
  offered_ = true;
  refused_ = true;
  for (const Offer& offer : event.offers) {
    machines_.offered(offer);
    follow_nodes(offer, event.now);
    Round& round = next_round(offer.folder, &rounds_);
    round.at_ms = event.at_ms;
    round.waits_max = queued_;
    round.rooms.push_back(Room{std::make_shared<Offer>(offer), Space(offer), Space(offer)});
  }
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
  while (!rounds_.empty() && work_left_ > 0) {
    Round& round = rounds_.front();
    if (!round.is_open) {
      open(&round, effects);
    }
    if (take_turns(&round, now, effects) && end_offers(&round, effects)) {
      rounds_.pop_front();
    }
  }
  launch_ready(now, effects);
}

void Core::open(Round* round, Effects& effects) {
  round->is_open = true;
  round->is_wanted = round->folder.empty() ? !hungry_.empty() || !releasing_.empty()
                                           : guarantees_wanted().contains(round->folder);
  std::vector<Room>& rooms = round->rooms;
  for (Room& room : rooms) {
    room.is_gone = room.is_gone || release(*room.offer, effects);
  }
  if (!round->is_wanted) {
    return;
  }
  std::sort(rooms.begin(), rooms.end(), [](const Room& a, const Room& b) {
    return std::tie(a.offer->agent_name, a.offer->id) < std::tie(b.offer->agent_name, b.offer->id);
  });
  // Also of apps that seem to run: after a reboot, offers may come before the news of their ends.
  const auto claims = std::make_shared<PortClaims>();
  for (const std::string& name : port_claimers_) {
    if (const Entry& entry = apps_.at(name); !entry.removed) {
      claims->add(entry.app);
    }
  }
  for (std::size_t i = 0; i < rooms.size(); ++i) {
    rooms[i].left.set_claims(claims);
    const std::string& id = rooms[i].offer->agent_id;
    const auto agent = agents_.find(id);
    rooms[i].load = agent == agents_.end() ? 0 : agent->second.size();
    rooms[i].next_port = machines_.next_port(id);
    if (rooms[i].next_port == 0 && agent != agents_.end()) {
      // The leader before may just have taken ports back: who goes on behind those in use lets them
      // rest, too.
      for (const std::string& task : agent->second) {
        const Instance* instance = look_up(task).second;
        for (const std::uint32_t port :
             instance == nullptr ? std::vector<std::uint32_t>() : instance->ports) {
          rooms[i].next_port = std::max(rooms[i].next_port, port + 1);
        }
      }
    }
    round->by_agent.emplace(id, i);
    if (!rooms[i].is_gone) {
      round->order.insert(round->rank(i));
    }
  }
}

// True once nobody is left in the line.
bool Core::take_turns(Round* round, Instant now, Effects& effects) {
  Reconcile asked;
  bool is_over = !round->is_wanted;
  while (!is_over && work_left_ > 0) {
    if (!round->all_joined) {
      const auto next = hungry_.upper_bound(round->joined);
      round->all_joined = next == hungry_.end();
      if (!round->all_joined) {
        round->joined = *next;
        join(round, now, &asked);
      }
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
  Entry& entry = apps_.at(round->joined);
  work_left_ -= turn_cost;
  InLine in_line;
  in_line.app = round->joined;
  in_line.looked_at = next_waiting(entry, 0, *round);
  if (in_line.looked_at == 0 || !takes_offers_of(entry, round->folder) || is_held_back(entry) ||
      !waits_for_quota(entry).empty()) {
    return;
  }
  in_line.takes_any =
      !machines_.has_other(in_line.app, now) ||
      std::any_of(entry.waiting.begin(), entry.waiting.end(), [&](std::uint32_t index) {
        return now - entry.instances.at(index).since >= elsewhere_patience;
      });
  entry.in_line = true;
  if (is_bound_to_home(entry.app)) {
    ask_at_home(entry, *round, asked);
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

// Of colocated apps the agent that has volumes of theirs; else one on which they run and may stay.
Node Core::required_agent(const Entry& entry, const Instance& instance) const {
  if (entry.app.global) {
    const auto node = entry.nodes.find(instance.index);
    return node == entry.nodes.end() ? Node{"-", "-"} : node->second;  // it is about to be erased
  }
  Node found;
  if (!definition(entry, instance.index).colocated || !instance.home.empty()) {
    return found;
  }
  const std::string group = group_of(entry.app.name);
  for (auto it = begin_below(apps_, group), last = end_below(apps_, group); it != last; ++it) {
    const Entry& other = it->second;
    if (!other.app.colocated || other.removed || group_of(it->first) != group) {
      continue;
    }
    for (const auto& [index, one] : other.instances) {
      if (!one.home.empty() && other.app.keeps == Keeps::volumes) {
        return {one.home, one.home_name};
      }
      // An old version whose constraints were others says nothing about the group's new agent.
      const App& runs = ran(other, one);
      const bool stays =
          !one.must_move && runs.colocated && runs.constraints == other.app.constraints;
      if (found.agent_id.empty() && !one.task_id.empty() && stays) {
        found = {one.agent_id, one.agent_name};
      }
    }
  }
  return found;
}

// Offers do not say who holds a port that is none of their resources, so our own tasks are asked.
bool Core::has_published_ports_free(const App& app, const Offer& offer) const {
  static const std::map<std::string, std::vector<Port>> nobody;
  const auto host = published_.find(offer.host);
  const auto& holders = host == published_.end() ? nobody : host->second;
  const auto agent = agents_.find(offer.agent_id);
  for (Port wanted : app.ports) {
    if (!holds_published(wanted, app)) {
      continue;
    }
    wanted.outside = demanded_port(app, wanted);
    const auto holds_it = [&](const auto& holder) {
      return std::ranges::any_of(holder.second,
                                 [&](const Port& port) { return collide(port, wanted); });
    };
    const auto was_offered_it = [&](const std::string& task) {
      return !holders.contains(task) &&
             std::ranges::count(look_up(task).second->ports, wanted.outside) != 0;
    };
    if (std::ranges::any_of(holders, holds_it) ||
        (agent != agents_.end() && std::ranges::any_of(agent->second, was_offered_it))) {
      return false;
    }
  }
  return true;
}

// An agent that was given up offers room again, and may still run what writes to the volumes there:
// nothing begins beside it before the master has said what became of it.
void Core::ask_at_home(const Entry& entry, const Round& round, Reconcile* asked) {
  for (const std::uint32_t index : entry.waiting) {
    const Instance& instance = entry.instances.at(index);
    if (!instance.lost_task.empty() && round.by_agent.contains(instance.home)) {
      asked->tasks.emplace_back(instance.lost_task, instance.home);
    }
  }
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
    count_all(entry, app, &in_line);
    in_line.required = required_agent(entry, entry.instances.at(in_line.looked_at));
    const std::size_t best = best_room(entry, in_line, round, now);
    if (best != round->rooms.size()) {
      Instance& instance = entry.instances.at(in_line.looked_at);
      round->order.erase(round->rank(best));
      assign(entry, instance, round->rooms[best], now, round->at_ms);
      if (round->rooms[best].tasks.size() < launches_max) {
        round->order.insert(round->rank(best));
      }
      count(app, instance.traits, &in_line);
    }
    // Where one fits nowhere the others do not either, but for those that have their volumes
    // elsewhere.
    bool goes_on = best != round->rooms.size() || is_bound_to_home(app) || app.global;
    if (best != round->rooms.size() && ++in_line.begun == begun_max) {
      goes_on = false;
      hopeful_ = true;  // the others have the next round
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
    count_all(entry, definition(entry, in_line.looked_at), &in_line);
    in_line.required = required_agent(entry, entry.instances.at(in_line.looked_at));
    note_misfits(entry, in_line, round);
  }
}

std::optional<Misfit> Core::misfit(const Entry& entry, const InLine& in_line, const Offer& offer,
                                   const Space& space) const {
  const Instance& instance = entry.instances.at(in_line.looked_at);
  const App& app = definition(entry, in_line.looked_at);
  const bool is_home = instance.home.empty() || instance.home == offer.agent_id;
  const bool is_required =
      in_line.required.agent_id.empty() || in_line.required.agent_id == offer.agent_id;
  // Without a home a lost task is one that its agent has reported as ended.
  const bool may_run =
      !instance.lost_task.empty() && (app.keeps == Keeps::volumes || !instance.home.empty());
  if (!is_required || (is_bound_to_home(app) && (!is_home || may_run)) ||
      has_others_volumes(entry, instance, offer)) {
    return Misfit::constraint;
  }
  const Kept own = kept_for(offer, app, instance);
  // Where it has run there are its volumes, or nothing begins.
  const bool has_run = !instance.home.empty() && !instance.home_is_new;
  if (!app.volumes.empty() && (!offer.may_reserve || (has_run && own.resources.empty()))) {
    return Misfit::constraint;
  }
  for (std::size_t i = 0; i < app.constraints.size(); ++i) {
    const auto value = offer.traits.find(app.constraints[i].field);
    if (!suits(app.constraints[i], value == offer.traits.end() ? nullptr : &value->second,
               in_line.spreads[i], matches_)) {
      return Misfit::constraint;
    }
  }
  const auto missing = space.misses(app, own, matches_);
  return missing || !demands_ports(app) || has_published_ports_free(app, offer)
             ? missing
             : std::optional(Misfit::ports);
}

// An agent on which it has not just failed; of these the one with the fewest tasks of the app, then
// of all apps, then the roomiest. rooms.size() if it fits nowhere.
std::size_t Core::best_room(const Entry& entry, const InLine& in_line, Round* round, Instant now) {
  const std::vector<Room>& rooms = round->rooms;
  const auto need = Need::of(definition(entry, in_line.looked_at));
  if (need && std::any_of(round->hopeless.begin(), round->hopeless.end(),
                          [&](const Need& other) { return need->is_at_least(other); })) {
    return rooms.size();
  }
  if (!in_line.required.agent_id.empty()) {
    const auto [first, last] = round->by_agent.equal_range(in_line.required.agent_id);
    const auto fits = std::find_if(first, last, [&](const auto& one) {
      return round->order.contains(round->rank(one.second)) &&
             !misfit(entry, in_line, *rooms[one.second].offer, rooms[one.second].left);
    });
    return fits == last ? rooms.size() : fits->second;
  }
  const bool stays = !entry.instances.at(in_line.looked_at).home.empty();
  std::size_t found = rooms.size();
  std::pair<bool, std::uint32_t> found_rank;
  bool waits_for_better = false;
  for (const auto& [load, cpus, i] : round->order) {
    --work_left_;
    const Offer& offer = *rooms[i].offer;
    if (misfit(entry, in_line, offer, rooms[i].left)) {
      continue;
    }
    const bool avoided = machines_.avoids(in_line.app, offer.agent_id, now);
    if (avoided && !in_line.takes_any && !stays) {
      waits_for_better = true;
      continue;
    }
    const auto there = entry.tasks_on.find(offer.agent_id);
    const std::pair rank(avoided, there == entry.tasks_on.end() ? 0 : there->second);
    if (found == rooms.size() || rank < found_rank) {
      found = i;
      found_rank = rank;
    }
    if (found_rank == std::pair<bool, std::uint32_t>()) {
      break;  // what follows is no better
    }
  }
  constexpr std::size_t hopeless_max = 8;
  if (found == rooms.size() && need && !waits_for_better && round->hopeless.size() < hopeless_max) {
    round->hopeless.push_back(*need);
  }
  return found;
}

// Why its next instance is not started on what was offered, for whoever asks.
void Core::note_misfits(Entry& entry, const InLine& in_line, Round* round) {
  constexpr std::size_t agents_kept_max = 50;
  Tried& tried = entry.tried;
  const auto need = Need::of(definition(entry, in_line.looked_at));
  if (!need || !round->told || round->told->need != *need || round->told->before != tried.agents) {
    Told told{need.value_or(Need()), tried.agents, {}};
    Tried::Agents agents = tried.last();
    const std::string& required = in_line.required.agent_id;
    std::erase_if(agents,
                  [&](const auto& one) { return !required.empty() && one.first != required; });
    for (const Room& room : round->rooms) {
      if (!required.empty() && room.offer->agent_id != required) {
        continue;
      }
      const auto why = misfit(entry, in_line, *room.offer, room.whole);
      --work_left_;
      ++told.tried.processed;
      if (!why) {
        agents.erase(room.offer->agent_id);
        continue;
      }
      ++told.tried.unused;
      ++told.tried.why[static_cast<std::size_t>(*why)];
      if (agents.size() < agents_kept_max || agents.contains(room.offer->agent_id)) {
        agents[room.offer->agent_id] = {room.offer, *why, round->at_ms};
      }
    }
    told.tried.agents = std::make_shared<Tried::Agents>(std::move(agents));
    round->told = std::move(told);
  }
  const Tried& told = round->told->tried;
  tried.processed += told.processed;
  tried.unused += told.unused;
  tried.unused_ms = told.unused != 0 ? round->at_ms : tried.unused_ms;
  for (std::size_t i = 0; i < misfits; ++i) {
    tried.why[i] += told.why[i];
  }
  tried.agents = told.agents;
  tried.required_agent = in_line.required.name;
  if (!need) {
    round->told.reset();
  }
}

// What nobody takes goes back; the others wait for the records of what they are to run. True once
// all are told.
bool Core::end_offers(Round* round, Effects& effects) {
  for (; round->ended < round->rooms.size() && work_left_ > 0; ++round->ended) {
    Room& room = round->rooms[round->ended];
    const std::string& id = room.offer->id;
    work_left_ -= decline_cost;
    if (room.is_gone) {
      continue;
    }
    if (room.tasks.empty()) {
      effects.push_back(Decline{id, round->is_wanted ? refuse_unfit : refuse_unwanted});
      continue;
    }
    hopeful_ = hopeful_ || room.tasks.size() == launches_max;
    Pending pending{id, room.offer->agent_id, std::move(room.tasks), 0, std::move(room.kept)};
    for (const std::string& app : room.apps) {
      // One record names all of its new tasks, wherever they are.
      const auto [serial, is_first] = round->stored.try_emplace(app);
      if (is_first) {
        serial->second = store(apps_.at(app));
      }
      const auto write = writes_.find(serial->second);
      if (write != writes_.end()) {
        write->second.offers.push_back(id);
        ++pending.unstored;
      }
    }
    if (pending.unstored == 0) {
      ready_.push_back(std::move(pending));
    } else {
      pending_.emplace(id, std::move(pending));
    }
  }
  return round->ended == round->rooms.size();
}

void Core::launch_ready(Instant now, Effects& effects) {
  while (!ready_.empty() && work_left_ > 0) {
    work_left_ -= launch_cost * static_cast<std::int64_t>(ready_.front().tasks.size());
    const Pending pending = std::move(ready_.front());
    ready_.pop_front();
    launch(pending, now, effects);
  }
}

void Core::assign(Entry& entry, Instance& instance, Room& room, Instant now, std::int64_t at_ms) {
  work_left_ -= assign_cost;
  const App& app = definition(entry, instance.index);
  instance.task_id = as_word(app.name) + "." + std::to_string(place_of(instance.index)) + "." +
                     token_ + "-" + std::to_string(++launches_);
  instance.agent_id = room.offer->agent_id;
  instance.agent_name = room.offer->agent_name;
  instance.host = room.offer->host;
  const Kept own = kept_for(*room.offer, app, instance);
  instance.ports = room.left.take(app, own, matches_, &room.next_port, &instance.allotment);
  if (!own.resources.empty()) {
    room.kept[instance.task_id] = own;
  }
  machines_.set_next_port(instance.agent_id, room.next_port);
  instance.version = app.version;
  instance.staged_ms = at_ms;
  instance.started_ms = 0;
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
  ++room.load;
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
    }
    const auto own = pending.kept.find(task);
    group->tasks.push_back(TaskLaunch{
        task, app.name + "." + std::to_string(place), place, instance->ports,
        own == pending.kept.end() ? Kept() : own->second, instance->generation,
        instance->allotment.unoffered, instance->allotment.reserved, instance->allotment.disks});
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
  if (const auto gone = pending_.extract(event.offer_id); !gone.empty()) {
    withdraw(gone.mapped().tasks, event.now);
    return;
  }
  const auto ready = std::find_if(ready_.begin(), ready_.end(),
                                  [&](const Pending& p) { return p.offer_id == event.offer_id; });
  if (ready != ready_.end()) {
    const Pending pending = std::move(*ready);
    ready_.erase(ready);
    withdraw(pending.tasks, event.now);
    return;
  }
  for (Round& round : rounds_) {
    for (std::size_t i = round.ended; i < round.rooms.size(); ++i) {
      Room& room = round.rooms[i];
      if (room.offer->id == event.offer_id && !room.is_gone) {
        round.order.erase(round.rank(i));
        room.is_gone = true;
        withdraw(std::exchange(room.tasks, {}), event.now);
      }
    }
  }
}

// All offers are void.
void Core::withdraw_all(Instant now) {
  for (const auto& [id, pending] : std::exchange(pending_, {})) {
    withdraw(pending.tasks, now);
  }
  for (const Pending& pending : std::exchange(ready_, {})) {
    withdraw(pending.tasks, now);
  }
  for (const Round& round : std::exchange(rounds_, {})) {
    for (const Room& room : round.rooms) {
      withdraw(room.tasks, now);
    }
    for (const InLine& in_line : round.line) {
      if (const auto app = apps_.find(in_line.app); app != apps_.end()) {
        app->second.in_line = false;
      }
    }
  }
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
  instance.agent_id.clear();
  instance.agent_name.clear();
  instance.ports.clear();
  set_phase(entry, instance, Phase::waiting, now);
}

// Offers flow only while somebody waits for one, and until the first has come: it shows that this
// master gives out again, which the failover's account waits for. What was given back stays away
// for a while, unless revived: so each instance that begins to wait is held against everything
// once, however long others have waited in vain.
void Core::want_offers(Effects& effects) {
  if (!subscribed_ || !rounds_.empty()) {
    return;
  }
  if (hungry_.empty() && releasing_.empty() && wiping_.empty() && globals_.empty()) {
    hopeful_ = false;
    if (!suppressed_ && offered_) {
      effects.push_back(Suppress{});
      suppressed_ = true;
    }
    return;
  }
  if (!hopeful_ || !pending_.empty() || !ready_.empty()) {
    return;  // what is held comes back with the launch
  }
  hopeful_ = false;
  std::set<std::string> folders = guarantees_wanted();
  if (suppressed_ || refused_ ||
      !std::includes(revived_.begin(), revived_.end(), folders.begin(), folders.end())) {
    effects.push_back(Revive{folders});
    revived_ = std::move(folders);
    suppressed_ = false;
    refused_ = false;
  }
}

}  // namespace synod::services::core
