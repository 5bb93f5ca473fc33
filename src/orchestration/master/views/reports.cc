#include "orchestration/master/views/reports.h"

#include <algorithm>

#include "orchestration/mesos/internal.h"
#include "orchestration/operations/core/release.h"
#include "orchestration/translate/task_state.h"

namespace synod::master {

namespace {

constexpr double mib = 1024.0 * 1024.0;
constexpr std::int64_t sample_every_ms = 60'000;
constexpr std::size_t samples_max = 60;

double mib_between(std::uint64_t total, std::uint64_t free) {
  return total > free ? static_cast<double>(total - free) / mib : 0.0;
}

UsedBy used_by(const mesos::v1::ResourceStatistics& now, const UsedBy* before) {
  UsedBy out;
  out.at_seconds = now.timestamp();
  out.cpu_seconds = now.cpus_user_time_secs() + now.cpus_system_time_secs();
  out.mem_mib = static_cast<double>(now.mem_rss_bytes()) / mib;
  if (before == nullptr) {
    return out;
  }
  if (out.at_seconds > before->at_seconds) {
    out.cpus = (out.cpu_seconds - before->cpu_seconds) / (out.at_seconds - before->at_seconds);
  } else {
    out.cpus = before->cpus;  // a crowded agent repeats its last measurement
  }
  out.lately = before->lately;
  const auto at_ms = static_cast<std::int64_t>(out.at_seconds * 1000);
  if (out.lately.empty() || at_ms - out.lately.back().at_ms >= sample_every_ms) {
    if (out.lately.size() >= samples_max) {
      out.lately.erase(out.lately.begin());
    }
    out.lately.push_back({at_ms, static_cast<float>(out.cpus), static_cast<float>(out.mem_mib)});
  }
  return out;
}

void take_usage(const mesos::internal::AgentCall::Usage& usage, AgentReport& out) {
  const auto& machine = usage.machine();
  out.cpus_used = static_cast<double>(machine.cpu_busy_permille()) / 1000.0;
  out.mem_used_mib = mib_between(machine.mem_total_bytes(), machine.mem_available_bytes());
  out.disk_used_mib = mib_between(machine.disk_total_bytes(), machine.disk_free_bytes());
  if (machine.disk_total_bytes() != 0) {
    out.disk_free_percent = machine.disk_free_bytes() * 100 / machine.disk_total_bytes();
  }
  std::map<AgentReport::Key, UsedBy> executors;
  for (const auto& executor : usage.executors()) {
    const AgentReport::Key key{{executor.framework_id().value()}, executor.executor_id().value()};
    const auto before = out.executors.find(key);
    executors[key] =
        used_by(executor.statistics(), before == out.executors.end() ? nullptr : &before->second);
  }
  out.executors = std::move(executors);
  out.launches.clear();
  for (const auto& launch : usage.launches()) {
    out.launches[{{launch.framework_id().value()}, launch.task_id().value()}] = launch.progress();
  }
  if (usage.tasks_size() > 0) {
    out.task_pids.clear();
  }
  out.may_be_root.clear();
  for (const auto& task : usage.tasks()) {
    if (task.may_be_root()) {
      out.may_be_root.insert({{task.framework_id().value()}, task.task_id().value()});
    }
    out.task_pids[{{task.framework_id().value()}, task.task_id().value()}] = task.pid();
  }
}

void take_update(const mesos::internal::StatusUpdate& update, AgentReport& out) {
  const AgentReport::Key key{{update.framework_id().value()}, update.status().task_id().value()};
  out.launches.erase(key);  // what it waited for is past
  if (core::is_terminal(translate::task_state_from(update.latest_state()))) {
    out.task_pids.erase(key);
  } else if (update.status().container_status().has_executor_pid()) {
    out.task_pids[key] = update.status().container_status().executor_pid();
  }
}

}  // namespace

AgentReport& AgentReports::change(Kept& kept) {
  now_.reset();
  if (std::exchange(kept.is_shared, false)) {
    kept.report = std::make_shared<AgentReport>(*kept.report);
  }
  return *kept.report;
}

std::shared_ptr<const Reports> AgentReports::now() {
  if (now_ == nullptr) {
    auto now = std::make_shared<Reports>();
    for (const auto& [agent, stream] : streams_) {
      if (const auto kept = reports_.find(stream); kept != reports_.end()) {
        kept->second.is_shared = true;
        now->reports_.emplace_hint(now->reports_.end(), agent, kept->second.report);
      }
    }
    now_ = std::move(now);
  }
  return now_;
}

void AgentReports::subscribed(core::Stream stream, const mesos::internal::AgentCall& call,
                              const ports::Address& peer) {
  AgentReport& report = change(reports_[stream]);
  report.pid = call.subscribe().pid();
  report.one_user = call.subscribe().one_user();
  report.has_teams = has_teams_;
  const std::string& program = call.versions().program();
  report.version = program.substr(program.find(' ') + 1);
  const auto& features = call.versions().features();
  report.is_outdated = !std::ranges::contains(features, gated_release);
  report.ip = call.subscribe().has_ip() ? call.subscribe().ip() : peer.host;
  report.is_elsewhere = !ports::is_loopback(peer);
  report.port = static_cast<std::uint16_t>(call.subscribe().agent_info().port());
  for (const auto& task : call.subscribe().tasks()) {
    for (const auto& status : task.statuses()) {
      if (status.container_status().has_executor_pid()) {
        report.task_pids[{{task.framework_id().value()}, task.task_id().value()}] =
            status.container_status().executor_pid();
      }
    }
  }
}

void AgentReports::set_teams(bool has_teams) {
  if (std::exchange(has_teams_, has_teams) == has_teams) {
    return;
  }
  for (auto& [stream, kept] : reports_) {
    change(kept).has_teams = has_teams;
  }
}

const AgentReport* AgentReports::any_outdated() const {
  for (const auto& [stream, kept] : reports_) {
    if (kept.report->is_outdated) {
      return kept.report.get();
    }
  }
  return nullptr;
}

void AgentReports::registered(core::Stream stream, const core::AgentId& agent) {
  streams_[agent] = stream;
  change(reports_[stream]).agent = agent;
}

void AgentReports::heard(core::Stream stream, const mesos::internal::AgentCall& call) {
  auto it = reports_.find(stream);
  if (it == reports_.end()) {
    return;
  }
  if (call.has_usage()) {
    take_usage(call.usage(), change(it->second));
  } else if (call.has_update()) {
    take_update(call.update().update(), change(it->second));
  }
}

void AgentReports::closed(core::Stream stream) {
  const auto report = reports_.find(stream);
  if (report == reports_.end()) {
    return;
  }
  now_.reset();
  // The agent may have another stream by now.
  const auto current = streams_.find(report->second.report->agent);
  if (current != streams_.end() && current->second == stream) {
    streams_.erase(current);
  }
  reports_.erase(report);
}

core::Stream AgentReports::stream_of(const core::AgentId& agent) const {
  const auto it = streams_.find(agent);
  return it == streams_.end() ? core::Stream() : it->second;
}

const AgentReport* AgentReports::find(const core::AgentId& agent) const {
  auto stream = streams_.find(agent);
  auto it = stream == streams_.end() ? reports_.end() : reports_.find(stream->second);
  return it == reports_.end() ? nullptr : it->second.report.get();
}

}  // namespace synod::master
