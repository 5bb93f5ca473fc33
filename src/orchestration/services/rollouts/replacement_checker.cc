#include "orchestration/services/rollouts/replacement_checker.h"

#include <algorithm>
#include <vector>

#include "orchestration/services/forecast/replacement_forecast.h"
#include "orchestration/services/known_secrets.h"
#include "orchestration/services/spec/walls.h"

namespace synod::services {
namespace {

constexpr Duration replacement_check_retry = Duration::millis(500);

// Its tasks run on after a secret is deleted or a limit is lowered, but no new one starts.
std::string why_no_launch(const rights::Doors& rules, const core::App& app) {
  const std::string place = "/" + app.name;
  const auto walls = access::Pass({}, rules.book(), 0).walls_at(place);
  const auto beyond = walls ? why_beyond(*walls, app) : std::nullopt;
  return beyond ? *beyond : why_no_secrets(rules.book().get(), app, place);
}

}  // namespace

void ReplacementChecker::look() {
  if (!core_.unchecked().empty() && callbacks_.may_act() && !std::exchange(is_busy_, true)) {
    lane_.after(std::max(not_before_ - lane_.now(), Duration()), scope_.wrap([this] { begin(); }));
  }
}

// Who asks later gets a later snapshot.
void ReplacementChecker::begin() {
  callbacks_.snapshots(
      forecast::Freshness::current,
      scope_.wrap([this, asked = core_.unchecked()](const forecast::SnapshotPtr& snapshot) {
        // A larger cluster is asked about less often.
        not_before_ =
            lane_.now() + (snapshot == nullptr ? replacement_check_retry
                                               : Duration::millis(std::ssize(snapshot->nodes)));
        if (snapshot != nullptr && callbacks_.may_act()) {
          answer(*snapshot, asked);
        }
        is_busy_ = false;
        look();
      }));
}

void ReplacementChecker::answer(const forecast::Snapshot& snapshot,
                                const core::Core::Unchecked& asked) {
  lane_.working_on("the check of replacements");
  forecast::ReplacementForecast forecast(core_, snapshot);
  std::vector<core::ReplacementsChecked> answers;
  for (const auto& [name, tasks] : asked) {
    core::ReplacementsChecked checked{lane_.now(), name, 0, {}};
    if (const auto found = core_.apps().find(name); found != core_.apps().end()) {
      const core::Core::Entry& entry = found->second;
      checked.version = entry.app.version;
      if (const std::string why = why_no_launch(rules_, entry.app); why.empty()) {
        checked.obstacles = forecast.obstacles(entry, tasks);
      } else {
        for (const std::string& task : tasks) {
          checked.obstacles[task] = why;
        }
      }
    }
    answers.push_back(std::move(checked));
  }
  for (const core::ReplacementsChecked& checked : answers) {
    callbacks_.submit(checked);
  }
}

}  // namespace synod::services
