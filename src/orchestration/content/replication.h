// Which nodes store an object, and when it is deleted.
//
// Invariants  C1 an object that a kept version names is deleted only to make room, and one that an
//                app, job or task needs now is deleted nowhere.
//             C2 it is copied until three nodes have it, or all if there are fewer.
// Purity      Functions of their arguments.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/content/object.h"
#include "platform/base/instant.h"

namespace synod::content {

inline constexpr std::size_t copies_wanted = 3;
// Covers the time between an upload and its deployment.
inline constexpr Duration unused_lifetime = Duration::seconds(3600);

struct Node {
  std::string machine = {};
  std::string zone = {};
  bool answers = false;     // and `objects` is what it has listed
  bool is_drained = false;  // so its copies do not count
  std::set<Reference> objects = {};
  std::set<std::string> full_for = {};  // namespaces whose objects it has lately had no room for
  std::map<Reference, std::string> rejected = {};  // lately, although tasks wait for them; and why
  std::set<Reference> accepted = {};               // lately, with room to unpack them
  bool is_full = false;                            // so it starts no task
};
using Nodes = std::map<std::string, Node>;  // by agent ID

// The objects that kept versions name, each with the agents whose tasks wait for it.
using Needs = std::map<Reference, std::set<std::string>>;

// The agents that should store it, in different zones and machines where possible. A namespace
// prefers the same ones for all its objects, which then share their chunks.
std::vector<std::string> homes_of(const Reference& object, const Nodes& nodes);

struct Copy {
  Reference object;
  std::string from;
  std::string to;
  bool is_awaited = false;  // by a task

  friend bool operator==(const Copy&, const Copy&) = default;
};
// Those that tasks wait for come first.
std::vector<Copy> missing_copies(const Needs& needs, const Nodes& nodes);

struct Uses {
  std::set<Reference> present;            // by apps, jobs and tasks
  std::map<Reference, std::size_t> ages;  // in the histories of apps; 0 is the newest
  std::map<Reference, Instant> uploaded;  // and not deployed since
};
// The node's objects of that namespace that may make room, in the order in which they go.
std::vector<Reference> spare_objects(const Node& node, const std::string& name_space,
                                     const Uses& uses);

// Brings `unused_since` up to date, and returns the objects to delete.
std::set<Reference> expired_objects(const Needs& needs, const Nodes& nodes, Instant now,
                                    std::map<Reference, Instant>* unused_since);

}  // namespace synod::content
