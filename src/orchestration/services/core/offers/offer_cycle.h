// Offers from their arrival until they are accepted or declined, and when more are asked for. What
// is offered at one time is a round, with the line of apps that it is held against. Both are kept
// until the round is over, however many steps that takes (placement.cc).
//
// Purity   Plain values; same calls, same answers.
// Memory   The offers, and the apps that still want something of them.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/core/deployment.h"
#include "orchestration/services/core/events.h"
#include "orchestration/services/core/machines.h"
#include "orchestration/services/placement/pending_queue.h"
#include "orchestration/services/placement/ranking.h"

namespace synod::services::core {

// An offer, and what becomes of it.
struct Room {
  std::shared_ptr<const Offer> offer;
  placement::Node whole = {};  // before anything was taken of it
  bool is_gone = false;        // the master took the offer back
  std::vector<std::string> tasks = {};
  std::set<std::string> apps = {};
  std::map<std::string, Kept> kept = {};  // of the tasks
};

// What is reserved in the offer for that instance; its volumes only once.
Kept kept_for(const Offer& offer, const App& app, const Instance& instance);

// What an app asks for that has no wishes but room: many are alike.
struct Need {
  resources::Quantities scalars;
  std::size_t ports = 0;

  // Nullopt: it has other wishes.
  static std::optional<Need> of(const App& app);
  // Whether whatever has no room for the other has none for this one.
  bool is_at_least(const Need& other) const {
    return scalars.contains(other.scalars) && ports >= other.ports;
  }
  friend auto operator<=>(const Need&, const Need&) = default;
};
// Whatever else the app asks for.
Need need_of(const App& app);

// Why the offers of a round did not suit an app; of the next one that is like it the same is true.
struct Told {
  Need need;
  std::shared_ptr<const Tried::Agents> before;
  Tried tried;
};

// An app in the line.
struct InLine {
  std::string app;
  std::uint32_t looked_at = 0;  // index of the instance whose turn it is
  std::uint32_t begun = 0;      // so many instances have got a place
  bool takes_any = true;        // also machines that the app avoids: nothing better came
  std::uint64_t revision = 0;   // of the entry, when `peers` were counted
  std::uint64_t version = 0;    // of the app that they are of
  Node required;                // the only agent on which that instance may run; no id: any
  placement::Peers peers;
};

struct Round {
  std::string folder;  // of all its offers (Offer::folder)
  std::int64_t at_ms = 0;
  std::uint64_t waits_max = 0;  // who began to wait later is no part of it
  bool is_open = false;         // it has begun, and takes no more offers
  bool is_wanted = true;        // somebody waited then
  std::vector<Room> rooms;
  placement::NodeSet nodes;  // what is left of each room, once the round is open and wanted
  placement::PortClaims claims;
  placement::PendingQueue::Position joined;  // the last app that had its first turn
  bool all_joined = false;
  std::deque<InLine> line;
  std::vector<Need> hopeless;                   // that fit nowhere any more
  std::optional<Told> told;                     // of the last app that went away in want
  std::size_t ended = 0;                        // so many rooms are accepted or declined
  std::map<std::string, std::uint64_t> stored;  // by app, the record that names its new tasks

  // `holds`: by agent, what others must leave there.
  void add_nodes(const placement::Occupancy& occupancy, const Machines& machines,
                 const std::multimap<std::string, placement::Request>& holds);
  // Moves `joined` on. False: those in the line come first, since none waits with their priority.
  bool admit_next(const placement::PendingQueue& queue);
  placement::Selection select(const placement::Query& query, const std::optional<Need>& need,
                              const placement::Avoidance& avoidance);
  // Why the instance is not started on what was offered. Returns how many offers it looked at.
  std::int64_t note_misfits(const placement::Query& query, const std::optional<Need>& need,
                            Tried* tried);
};

class OfferCycle {
 public:
  // Of one offer, which is one call. More are launched from the next.
  static constexpr std::size_t launches_max = 100;

  // An offer that is held until the records of what it is to run are written.
  struct Pending {
    std::string offer_id;
    std::string agent_id;
    std::vector<std::string> tasks;
    std::size_t unstored = 0;               // records
    std::map<std::string, Kept> kept = {};  // by task
  };
  using Tasks = std::vector<std::string>;

  void subscribed();
  // `waits_max`: the number of the last instance that has begun to wait.
  void add(const Offers& event, std::uint64_t waits_max);
  // Null if there is none.
  Round* round() { return rounds_.empty() ? nullptr : &rounds_.front(); }
  const std::deque<Round>& rounds() const { return rounds_; }
  // Declines the round's next offer, or keeps it for its launch. `awaits`: whether that must wait
  // for a record of this app. The round is gone after its last offer.
  using Awaits = std::function<bool(const std::string& app, const std::string& offer)>;
  void end_next_offer(const Awaits& awaits, Effects& effects);
  std::optional<Pending> take_ready();
  bool has_work() const { return !rounds_.empty() || !ready_.empty(); }

  // These return the tasks that will not be launched.
  Tasks stored(const Stored& event, const std::vector<std::string>& offers, Effects& effects);
  Tasks rescind(const std::string& offer_id);
  Tasks drop_all();

  // Something may fit now that did not: all that was declined is to be offered again.
  void want_again(bool is_so = true) { hopeful_ = hopeful_ || is_so; }
  // Suppresses or revives. `roles`: those beside our own in which offers are wanted.
  void update_demand(bool is_wanted, const std::function<std::set<std::string>()>& roles,
                     Effects& effects);

 private:
  std::deque<Round> rounds_;
  std::map<std::string, Pending> pending_;  // by offer
  std::deque<Pending> ready_;               // all that they are to run is recorded
  std::set<std::string> revived_;           // roles of the last Revive
  bool suppressed_ = false;
  bool offered_ = false;  // since the last Subscribed
  bool refused_ = false;  // something of an offer was given back since the last Revive
  bool hopeful_ = false;  // something waits that no full set of offers was compared with yet
};

}  // namespace synod::services::core
