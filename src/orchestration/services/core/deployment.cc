#include "orchestration/services/core/deployment.h"

#include <algorithm>

namespace synod::services::core {
namespace {

std::pair<std::size_t, std::size_t> first_undone(const Plan& plan) {
  auto [step, action] = plan.reached;
  for (; step < plan.steps.size(); ++step, action = 0) {
    for (; action < plan.steps[step].size(); ++action) {
      const Action& one = plan.steps[step][action];
      if (one.kind != Action::Kind::start && plan.left.contains(one.app)) {
        return {step, action};
      }
    }
  }
  return {step, 0};
}

}  // namespace

const char* to_string(Action::Kind kind) {
  switch (kind) {
    case Action::Kind::start: return "StartApplication";
    case Action::Kind::scale: return "ScaleApplication";
    case Action::Kind::restart: return "RestartApplication";
    case Action::Kind::stop: return "StopApplication";
  }
  return "";
}

std::size_t current_step(const Plan& plan) { return first_undone(plan).first; }

std::size_t go_on(Plan* plan) {
  plan->reached = first_undone(*plan);
  return plan->reached.first;
}

const Then* at(const Versions& versions, std::int64_t at_ms) {
  const auto later = std::upper_bound(versions.begin(), versions.end(), at_ms,
                                      [](std::int64_t t, const Then& v) { return t < v.at_ms; });
  return later == versions.begin() ? nullptr : &*(later - 1);
}

std::optional<std::vector<std::string>> at(const GroupVersions& versions, std::int64_t at_ms) {
  // What is older than all that is kept was like the oldest.
  const bool begins_before = versions.size() == versions_max;
  const GroupThen* then = begins_before ? &versions.front() : nullptr;
  for (const GroupThen& one : versions) {
    then = one.at_ms <= at_ms ? &one : then;
  }
  return then == nullptr ? std::nullopt : then->dependencies;
}

}  // namespace synod::services::core
