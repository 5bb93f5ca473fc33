#include "orchestration/services/core/offers/offer_cycle.h"

#include <algorithm>

#include "orchestration/resources/features.h"
#include "orchestration/services/core/requests.h"

namespace synod::services::core {
namespace {

// How long an offer that fits nobody stays away.
constexpr Duration refuse_unfit = Duration::seconds(5);
// While nothing is wanted the framework is suppressed as well; this covers the offers under way.
constexpr Duration refuse_unwanted = Duration::seconds(60);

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

void append_tasks(const OfferCycle::Tasks& more, OfferCycle::Tasks* tasks) {
  tasks->append_range(more);
}

}  // namespace

Kept kept_for(const Offer& offer, const App& app, const Instance& instance) {
  if (app.volumes.empty()) {
    return {};
  }
  const auto own = offer.kept.find(reservation_name(
      app.name + "." + std::to_string(place_of(instance.index)), instance.generation));
  return own == offer.kept.end() || !own->second.has_volumes ? Kept() : own->second;
}

std::optional<Need> Need::of(const App& app) {
  if (!app.constraints.empty() || may_have_home(app) || demands_ports(app) || app.global ||
      app.colocated || !reserved_role(app).empty()) {
    return std::nullopt;
  }
  Need need = need_of(app);
  // Where a container does not fit, a larger process may.
  if (app.bridged || !app.container.empty()) {
    need.scalars.add(resources::missing_bridge, app.bridged ? 1 : 0);
    need.scalars.add(resources::missing_images, app.container.empty() ? 0 : 1);
  }
  return need;
}

Need need_of(const App& app) {
  Need need{{}, app.ports.size()};
  for (const resources::Quantity& resource : resources_of(app)) {
    need.scalars.add(resource.name, resource.amount);
  }
  return need;
}

void Round::add_nodes(const placement::Occupancy& occupancy, const Machines& machines,
                      const std::multimap<std::string, placement::Request>& holds) {
  std::sort(rooms.begin(), rooms.end(), [](const Room& a, const Room& b) {
    return std::tie(a.offer->agent_name, a.offer->id) < std::tie(b.offer->agent_name, b.offer->id);
  });
  for (std::size_t i = 0; i < rooms.size(); ++i) {
    placement::Node& node = rooms[i].whole = node_of(rooms[i].offer);
    for (auto [hold, end] = holds.equal_range(node.id); hold != end; ++hold) {
      node.hold(hold->second);
    }
    const placement::Occupancy::Tasks& tasks = occupancy.tasks_on(node.id);
    node.next_port = machines.next_port(node.id);
    if (node.next_port == 0) {
      // Proxies may still send requests to the ports of the last leader's tasks, even of ended
      // ones.
      node.next_port = occupancy.last_dynamic_port(node.id) + 1;
    }
    nodes.add(node, tasks.size());
    if (rooms[i].is_gone) {
      nodes.close(i);
    }
  }
}

bool Round::admit_next(const placement::PendingQueue& queue) {
  const auto next = all_joined ? std::nullopt : queue.after(joined);
  all_joined = !next;
  if (!next || (next->priority < joined.priority && !line.empty())) {
    return false;
  }
  joined = *next;
  return true;
}

placement::Selection Round::select(const placement::Query& query, const std::optional<Need>& need,
                                   const placement::Avoidance& avoidance) {
  constexpr std::size_t hopeless_max = 8;
  if (need &&
      std::ranges::any_of(hopeless, [&](const Need& other) { return need->is_at_least(other); })) {
    return {};
  }
  const placement::Selection selection = nodes.select(query, avoidance);
  if (!selection.node && need && !selection.skipped_avoided &&
      query.request.required_agent.empty() && hopeless.size() < hopeless_max) {
    hopeless.push_back(*need);
  }
  return selection;
}

std::int64_t Round::note_misfits(const placement::Query& query, const std::optional<Need>& need,
                                 Tried* tried) {
  constexpr std::size_t agents_kept_max = 50;
  std::int64_t looks = 0;
  if (!need || !told || told->need != *need || told->before != tried->agents) {
    told = Told{need.value_or(Need()), tried->agents, {}};
    Tried::Agents agents = tried->last();
    const std::string& required = query.request.required_agent;
    std::erase_if(agents,
                  [&](const auto& one) { return !required.empty() && one.first != required; });
    for (const Room& room : rooms) {
      if (!required.empty() && room.offer->agent_id != required) {
        continue;
      }
      const auto why = placement::check(query, room.whole);
      ++looks;
      ++told->tried.processed;
      if (!why) {
        agents.erase(room.offer->agent_id);
        continue;
      }
      ++told->tried.unused;
      ++told->tried.why[static_cast<std::size_t>(misfit_of(*why))];
      if (agents.size() < agents_kept_max || agents.contains(room.offer->agent_id)) {
        agents[room.offer->agent_id] = {room.offer, *why, at_ms};
      }
    }
    told->tried.agents = std::make_shared<Tried::Agents>(std::move(agents));
  }
  tried->processed += told->tried.processed;
  tried->unused += told->tried.unused;
  tried->unused_ms = told->tried.unused != 0 ? at_ms : tried->unused_ms;
  for (std::size_t i = 0; i < misfits; ++i) {
    tried->why[i] += told->tried.why[i];
  }
  tried->agents = told->tried.agents;
  if (!need) {
    told.reset();
  }
  return looks;
}

void OfferCycle::subscribed() {
  suppressed_ = offered_ = refused_ = false;
  revived_.clear();
}

void OfferCycle::add(const Offers& event, std::uint64_t waits_max) {
  offered_ = refused_ = true;
  for (const Offer& offer : event.offers) {
    Round& round = next_round(offer.folder, &rounds_);
    round.at_ms = event.at_ms;
    round.waits_max = waits_max;
    round.rooms.push_back(Room{std::make_shared<Offer>(offer)});
  }
}

void OfferCycle::end_next_offer(const Awaits& awaits, Effects& effects) {
  Round& round = rounds_.front();
  Room& room = round.rooms[round.ended++];
  const std::string& id = room.offer->id;
  if (!room.is_gone && room.tasks.empty()) {
    effects.push_back(Decline{id, round.is_wanted ? refuse_unfit : refuse_unwanted});
  } else if (!room.is_gone) {
    want_again(room.tasks.size() == launches_max);
    Pending pending{id, room.offer->agent_id, std::exchange(room.tasks, {}), 0,
                    std::move(room.kept)};
    for (const std::string& app : room.apps) {
      pending.unstored += awaits(app, id) ? 1 : 0;
    }
    if (pending.unstored == 0) {
      ready_.push_back(std::move(pending));
    } else {
      pending_.emplace(id, std::move(pending));
    }
  }
  if (round.ended == round.rooms.size()) {
    rounds_.pop_front();
  }
}

std::optional<OfferCycle::Pending> OfferCycle::take_ready() {
  if (ready_.empty()) {
    return std::nullopt;
  }
  Pending pending = std::move(ready_.front());
  ready_.pop_front();
  return pending;
}

OfferCycle::Tasks OfferCycle::stored(const Stored& event, const std::vector<std::string>& offers,
                                     Effects& effects) {
  Tasks withdrawn;
  for (const std::string& offer : offers) {
    const auto pending = pending_.find(offer);
    if (pending == pending_.end()) {
      continue;  // it was taken back
    }
    if (!event.why_not.empty()) {  // what no record names is not launched
      append_tasks(pending->second.tasks, &withdrawn);
      effects.push_back(Decline{offer, Duration::seconds(60)});
      pending_.erase(pending);
    } else if (--pending->second.unstored == 0) {
      ready_.push_back(std::move(pending->second));
      pending_.erase(pending);
    }
  }
  for (Round& round : rounds_) {
    std::erase_if(round.stored, [&event](const auto& one) {
      return !event.why_not.empty() && one.second == event.serial;
    });
  }
  return withdrawn;
}

OfferCycle::Tasks OfferCycle::rescind(const std::string& offer_id) {
  if (const auto gone = pending_.extract(offer_id); !gone.empty()) {
    return gone.mapped().tasks;
  }
  Tasks withdrawn;
  if (const auto ready = std::ranges::find(ready_, offer_id, &Pending::offer_id);
      ready != ready_.end()) {
    withdrawn = std::move(ready->tasks);
    ready_.erase(ready);
    return withdrawn;
  }
  for (Round& round : rounds_) {
    for (std::size_t i = round.ended; i < round.rooms.size(); ++i) {
      Room& room = round.rooms[i];
      if (room.offer->id == offer_id && !room.is_gone) {
        if (i < round.nodes.nodes().size()) {
          round.nodes.close(i);
        }
        room.is_gone = true;
        append_tasks(std::exchange(room.tasks, {}), &withdrawn);
      }
    }
  }
  return withdrawn;
}

OfferCycle::Tasks OfferCycle::drop_all() {
  Tasks withdrawn;
  for (const auto& [id, pending] : std::exchange(pending_, {})) {
    append_tasks(pending.tasks, &withdrawn);
  }
  for (const Pending& pending : std::exchange(ready_, {})) {
    append_tasks(pending.tasks, &withdrawn);
  }
  for (const Round& round : std::exchange(rounds_, {})) {
    for (const Room& room : round.rooms) {
      append_tasks(room.tasks, &withdrawn);
    }
  }
  return withdrawn;
}

// Offers flow only while somebody waits for one, and until the first has come: it shows that this
// master gives out again, which the failover's account waits for. What was given back stays away
// for a while, unless revived: so each instance that begins to wait is held against everything
// once, however long others have waited in vain.
void OfferCycle::update_demand(bool is_wanted, const std::function<std::set<std::string>()>& roles,
                               Effects& effects) {
  if (!rounds_.empty()) {
    return;
  }
  if (!is_wanted) {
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
  std::set<std::string> folders = roles();
  if (suppressed_ || refused_ || !std::ranges::includes(revived_, folders)) {
    effects.push_back(Revive{folders});
    revived_ = std::move(folders);
    suppressed_ = refused_ = false;
  }
}

}  // namespace synod::services::core
