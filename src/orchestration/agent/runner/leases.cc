#include "orchestration/agent/runner/leases.h"

#include <algorithm>
#include <vector>

#include "orchestration/mesos/lease.h"
#include "orchestration/mesos/v1.h"

namespace synod::agent {
namespace {

constexpr Duration renewal_interval = Duration::seconds(1);
// A new task begins with the last renewal. Answers to pings keep that fresh, unless pings are rare.
constexpr Duration idle_renewal_interval = Duration::seconds(5);
// The executor's own SIGKILL comes first, and the scheduler waits two seconds.
constexpr Duration executor_head_start = Duration::millis(500);

}  // namespace

Leases::Leases(ports::Lane& lane, const core::Core& core, std::function<void()> request,
               Expired expired)
    : lane_(lane), core_(core), request_(std::move(request)), expired_(std::move(expired)) {}

Leases::~Leases() { lane_.cancel(timer_); }

void Leases::watch(const core::ContainerId& container) {
  const core::Executor* executor = core_.find(container);
  if (executor == nullptr || executor->spec.kind != core::ExecutorKind::command ||
      executor->tasks.empty()) {
    return;
  }
  ::mesos::v1::TaskInfo task;
  task.ParsePartialFromString(core_.tasks().at(executor->tasks.front()).spec.info);
  if (const auto length = mesos::lease_of(task)) {
    const Duration grace =
        std::clamp(Duration::nanos(task.kill_policy().grace_period().nanoseconds()), Duration(),
                   Duration::seconds(86'400));
    // After a restart only the executor knows the last renewal.
    leases_.try_emplace(container, Lease{*length, grace, renewed_.value_or(lane_.now())});
    tick_after(Duration());
  }
}

void Leases::renew(Instant asked) {
  renewed_ = std::max(asked, renewed_.value_or(asked));
  for (auto& [container, lease] : leases_) {
    if (lane_.now() < lease.start + lease.length) {
      lease.start = std::max(lease.start, asked);
    }
  }
  if (leases_.empty()) {
    tick_after(idle_renewal_interval);
  }
}

void Leases::tick_after(Duration pause) {
  lane_.cancel(timer_);
  timer_ = lane_.after(pause, [this] { tick(); });
}

void Leases::tick() {
  request_();
  std::erase_if(leases_, [this](const auto& one) { return core_.find(one.first) == nullptr; });
  Duration pause = leases_.empty() ? idle_renewal_interval : renewal_interval;
  std::vector<core::LimitReached> overdue;
  for (const auto& [container, lease] : leases_) {
    const Instant deadline = lease.start + lease.length + lease.grace + executor_head_start;
    if (deadline > lane_.now()) {
      pause = std::min(pause, deadline - lane_.now());
    } else {
      overdue.push_back({container,
                         "Killed because its node had no contact with a master for " +
                             std::to_string(lease.length.seconds()) + " s",
                         {},
                         core::TaskState::killed});
    }
  }
  tick_after(pause);
  for (core::LimitReached& event : overdue) {
    leases_.erase(event.container);
    expired_(std::move(event));
  }
}

}  // namespace synod::agent
