// What the children of a znode are for: the recipes that clients of ZooKeeper build of them.
//
// Source   Apache Curator's locks, latches and queues; kazoo's; the names that they give.
// Threads  plain functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace synod::master {

struct ZnodeChild {
  std::string name;
  std::int64_t owner = 0;  // session of an ephemeral one; 0: none
};

struct Recipe {
  std::string kind;  // lock, read_write_lock, election, queue, members
  std::string text;
  std::string holder = {};              // the child that has it; "": nobody, or all have
  std::vector<std::string> waits = {};  // in their order
};

// The number that a server put behind the name ("lock-0000000031"); nullopt if there is none.
std::optional<std::int64_t> sequence_of(const std::string& name);
// Those with numbers behind the others, by number; the others by name.
bool stands_before(const std::string& a, const std::string& b);

// Precondition: in that order. `all` is false if there are more than these.
std::optional<Recipe> recipe_of(const std::vector<ZnodeChild>& children, bool all);

}  // namespace synod::master
