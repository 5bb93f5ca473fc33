// The next step of the node controller, from what is stored and what is observed.
//
// Invariants  I1 No reconfiguration leaves the ensemble without a serving quorum, and a serving
//                voter leaves only while all that remain serve.
//             I2 A node's number is dropped, and so its coordinator stopped, only after the
//                ensemble has dropped it.
//             I3 Every step may be repeated, so a new leader needs only the records.
//             I4 A removal stops nothing before it holds its node, unless the node is dead and its
//                data is given up.
// Purity      Functions of their arguments.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/controllers/nodes/core/records.h"

namespace synod::nodes {

struct Server {
  std::uint32_t number = 0;
  std::string host;  // empty: it is no node's own coordinator, and is never changed
  bool votes = false;
  bool serves = false;
};

struct Agent {
  enum class State : std::uint8_t { up, recovering, unreachable };
  State state = State::up;
  bool is_cordoned = false;
  std::size_t tasks = 0;
};

struct View {
  Instant now;
  WallTime wall;
  std::vector<Server> servers;
  std::set<std::string> masters;        // hosts
  std::set<std::string> schedulers;     // hosts
  std::set<std::string> isolated;       // hosts whose master or scheduler no other node reaches
  std::set<std::string> reporting;      // hosts whose agent asks for its role
  std::map<std::string, Agent> agents;  // of operations, by id; gone ones are absent
  // Operations whose current step has been carried out.
  std::set<std::string> confirmed;
  // Removals that lack the lock of their node, or the check for data under that lock.
  std::set<std::string> unchecked;
};

// Since when conditions have held. A new leader starts afresh, which only delays a step.
using Timers = std::map<std::string, Instant>;

struct Reconfiguration {
  std::vector<Server> joining;  // or changing their role
  std::vector<std::uint32_t> leaving;
};

struct Decision {
  Records records;  // if they differ, store them and do nothing else
  std::optional<Reconfiguration> reconfiguration = {};
  std::vector<std::string> steps = {};  // carry out the current step of these operations
};

Decision decide(const Records& records, const View& view, Timers& timers);

// Whether the node's coordinator, master and app scheduler are all up, and reachable.
bool works(const View& view, const std::string& host);
// Whether the node is an observer that, alone or with another, can make the voters an odd number.
bool is_vote_due(const Records& records, const View& view, const std::string& host);
const Server* server_at(const View& view, const std::string& host);
// When a control plane node that does not work is replaced; nullopt if it works.
std::optional<Instant> replaced_at(const Records& records, const Timers& timers,
                                   const std::string& host);
// One that could be promoted; empty if there is none.
std::string best_spare(const Records& records, const View& view);
// Why the cluster cannot do without this machine now; empty if it can.
std::string why_needed(const Records& records, const View& view, const std::string& host);

}  // namespace synod::nodes
