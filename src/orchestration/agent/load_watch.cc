#include "orchestration/agent/load_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <sstream>

#include "orchestration/agent/os/kernel_file.h"
#include "orchestration/agent/runner/limits.h"
#include "orchestration/mesos/v1.h"

namespace synod::agent {

namespace {

bool holds_revocable(const core::Core& core, const core::Executor& executor) {
  const auto has_some = [](const auto& message) {
    return std::any_of(message.resources().begin(), message.resources().end(),
                       [](const auto& resource) { return resource.has_revocable(); });
  };
  const ExecutorMessages messages(core, executor);
  return has_some(messages.executor) ||
         std::any_of(messages.tasks.begin(), messages.tasks.end(), has_some);
}

// As its framework knows it: the tasks of a group have one in common.
const core::ContainerId& told_container(const core::Executor& executor) {
  return executor.spec.group ? executor.spec.group->container : executor.container;
}

}  // namespace

std::optional<std::string> why_overloaded(const Oversubscription& options,
                                          const std::string& loadavg) {
  double of_one = 0;
  double of_five = 0;
  double of_fifteen = 0;
  std::istringstream(loadavg) >> of_one >> of_five >> of_fifteen;
  const auto above = [](int minutes, double load,
                        std::optional<double> most) -> std::optional<std::string> {
    if (!most || load <= *most) {
      return std::nullopt;
    }
    return fmt::format("Container preempted: the machine's load over {} minutes is {}, above {}",
                       minutes, load, *most);
  };
  const auto why = above(5, of_five, options.load_5min_max);
  return why ? why : above(15, of_fifteen, options.load_15min_max);
}

void LoadWatch::look() {
  if ((!options_.load_5min_max && !options_.load_15min_max) || ports_.lane.now() < next_look_) {
    return;
  }
  next_look_ = ports_.lane.now() + options_.interval_min;
  auto back = scope_.wrap([this](const Result<Bytes>& loadavg) {
    if (!loadavg) {
      ports_.lane.log().warning("agent", "the load is not known: {}", loadavg.error().message);
    } else if (const auto why = why_overloaded(options_, *loadavg)) {
      end_revocable(*why);
    }
  });
  ports_.journal_lane.post([disk = &ports_.disk, lane = &ports_.lane, back] {
    lane->post(
        [back, loadavg = read_kernel_file(*disk, "/proc/loadavg")]() mutable { back(loadavg); });
  });
}

void LoadWatch::end_revocable(const std::string& why) {
  const auto runs_on = [](const core::Executor& executor) {
    return executor.process && executor.state != core::ExecutorState::ending;
  };
  std::set<core::ContainerId> doomed;
  for (const auto& [key, executor] : core_.executors()) {
    if (runs_on(executor) && holds_revocable(core_, executor)) {
      doomed.insert(told_container(executor));
    }
  }
  ::mesos::v1::TaskStatus status;
  status.set_reason(::mesos::v1::TaskStatus::REASON_CONTAINER_PREEMPTED);
  std::vector<core::LimitReached> ends;  // each that is reported changes the core's lists
  for (const auto& [key, executor] : core_.executors()) {
    if (runs_on(executor) && doomed.contains(told_container(executor))) {
      ends.push_back(
          {executor.container, why, status.SerializePartialAsString(), core::TaskState::gone});
    }
  }
  executors_ended_ += doomed.size();
  for (const core::LimitReached& end : ends) {
    report_(end);
  }
}

}  // namespace synod::agent
