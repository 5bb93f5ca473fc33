// Rows of apps for those who follow what changes: made anew only for what did, and a few at a time.
//
// Whoever changes an app says so; what changes without a word (what others say of room, a pause
// that ends) is found by looking at some apps in turn, first at those that are not as wanted.
//
// Threads  Confined to its Lane.
// Memory   A name for each app that is not as wanted, or whose row is to be made.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/explain/views_why.h"
#include "platform/json/rows.h"

namespace synod::services {

class AppRows {
 public:
  explicit AppRows(const core::Core& core) : core_(core) {}

  void changed(const std::string& app) { stale_.insert(app); }
  void all_changed();
  // Chooses some of the others, which may have changed unheard.
  void look_around();
  // Makes the next row; false if none is left to be made.
  bool make_one(const Surroundings& around, json::Rows& to);
  bool is_done() const { return stale_.empty() && queued_.empty(); }

 private:
  void queue_stale();

  const core::Core& core_;
  std::set<std::string> stale_;
  std::vector<std::pair<std::int64_t, std::string>> queued_;  // the next one is last
  std::set<std::string> unsettled_;  // apps whose rows say why they are not as wanted
  std::string looked_at_;            // the last of `unsettled_` and of all that was chosen
  std::string looked_at_of_all_;
};

}  // namespace synod::services
