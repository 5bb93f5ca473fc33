#include "orchestration/services/explain/past_runs.h"

#include <algorithm>

namespace synod::services {

void PastRuns::add(Place place, std::uint64_t before, PastRun run) {
  std::deque<PastRun>& runs = runs_[std::move(place)];
  run.number = std::max(before, runs.empty() ? 0 : runs.back().number) + 1;
  runs.push_back(std::move(run));
  ++count_;
  while (runs.size() > 1 && (runs.size() > of_place_max || count_ > all_max)) {
    runs.pop_front();
    --count_;
  }
}

void PastRuns::forget(const std::string& app) {
  for (auto it = runs_.lower_bound({app, 0}); it != runs_.end() && it->first.first == app;) {
    count_ -= it->second.size();
    it = runs_.erase(it);
  }
}

const std::deque<PastRun>& PastRuns::of(const Place& place) const {
  static const std::deque<PastRun> none;
  const auto it = runs_.find(place);
  return it == runs_.end() ? none : it->second;
}

const PastRun* PastRuns::last_failure(const Place& place) const {
  const std::deque<PastRun>& runs = of(place);
  const auto it =
      std::find_if(runs.rbegin(), runs.rend(), [](const PastRun& run) { return run.failed; });
  return it == runs.rend() ? nullptr : &*it;
}

}  // namespace synod::services
