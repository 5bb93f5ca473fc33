#include "orchestration/controllers/autoscale/core/scaler.h"

#include <algorithm>
#include <utility>

namespace synod::autoscale {
namespace {

constexpr std::int64_t one_instance = 1000;
constexpr std::int64_t tolerated_demand = 1100;
constexpr Duration stale_after = Duration::seconds(8);
// Three of the batches in which nodes report. Now and then a fourth one falls into it, or CPU use
// has a spike: a demand counts only once it has lasted.
constexpr Duration request_span = Duration::seconds(15);
constexpr Duration must_last = Duration::seconds(3);
// Throttled instances hide how much more is needed.
constexpr std::int64_t throttled_growth = 3;

// Keeps the newest entry that is at least that old. False if there is none.
template <typename Series>
bool trim_to(Series& series, Instant oldest) {
  while (series.size() > 1 && series[1].first <= oldest) {
    series.pop_front();
  }
  return series.front().first <= oldest;
}

std::uint32_t count_for(std::int64_t demand, const services::core::Autoscale& policy) {
  return static_cast<std::uint32_t>(
      std::clamp<std::int64_t>((demand + one_instance - 1) / one_instance, policy.min, policy.max));
}

Decision grow(const Observation& seen, std::uint32_t wanted, const std::string& why) {
  if (wanted == seen.instances) {
    return {wanted, "AtMaximum", why + "; it has its maximum"};
  }
  if (wanted > seen.allowed) {
    return {std::max(seen.allowed, seen.instances), "QuotaReached",
            why + "; a quota does not allow " + std::to_string(wanted) + " instances"};
  }
  return {wanted, "ScaledUp", why};
}

}  // namespace

void Scaler::read_meters(const Observation& seen) {
  auto before = std::exchange(meters_, {});
  for (const Task& task : seen.tasks) {
    if (!task.is_warm || !task.usage) {
      continue;
    }
    const Sample& sample = *task.usage;
    Meter meter{sample, seen.now};
    if (const auto known = before.find(task.id); known != before.end()) {
      const Sample& last = known->second.last;
      if (sample.at_ms == last.at_ms) {
        meter = known->second;
      } else if (sample.at_ms > last.at_ms && sample.used_ms >= last.used_ms) {
        meter.cpus_milli = (sample.used_ms - last.used_ms) * 1000 / (sample.at_ms - last.at_ms);
      }
    }
    if (seen.now - meter.heard_at > stale_after) {
      meter.cpus_milli.reset();
    }
    meters_.emplace(task.id, meter);
  }
}

Scaler::Load Scaler::cpu_load(const Observation& seen) const {
  std::int64_t measured = 0;
  std::int64_t sum = 0;
  for (const auto& [id, meter] : meters_) {
    measured += meter.cpus_milli ? 1 : 0;
    sum += meter.cpus_milli.value_or(0);
  }
  if (measured == 0 || seen.cpus_milli <= 0) {
    return {0, false, "no instance has reported its CPU use"};
  }
  const std::int64_t permille = sum * 1000 / measured / seen.cpus_milli;
  std::int64_t each = permille * 100 / seen.policy.cpu_percent;
  const std::int64_t of_limit =
      sum * 100 / measured / std::max(seen.cpus_limit_milli, seen.cpus_milli);
  if (each > tolerated_demand && of_limit >= 95 && of_limit <= 105) {
    each = std::max(each, throttled_growth * one_instance);
  }
  // What a rollout runs in addition is no demand.
  return {each * std::min<std::int64_t>(measured, seen.instances),
          measured == std::ssize(seen.tasks),
          "CPU use is " + std::to_string(permille / 10) + "%, and the target is " +
              std::to_string(seen.policy.cpu_percent) + "%"};
}

Scaler::Load Scaler::memory_load(const Observation& seen) const {
  std::int64_t measured = 0;
  std::int64_t sum = 0;
  for (const auto& [id, meter] : meters_) {
    if (seen.now - meter.heard_at <= stale_after) {
      ++measured;
      sum += meter.last.mem_milli;
    }
  }
  if (measured == 0 || seen.mem_milli <= 0) {
    return {0, false, "no instance has reported its memory use"};
  }
  const std::int64_t permille = sum * 1000 / measured / seen.mem_milli;
  return {permille * 100 / seen.policy.memory_percent *
              std::min<std::int64_t>(measured, seen.instances),
          measured == std::ssize(seen.tasks),
          "memory use is " + std::to_string(permille / 10) + "%, and the target is " +
              std::to_string(seen.policy.memory_percent) + "%"};
}

Scaler::Load Scaler::request_load(const Observation& seen) {
  requests_.emplace_back(seen.now, static_cast<std::int64_t>(seen.requests));
  const bool is_whole = trim_to(requests_, seen.now - request_span);
  const Duration span = std::max(request_span, seen.now - requests_.front().first);
  const std::int64_t rate_milli =
      (requests_.back().second - requests_.front().second) * 1'000'000 / span.millis();
  // An app that is down gets no requests, whatever its users want.
  return {rate_milli / seen.policy.requests_per_second,
          is_whole && seen.are_nodes_heard && std::ranges::any_of(seen.tasks, &Task::is_warm),
          std::to_string(rate_milli / 1000) + " requests a second, and the target is " +
              std::to_string(seen.policy.requests_per_second) + " for each instance"};
}

Scaler::Load Scaler::lasting_load(const Observation& seen) {
  read_meters(seen);
  const Load none{-1, true};
  const Load cpu = seen.policy.cpu_percent == 0 ? none : cpu_load(seen);
  const Load requests = seen.policy.requests_per_second == 0 ? none : request_load(seen);
  const Load memory = seen.policy.memory_percent == 0 ? none : memory_load(seen);
  Load load = std::ranges::max({requests, cpu, memory}, {}, &Load::demand);
  recent_.emplace_back(seen.now, load.demand);
  const bool has_lasted = trim_to(recent_, seen.now - must_last);
  load.is_complete = cpu.is_complete && memory.is_complete && requests.is_complete && has_lasted;
  const std::uint32_t unplaced = seen.are_nodes_heard ? std::min(seen.unplaced, seen.instances) : 0;
  expected_ =
      std::min<std::size_t>(std::max(expected_, seen.tasks.size()), seen.instances - unplaced);
  if (std::cmp_less(std::ranges::count(seen.tasks, true, &Task::is_warm), expected_)) {
    load.is_complete = false;
    load.text += "; an instance is lost or not ready";
  }
  load.demand = has_lasted ? std::ranges::min(recent_, {}, &Series::value_type::second).second : 0;
  return load;
}

Decision Scaler::decide(const Observation& seen) {
  const services::core::Autoscale& policy = seen.policy;
  if (last_ && (last_->policy != policy || seen.now - last_->now > stale_after)) {
    *this = Scaler();
  }
  const Load load = lasting_load(seen);
  if (!last_ || last_->instances != seen.instances || !load.is_complete || seen.is_rolling_out) {
    calm_since_ = seen.now;
  }
  last_ = Observation{seen.now, policy, seen.instances};
  const Duration window = Duration::seconds(policy.scale_down_after_s);
  std::erase_if(peaks_, [&](const auto& one) {
    return one.second <= load.demand || seen.now - one.first > window;
  });
  peaks_.emplace_back(seen.now, load.demand);

  if (seen.instances > policy.max) {
    return {policy.max, "ScaledDown", "its maximum is " + std::to_string(policy.max)};
  }
  if (load.demand > tolerated_demand * seen.instances) {
    return grow(seen, count_for(load.demand, policy), load.text);
  }
  if (seen.instances < policy.min) {
    return grow(seen, policy.min, "its minimum is " + std::to_string(policy.min));
  }
  if (!load.is_complete) {
    return {seen.instances, "MissingData",
            load.text + "; it does not shrink while measurements are missing"};
  }
  if (count_for(load.demand, policy) >= seen.instances) {
    return {seen.instances, "Steady", load.text};
  }
  // A load that has only just returned counts too.
  const std::uint32_t needed =
      count_for(std::max(peaks_.front().second, recent_.back().second), policy);
  if (needed < seen.instances && seen.now - calm_since_ >= window) {
    return {needed, "ScaledDown", load.text};
  }
  return {seen.instances, "Stabilizing",
          load.text + "; it shrinks after " + std::to_string(policy.scale_down_after_s) +
              " s of lower load without a rollout"};
}

}  // namespace synod::autoscale
