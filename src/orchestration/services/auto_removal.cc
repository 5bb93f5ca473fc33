#include "orchestration/services/auto_removal.h"

#include <algorithm>

#include "platform/ports/entropy.h"

namespace synod::services {
namespace {

// A client that is still there reads why it has ended first.
constexpr Duration auto_removal_delay = Duration::seconds(5);

bool is_due_for_removal(const core::Core::Entry& entry, Instant now) {
  if (entry.removed || !core::runs_once(entry.app) || entry.instances.empty()) {
    return false;
  }
  const auto label = entry.app.labels.find("synod.auto-remove");
  return label != entry.app.labels.end() && label->second == "true" &&
         std::ranges::all_of(entry.instances, [now](const auto& one) {
           return core::is_over(one.second.phase) && now - one.second.since >= auto_removal_delay;
         });
}

}  // namespace

void AutoRemoval::lead() {
  lane_.after(auto_removal_delay, scope_.wrap([this] {
    remove_ended();
    lead();
  }));
}

void AutoRemoval::remove_ended() {
  core::Deploy change;
  for (const auto& [name, entry] : core_.apps()) {
    if (is_due_for_removal(entry, lane_.now())) {
      change.removed.push_back(name);
    }
  }
  if (change.removed.empty() || core_.is_taking()) {
    return;
  }
  change.now = lane_.now();
  change.id = to_string(lane_.entropy().uuid());
  change.at_ms = std::max(lane_.wall().millis, core_.next_version_ms());
  change.force = true;
  change.by = "the app scheduler";
  submit_(change);
}

}  // namespace synod::services
