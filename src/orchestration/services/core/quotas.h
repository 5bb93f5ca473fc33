// What folders may want at most, and what is wanted there: instances times their size, the runs of
// jobs that have begun, and the copies of replicated volumes. What runs does not count, so that a
// change may be rolled out where everything is wanted that may be. What frameworks use in the role
// of the same name counts too.
//
// Invariant  Equal to what all apps would make anew (Core::check).
// Purity     Same calls, same answers.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/core/types.h"

namespace synod::services::core {

class Quotas {
 public:
  // In thousandths, by the names that quotas of roles use.
  static constexpr std::array<const char*, 6> names = {"cpus",      "mem",  "disk",
                                                       "instances", "apps", "limits.mem"};
  static constexpr std::size_t disk_index = 2;
  static constexpr std::size_t apps_index = 4;
  using Amounts = std::array<std::int64_t, names.size()>;
  using Limits = std::map<std::string, std::int64_t>;
  struct Folder {
    Limits limits;
    Amounts wanted = {};
    Amounts of_frameworks = {};

    friend bool operator==(const Folder&, const Folder&) = default;
  };

  bool empty() const { return folders_.empty(); }
  const std::map<std::string, Folder>& folders() const { return folders_; }
  bool has(const std::map<std::string, Limits>& limits) const;
  // Nothing is counted yet.
  void set(std::map<std::string, Limits> limits);
  // By role; replaces what was told before.
  void set_of_frameworks(const std::map<std::string, Amounts>& used);
  void forget_wanted();
  // `place`: "shop/web"; of a run of the job shop.web as well.
  void add(const std::string& place, const Amounts& amounts);
  void subtract(const std::string& place, const Amounts& amounts);

  // Of what a change would make of them: the first that would have more than it may, and more than
  // it has.
  struct Excess {
    std::string folder;
    std::size_t which = 0;  // of names
    std::int64_t would = 0;
    std::int64_t limit = 0;
  };
  std::optional<Excess> excess(const std::map<std::string, Amounts>& more) const;
  // The same of one more there.
  std::optional<Excess> excess(const std::string& place, const Amounts& more) const;

  // Of a run of a job: once it has begun.
  Amounts amounts_of(const App& app) const;
  // Its memory limit, lowered to what its namespace allows. Of a pod: the most for each container.
  std::int64_t memory_limit_of(const App& app) const;

  // The limit "priority" of its namespace, or else the default.
  std::int64_t priority_max(const App& app) const;
  // "" if its namespace allows the priority.
  std::string why_not_priority(const App& app) const;

  friend bool operator==(const Quotas&, const Quotas&) = default;

 private:
  std::map<std::string, Folder> folders_;
};

// Where it counts: "shop/web"; of a run of the job shop.web the same.
std::string folder_of(const App& app);
// "44 of its 40 cpus"
std::string in_words(const Quotas::Excess& excess);
// "38 are taken by web (20), api (12) and 3 others"; in thousandths, by app.
std::string taken_in_words(std::vector<std::pair<std::int64_t, std::string>> taken);

}  // namespace synod::services::core
