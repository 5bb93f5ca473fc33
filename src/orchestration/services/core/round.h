// What is offered at one time, and the line of apps that it is held against. Both are kept until
// the round is over, however many steps that takes (placement.cc).
//
// Purity   Plain values; same calls, same answers.
// Memory   The offers, and the apps that still want something of them.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/core/deployment.h"
#include "orchestration/services/core/types.h"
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
  std::int64_t cpus_milli = 0;
  std::int64_t mem_milli = 0;
  std::int64_t disk_milli = 0;
  std::size_t ports = 0;

  // Nullopt: it has other wishes.
  static std::optional<Need> of(const App& app);
  // Whether whatever has no room for the other has none for this one.
  bool is_at_least(const Need& other) const {
    return cpus_milli >= other.cpus_milli && mem_milli >= other.mem_milli &&
           disk_milli >= other.disk_milli && ports >= other.ports;
  }
  friend bool operator==(const Need&, const Need&) = default;
};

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
  std::string joined;  // the last app that had its first turn
  bool all_joined = false;
  std::deque<InLine> line;
  std::vector<Need> hopeless;                   // that fit nowhere any more
  std::optional<Told> told;                     // of the last app that went away in want
  std::size_t ended = 0;                        // so many rooms are accepted or declined
  std::map<std::string, std::uint64_t> stored;  // by app, the record that names its new tasks
};

}  // namespace synod::services::core
