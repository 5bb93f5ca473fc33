// Which instance goes to which offer, with which ports.
//
// All that waits is held against all that is offered at once: the apps take turns, an instance a
// turn, so that none starves another, and one that fits nowhere leaves the line. This may take many
// steps. What is placed is the same as in one; who comes meanwhile has the next round.
#include <algorithm>

#include "orchestration/services/core/core.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/requests.h"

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

// Counts where its instances of the version that is looked at are by now.
void prepare_turn(const Core& core, const Core::Entry& entry, InLine* in_line) {
  const App& app = Core::definition(entry, in_line->looked_at);
  if (in_line->revision != entry.revision || in_line->version != app.version) {
    in_line->revision = entry.revision;
    in_line->version = app.version;
    in_line->peers = peers_of(entry, app, core.machines());
  }
  in_line->required = required_agent(core.apps(), entry, entry.instances.at(in_line->looked_at));
}

// It stays without a task while it waits for its dependencies.
bool is_held_back(const Core::Entry& entry) {
  return !entry.after.empty() && (entry.app.completes || (entry.app.global && !entry.former));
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
    round.rooms.push_back(Room{std::make_shared<Offer>(offer)});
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
  for (const std::string& name : port_claimers_) {
    if (const Entry& entry = apps_.at(name); !entry.removed) {
      claim_ports(entry.app, &round->claims);
    }
  }
  for (std::size_t i = 0; i < rooms.size(); ++i) {
    placement::Node& node = rooms[i].whole = node_of(rooms[i].offer);
    const placement::Occupancy::Tasks& tasks = occupancy_.tasks_on(node.id);
    node.next_port = machines_.next_port(node.id);
    if (node.next_port == 0) {
      // The leader before may just have taken ports back: who goes on behind those in use lets them
      // rest, too.
      for (const auto& [task, ports] : tasks) {
        for (const std::uint32_t port : ports) {
          node.next_port = std::max(node.next_port, port + 1);
        }
      }
    }
    round->nodes.add(node, tasks.size());
    if (rooms[i].is_gone) {
      round->nodes.close(i);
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

// An agent that was given up offers room again, and may still run what writes to the volumes there:
// nothing begins beside it before the master has said what became of it.
void Core::ask_at_home(const Entry& entry, const Round& round, Reconcile* asked) {
  for (const std::uint32_t index : entry.waiting) {
    const Instance& instance = entry.instances.at(index);
    if (!instance.lost_task.empty() && round.nodes.find(instance.home)) {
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
    prepare_turn(*this, entry, &in_line);
    Instance& instance = entry.instances.at(in_line.looked_at);
    const placement::Request request = request_for(entry, instance, in_line.required.agent_id);
    const placement::Query query{request, in_line.peers, occupancy_, matches_};
    const std::optional<std::size_t> best = best_room(in_line, query, round, now);
    if (best) {
      Room& room = round->rooms[*best];
      assign(entry, instance, room, round->nodes.take(*best, query, round->claims), now,
             round->at_ms);
      machines_.set_next_port(instance.agent_id, round->nodes.nodes()[*best].next_port);
      if (room.tasks.size() >= launches_max) {
        round->nodes.close(*best);
      }
      in_line.peers.add(app.constraints, room.whole);
    }
    // Where one fits nowhere the others do not either, but for those that have their volumes
    // elsewhere.
    bool goes_on = best || is_bound_to_home(app) || app.global;
    if (best && ++in_line.begun == begun_max) {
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
    prepare_turn(*this, entry, &in_line);
    note_misfits(entry, in_line, round);
  }
}

// nullopt if it fits nowhere. Agents on which the app has just failed are the last choice.
std::optional<std::size_t> Core::best_room(const InLine& in_line, const placement::Query& query,
                                           Round* round, Instant now) {
  const Entry& entry = apps_.at(in_line.app);
  const auto need = Need::of(definition(entry, in_line.looked_at));
  if (need && std::any_of(round->hopeless.begin(), round->hopeless.end(),
                          [&](const Need& other) { return need->is_at_least(other); })) {
    return std::nullopt;
  }
  const auto avoids = [&](const placement::Node& node) {
    return machines_.avoids(in_line.app, node.id, now);
  };
  const bool stays = !entry.instances.at(in_line.looked_at).home.empty();
  const placement::Selection selection =
      round->nodes.select(query, {avoids, !in_line.takes_any && !stays});
  work_left_ -= selection.examined;
  constexpr std::size_t hopeless_max = 8;
  if (!selection.node && need && !selection.skipped_avoided &&
      query.request.required_agent.empty() && round->hopeless.size() < hopeless_max) {
    round->hopeless.push_back(*need);
  }
  return selection.node;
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
    const placement::Request request =
        request_for(entry, entry.instances.at(in_line.looked_at), required);
    for (const Room& room : round->rooms) {
      if (!required.empty() && room.offer->agent_id != required) {
        continue;
      }
      const auto why = placement::check({request, in_line.peers, occupancy_, matches_}, room.whole);
      --work_left_;
      ++told.tried.processed;
      if (!why) {
        agents.erase(room.offer->agent_id);
        continue;
      }
      ++told.tried.unused;
      ++told.tried.why[static_cast<std::size_t>(misfit_of(*why))];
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

void Core::assign(Entry& entry, Instance& instance, Room& room,
                  const placement::Allocation& allocation, Instant now, std::int64_t at_ms) {
  work_left_ -= assign_cost;
  const App& app = definition(entry, instance.index);
  instance.task_id = as_word(app.name) + "." + std::to_string(place_of(instance.index)) + "." +
                     token_ + "-" + std::to_string(++launches_);
  instance.agent_id = room.offer->agent_id;
  instance.agent_name = room.offer->agent_name;
  instance.host = room.offer->host;
  const Kept own = kept_for(*room.offer, app, instance);
  instance.ports = allocation.ports;
  instance.allotment = allotment_of(allocation);
  if (!own.resources.empty()) {
    room.kept[instance.task_id] = own;
  }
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
        if (i < round.nodes.nodes().size()) {
          round.nodes.close(i);
        }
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
