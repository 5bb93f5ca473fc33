// The catalog beside what it stands for: a graph of single apps, made anew.
#include "orchestration/services/core/catalog.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "orchestration/services/core/names.h"
#include "platform/base/prng.h"

namespace synod::services::core {
namespace {

// Who waits for whom, app by app.
class Graph {
 public:
  Graph(const std::map<std::string, Catalog::Item>& items) {
    for (const auto& [name, item] : items) {
      for (const auto& [app, is] : items) {
        const bool concerned = item.is_app ? app == name : app != name && is_within(app, name);
        for (const std::string& need :
             concerned&& is.is_app ? item.dependencies : Catalog::Names()) {
          for (const auto& [other, that] : items) {
            if (that.is_app && is_within(other, need)) {
              direct_[app].insert(other);
            }
          }
        }
      }
    }
  }

  std::set<std::string> all_of(const std::string& app) const {
    std::set<std::string> found;
    add(app, &found);
    return found;
  }
  bool has_circle() const {
    return std::any_of(direct_.begin(), direct_.end(),
                       [this](const auto& one) { return all_of(one.first).contains(one.first); });
  }
  // Precondition: no circle.
  std::size_t depth(const std::string& app) const {
    std::size_t depth = 0;
    const auto it = direct_.find(app);
    for (const std::string& other : it == direct_.end() ? std::set<std::string>() : it->second) {
      depth = std::max(depth, this->depth(other) + 1);
    }
    return depth;
  }

 private:
  void add(const std::string& app, std::set<std::string>* found) const {
    const auto it = direct_.find(app);
    for (const std::string& other : it == direct_.end() ? std::set<std::string>() : it->second) {
      if (found->insert(other).second) {
        add(other, found);
      }
    }
  }

  std::map<std::string, std::set<std::string>> direct_;
};

class Pair {
 public:
  explicit Pair(std::uint64_t seed) : prng_(seed) {}

  // A change that would make a circle is only tried.
  void change() {
    const std::string name = names[prng_.below(std::size(names))];
    Catalog::Item item;
    item.is_app = name.find_first_of("0123456789") != std::string::npos && prng_.chance(2, 3);
    for (std::uint64_t i = prng_.below(3); i > 0 && prng_.chance(1, 2); --i) {
      item.dependencies.push_back(names[prng_.below(std::size(names))]);
    }
    auto changed = items_;
    changed[name] = item;
    const Catalog before = catalog_;
    bool circle = false;
    {
      Trial trial(catalog_);
      trial.set(name, item);
      compare(changed);
      Depths depths(catalog_);
      depths.of(name);
      circle = depths.found_circle();
    }
    EXPECT_EQ(catalog_, before) << "a trial leaves traces";
    EXPECT_EQ(circle, Graph(changed).has_circle()) << name;
    if (!circle) {
      catalog_.exchange(name, item);
      items_ = std::move(changed);
    }
  }

 private:
  // Apps have a digit; "a-b" and "a.b" stand between "a" and "a/...".
  static constexpr const char* names[] = {"a",     "a-1",   "a.b", "a/1",     "a/2",   "a/b",
                                          "a/b/1", "a/b/2", "a0",  "b",       "b/1",   "b/c",
                                          "b/c/1", "c1",    "c2",  "b/c/d/1", "b/c-1", "b/c/d"};

  void compare(const std::map<std::string, Catalog::Item>& items) {
    const Graph graph(items);
    if (graph.has_circle()) {
      return;
    }
    std::set<std::string> changing;
    for (const auto& [name, item] : items) {
      if (item.is_app && prng_.chance(2, 3)) {
        changing.insert(name);
      }
    }
    Depths depths(catalog_);
    for (const auto& [name, item] : items) {
      if (!item.is_app) {
        continue;
      }
      EXPECT_EQ(depths.of(name), graph.depth(name)) << name;
      // Whoever waits for those, and they for theirs, has waited for all that change.
      std::set<std::string> awaited;
      for (std::vector<std::string> open = {name}; !open.empty();) {
        App next;
        next.name = open.back();
        open.pop_back();
        for (const std::string& other : catalog_.awaited_by(next, changing).apps) {
          if (awaited.insert(other).second) {
            open.push_back(other);
          }
        }
      }
      std::set<std::string> needed = graph.all_of(name);
      std::erase_if(needed, [&](const std::string& other) { return !changing.contains(other); });
      EXPECT_EQ(awaited, needed) << name;
    }
  }

  Prng prng_;
  Catalog catalog_;
  std::map<std::string, Catalog::Item> items_;
};

TEST(Catalog, it_says_what_a_graph_of_all_apps_says) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Pair pair(seed);
    for (int i = 0; i < 60; ++i) {
      pair.change();
      if (testing::Test::HasFailure()) {
        return;
      }
    }
  }
}

TEST(Catalog, a_chain_may_be_as_long_as_there_are_apps) {
  Catalog catalog;
  for (int i = 0; i < 50'000; ++i) {
    catalog.exchange(std::to_string(i), {true, {std::to_string(i + 1)}});
  }
  EXPECT_EQ(Depths(catalog).of("0"), 49'999U);
}

TEST(Catalog, service_ports_that_nobody_chose_are_the_lowest_free_ones) {
  const auto app = [](std::vector<std::uint32_t> numbers) {
    App made;
    for (const std::uint32_t number : numbers) {
      made.ports.emplace_back().number = number;
    }
    return made;
  };
  ServicePorts ports;
  ports.take(app({10'000, 10'001, 10'003, 80, 0}));
  EXPECT_EQ(ports.free_from(ServicePorts::first, {}), 10'002U);
  EXPECT_EQ(ports.free_from(10'002, {10'002}), 10'004U);
  ports.take(app({10'000}));
  ports.release(app({10'000}));
  EXPECT_EQ(ports.free_from(ServicePorts::first, {}), 10'002U) << "another app has it too";
  ports.release(app({10'000}));
  EXPECT_EQ(ports.free_from(ServicePorts::first, {}), 10'000U);
  for (std::uint32_t number = ServicePorts::first; number <= ServicePorts::last; ++number) {
    ports.take(app({number}));
  }
  EXPECT_EQ(ports.free_from(ServicePorts::first, {}), 0U);
  ports.release(app({15'000}));
  EXPECT_EQ(ports.free_from(ports.free_from(ServicePorts::first, {}), {}), 15'000U);
}

}  // namespace
}  // namespace synod::services::core
