// A change that somebody asks for, looked at before anything of it is done: whether it can be, with
// which ports, in which steps. Where it names many apps, some are looked at at a time.
//
// Purity   Same calls, same answers.
// Memory   The change, and its plan. In turns: a catalog of its own.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/services/core/catalog.h"
#include "orchestration/services/core/core.h"

namespace synod::services::core {

class Draft {
 public:
  // At once: the core stands still until this is gone, and lends its own catalog. In turns it may
  // change between two looks, but for what its users want.
  enum class Looks { at_once, in_turns };

  Draft(const Core& core, Deploy change, Looks looks);
  Draft(const Draft&) = delete;
  Draft& operator=(const Draft&) = delete;

  // Looks at a little more. False: that was all, or it is refused.
  bool look();
  void look_at_all() {
    while (look()) {
    }
  }

  // Once it was looked at. Nullopt: it can be done.
  const std::optional<Reply>& refused() const { return refused_; }
  // Deployments that it takes apps from.
  const std::set<std::string>& locked() const { return locked_; }
  // Ports that are to be "any" have a number that nobody else has.
  Deploy& change() { return change_; }
  Plan& plan() { return plan_; }
  // Dependencies, to order its apps.
  std::size_t followed() const { return followed_; }
  // The core's catalog becomes what it is after the change.
  void keep_catalog();

 private:
  // What is looked at one after the other: so many, each by this.
  struct Part {
    std::size_t (Draft::*count)() const;
    void (Draft::*look)(std::size_t index);
  };
  static const std::vector<Part>& parts();

  std::size_t apps() const { return change_.apps.size(); }
  std::size_t removed() const { return change_.removed.size(); }
  std::size_t restarted() const { return change_.restarted.size(); }
  std::size_t groups() const { return change_.groups.size(); }
  std::size_t ordered() const { return plan_.left.size() > 1 ? apps() + restarted() : 0; }
  std::size_t once() const { return 1; }
  // Runs of jobs wait where they are too many.
  bool counts() const { return !core_.quotas_.empty() && !change_.passing; }
  std::size_t counted_apps() const { return counts() ? apps() : 0; }
  std::size_t counted_removed() const { return counts() ? removed() : 0; }
  GroupChanges::const_reference group(std::size_t index);

  void refuse(const std::string& why);
  void look_for_lock(const std::string& name, bool is_the_same);
  bool stays_in_its_deployment(const std::string& name) const;
  void set(const std::string& name, Catalog::Item item);

  void judge_app(std::size_t index);
  void judge_removed(std::size_t index);
  void judge_restarted(std::size_t index);
  void arrange_removed(std::size_t index);
  void arrange_group(std::size_t index);
  void arrange_app(std::size_t index);
  void place_app(std::size_t index);
  void place_group(std::size_t index);
  void count_app(std::size_t index);
  void count_removed(std::size_t index);
  void add_to_quotas(const App& app, int factor);
  void judge_whole(std::size_t index);
  void note_ports(std::size_t index);
  void number_ports(std::size_t index);
  void plan_removed(std::size_t index);
  void plan_app(std::size_t index);
  void plan_restarted(std::size_t index);
  void order(std::size_t index);
  void plan_whole(std::size_t index);
  void add(Action::Kind kind, const std::string& name);
  void go_on_with(const Plan& under_way, const std::string& name);

  const Core& core_;
  Deploy change_;
  Plan plan_;
  std::optional<Reply> refused_;
  std::set<std::string> locked_;

  Catalog own_;  // in turns
  Catalog& catalog_;
  std::optional<Trial> trial_;  // at once
  Depths depths_;

  std::size_t part_ = 0;
  std::size_t next_ = 0;  // of the part
  GroupChanges::const_iterator group_;
  std::map<std::string, Quotas::Amounts> more_;  // that folders with quotas would want
  std::set<std::uint32_t> ports_;                // that the change names
  std::uint32_t next_port_ = ServicePorts::first;
  std::vector<Action> stops_;
  std::vector<Action> starts_;
  std::map<std::size_t, std::vector<Action>> by_depth_;
  std::size_t followed_ = 0;
};

}  // namespace synod::services::core
