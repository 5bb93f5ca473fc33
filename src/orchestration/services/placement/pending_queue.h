// The apps that have instances waiting, in the order in which they are offered resources: by
// descending priority, then by name.
//
// Purity  Plain values; same calls, same answers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>

namespace synod::services::placement {

class PendingQueue {
 public:
  struct Position {
    std::uint32_t priority = UINT32_MAX;  // as it is made, before all apps
    std::string app;

    friend bool operator<(const Position& a, const Position& b) {
      return std::tie(b.priority, a.app) < std::tie(a.priority, b.app);
    }
  };

  // One more instance of the app waits. Returns its number among all that ever did.
  std::uint64_t enqueue(const std::string& app, std::uint32_t priority);
  std::uint64_t last_number() const { return last_number_; }
  // Does nothing unless the app waits.
  void set_priority(const std::string& app, std::uint32_t priority);
  void remove(const std::string& app);

  bool empty() const { return order_.empty(); }
  bool contains(const std::string& app) const { return priorities_.contains(app); }
  const std::set<Position>& positions() const { return order_; }
  // `position` need not be in the queue any more.
  std::optional<Position> after(const Position& position) const;

 private:
  std::set<Position> order_;
  std::map<std::string, std::uint32_t> priorities_;
  std::uint64_t last_number_ = 0;
};

}  // namespace synod::services::placement
