// What is wanted, arranged so that a change costs what it changes: which names there are, who waits
// for whom, which service ports are taken.
//
// An app depends on apps and groups by name, and so does all that a group holds; a group stands for
// the apps in it. What is kept is who says so, and never what follows from it: a group of a
// thousand apps that depends on another one is one entry here.
//
// Invariant  Equal to what its apps and groups would make anew (Core::check).
// Purity     Same calls, same answers.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/core/types.h"

namespace synod::services::core {

class Catalog {
 public:
  using Names = std::vector<std::string>;
  struct Item {
    bool is_app = false;
    Names dependencies;
  };

  // Replaces what is known of the name; an empty Item: nothing is. Returns what there was.
  Item exchange(const std::string& name, Item item);

  bool is_app(const std::string& name) const { return apps_.contains(name); }
  // Whether it is an app, or holds one.
  bool holds_app(const std::string& name) const;
  // The first app in the group; nullptr: it holds none.
  const std::string* first_below(const std::string& group) const;

  // The names that what is called so depends on, and where there are apps.
  std::set<std::string> needs(const std::string& name) const;

  struct Awaited {
    std::set<std::string> apps;
    std::size_t followed = 0;  // dependencies, to find them
  };
  // The apps of `changing` that this one depends on, directly or through apps that do not change.
  // They wait for their own dependencies, and so does one on which it has a condition.
  Awaited awaited_by(const App& app, const std::set<std::string>& changing) const;

  friend bool operator==(const Catalog&, const Catalog&) = default;

 private:
  std::set<std::string> apps_;
  std::map<std::string, Names> needs_;  // of apps and groups that depend on anything
};

// What a Catalog would be, for as long as this lives.
class Trial {
 public:
  explicit Trial(Catalog& catalog) : catalog_(catalog) {}
  ~Trial();
  Trial(const Trial&) = delete;
  Trial& operator=(const Trial&) = delete;

  void set(const std::string& name, Catalog::Item item);
  // It stays so.
  void keep() { before_.clear(); }

 private:
  Catalog& catalog_;
  std::vector<std::pair<std::string, Catalog::Item>> before_;
};

// How long the chains of dependencies are, looked at where somebody asks.
class Depths {
 public:
  explicit Depths(const Catalog& catalog) : catalog_(catalog) {}

  // 0: it depends on nothing.
  std::size_t of(const std::string& name);
  // Whether anything that was asked for, or that it depends on, depends on itself.
  bool found_circle() const { return found_circle_; }

 private:
  struct Open {
    std::string name;
    std::set<std::string> needs;
    std::size_t depth = 0;
  };

  static constexpr std::size_t being_looked_at = SIZE_MAX;

  const Catalog& catalog_;
  std::map<std::string, std::size_t> known_;
  bool found_circle_ = false;
};

// Numbers of ports by which balancers know apps. Those that nobody chose are given out here.
class ServicePorts {
 public:
  static constexpr std::uint32_t first = 10'000;
  static constexpr std::uint32_t last = 20'000;

  void take(const App& app);
  void release(const App& app);

  // The least number from `from` on that nobody has and that is not in `others`; 0: there is none.
  std::uint32_t free_from(std::uint32_t from, const std::set<std::uint32_t>& others) const;

  friend bool operator==(const ServicePorts&, const ServicePorts&) = default;

 private:
  static constexpr std::uint32_t bits_of_word = 64;
  // Whether the number has a bit in used_.
  static bool is_given_out(std::uint32_t number) { return first <= number && number <= last; }

  std::map<std::uint32_t, std::uint32_t> taken_;  // and by how many
  // A bit for each of those that are given out here: where thousands are taken in a row, the next
  // free one is a few words away.
  std::array<std::uint64_t, (last - first) / bits_of_word + 1> used_ = {};
};

}  // namespace synod::services::core
