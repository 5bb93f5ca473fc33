#include "orchestration/services/core/scaling/rescaling.h"

#include <algorithm>

namespace synod::services::core {

// A change of many apps compares with the quotas as they were when it began.
bool Rescaling::is_possible(const Core& core, const Core::Entry& entry) {
  return entry.app.autoscale && entry.app.instances != 0 && !entry.removed && !entry.is_unseen &&
         entry.suspensions.empty() && !core.is_taking();
}

std::uint32_t Rescaling::within_quota(const Core& core, const App& app, std::uint32_t wanted) {
  App added = app;
  std::uint32_t fits = std::min(app.instances, wanted);
  while (fits < wanted) {
    const std::uint32_t middle = wanted - ((wanted - fits) / 2);
    added.instances = middle - app.instances;
    Quotas::Amounts more = core.quotas().amounts_of(added);
    more[Quotas::apps_index] = 0;  // the app itself is counted already
    if (core.quotas().excess(app.name, more)) {
      wanted = middle - 1;
    } else {
      fits = middle;
    }
  }
  return fits;
}

bool Rescaling::is_growing(const Core::Entry& entry) {
  if (!entry.app.autoscale) {
    return false;
  }
  std::uint32_t ready = 0;
  for (const auto& [index, instance] : entry.instances) {
    if (Core::is_good(entry, instance)) {
      ++ready;
    } else if (entry.places.contains(index) && (instance.restarts != 0 || !instance.last.empty())) {
      return false;
    }
  }
  return ready >= entry.app.autoscale->min;
}

void Rescaling::apply(Core& core, const Rescale& event, Effects& effects) {
  const auto found = core.apps_.find(event.app);
  if (found == core.apps_.end() || !is_possible(core, found->second)) {
    return;
  }
  Core::Entry& entry = found->second;
  const std::uint32_t count = within_quota(core, entry.app, event.instances);
  if (count == entry.app.instances || count == 0) {
    return;
  }
  effects.emplace_back(Note{event.app, 0, "autoscaled",
                            "autoscaled from " + std::to_string(entry.app.instances) + " to " +
                                std::to_string(count) + ": " + event.why,
                            "", ""});
  core.count_wanted(entry.app, false);
  entry.app.instances = count;
  core.count_wanted(entry.app, true);
  if (entry.former) {
    entry.held = count;  // of the old version, while its change waits
  }
  core.store(entry);
  core.wait_anew(entry);
  core.offers_.want_again();
}

void Core::on(const Rescale& event, Effects& effects) { Rescaling::apply(*this, event, effects); }

}  // namespace synod::services::core
