// Which operation may change which node, app, volume or set of voters.
//
// Invariants  L1 Two operations hold a lock of the same name only if both share it.
//             L2 An operation holds all of its locks or none, so waiting cannot deadlock.
// Purity      Functions of their arguments.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

namespace synod::operations {

struct Lock {
  std::string name;
  bool is_shared = false;

  friend auto operator<=>(const Lock&, const Lock&) = default;
};

inline Lock node_lock(const std::string& agent_id) { return {"node/" + agent_id}; }
inline Lock shared_node_lock(const std::string& agent_id) { return {"node/" + agent_id, true}; }
inline Lock app_lock(const std::string& app) { return {"app/" + app}; }
inline Lock volume_lock(const std::string& name) { return {"volume/" + name}; }
inline Lock voters_lock(const std::string& ensemble) { return {"voters/" + ensemble}; }
// Of the ensemble that holds the cluster's state, whether it is managed or not.
inline Lock cluster_voters_lock() { return voters_lock("@cluster"); }

// The locks that one operation needs.
struct Claim {
  std::string operation;  // its id, unique within its controller
  std::string title;      // for whoever waits: "the volume move of db"
  std::set<Lock> locks;

  friend bool operator==(const Claim&, const Claim&) = default;
};

struct Grant {
  std::string controller;
  std::string subject;
  Claim claim;

  friend bool operator==(const Grant&, const Grant&) = default;
};

// What one controller asks for.
struct Demand {
  std::string controller;
  std::map<std::string, std::vector<Claim>> claims = {};  // by subject
  std::set<std::string> undecided = {};  // subjects that keep what the last leader was granted

  bool includes(const Grant& grant) const;
  friend bool operator==(const Demand&, const Demand&) = default;
};

struct Allocation {
  std::vector<Grant> grants;
  std::map<std::string, std::string> blockers;  // by waiting operation: the holder's title
};

// Releases what the controller no longer claims, then grants what is free.
Allocation allocate(std::vector<Grant> grants, const Demand& demand);
// Empty, or how L1 is violated.
std::string check(const std::vector<Grant>& grants);

}  // namespace synod::operations
