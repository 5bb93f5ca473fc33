// The one rule for stopping healthy instances. Preemption, drains, rebalancing, rolling updates
// and operations all ask it, and it counts what any of them has decided to stop.
//
// Source  docs/priorities.md.
// Purity  Same calls, same answers.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/placement/preemption.h"

namespace synod::services::core {

enum class Purpose : std::uint8_t {
  required,    // a drain, an operation, or another app's missing instance
  surge,       // another app's extra instance, whose predecessor still serves
  own_update,  // which may always stop one instance, or it could never proceed
};

using TaskIds = std::set<std::string>;

// Chosen as victims, and perhaps not marked yet.
TaskIds nominated_victims(const Core& core);

// The ready instances of one app. An instance and its replacement count as one.
class Availability {
 public:
  // `gone`: tasks that count as stopped.
  Availability(const Core& core, const Core::Entry& entry, const TaskIds& gone);

  std::int64_t ready() const { return std::ssize(places_); }
  std::int64_t minimum(Purpose purpose) const;
  bool counts(const std::string& task) const { return tasks_.contains(task); }
  bool allows(const Instance& instance, Purpose purpose) const;
  // It counts as stopped from now on.
  void take(const std::string& task);

 private:
  std::int64_t desired_;
  std::int64_t min_available_;
  std::int64_t surge_minimum_;
  bool is_unconfirmed_;
  std::map<std::string, std::uint32_t> tasks_;  // their places
  std::map<std::uint32_t, int> places_;         // how many of these tasks each has
};

// Empty if these places may all stop now; else why not, in a sentence that names the app.
std::string why_not_evict(const Core& core, const Core::Entry& entry,
                          const std::set<std::uint32_t>& places);

// Whether a preemptor may take the app below its minAvailable. That field protects no better than
// the highest priority of its namespace would, or any team could exempt itself from preemption.
bool overrides_minimum(const Core& core, const App& victim, std::uint32_t priority);

// Whether it would run beside an instance that serves and may stay where it is.
Purpose purpose_of(const Core::Entry& entry, const Instance& waiting);
// From when on the instance may preempt; Instant::max() if not as things are.
Instant preempts_from(const Core::Entry& entry, const Instance& waiting);

// The rule over all apps, for one plan or dry run. The core may change between calls.
class EvictionBudget {
 public:
  explicit EvictionBudget(const Core& core) : core_(&core), gone_(nominated_victims(core)) {}

  // Those of one node's candidates that may all be stopped for the request, each with its harm.
  std::vector<placement::Candidate> rate(std::vector<placement::Candidate> candidates,
                                         const placement::Request& request, Purpose purpose);
  void take(const std::string& task);
  bool has_taken(const std::string& task) const { return gone_.contains(task); }
  const Availability& of(const Core::Entry& entry);

 private:
  struct Counted {
    std::uint64_t revision = 0;
    Availability availability;
  };

  const Core* core_;
  TaskIds gone_;
  std::map<std::string, Counted> apps_;
};

// "preempted by web", for texts that all who see the victim can read. It names no app of another
// namespace.
std::string preemption_text(const App& victim, const std::string& preemptor);

}  // namespace synod::services::core
