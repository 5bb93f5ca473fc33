#include "orchestration/master/views/overview_rows.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/master/protocol/document_parts.h"
#include "orchestration/master/views/overview.h"
#include "orchestration/master/views/why.h"
#include "orchestration/mesos/last_line.h"
#include "orchestration/translate/amounts.h"
#include "platform/ports/address.h"

namespace synod::master {

namespace {

constexpr std::size_t ended_tasks_max = 100;

double amount(const resources::Resources& resources, std::string_view name) {
  return translate::milli_to_double(resources.scalar(name));
}

// Revocable amounts are no room that a machine has, and none that apps could use.
void write_amounts(json::Writer& out, const char* name, const resources::Resources& all) {
  const resources::Resources resources = all.nonrevocable();
  out.key(name).begin_object();
  for (const char* scalar : {"cpus", "mem", "disk"}) {
    out.field(scalar, amount(resources, scalar));
  }
  if (resources.scalar("gpus") > 0) {
    out.field("gpus", amount(resources, "gpus"));
  }
  out.field("ports", resources::to_string(resources.ranges("ports"))).end_object();
}

const char* state_of(const core::AgentView& agent) {
  if (agent.state == core::AgentView::State::connected && is_silent(agent)) {
    return "disconnected";  // its connection stands, and nobody answers at its other end
  }
  switch (agent.state) {
    case core::AgentView::State::connected:
      return !agent.drain                                      ? "active"
             : agent.drain->ends_tasks && !agent.tasks.empty() ? "draining"
                                                               : "deactivated";
    case core::AgentView::State::disconnected: return "disconnected";
    case core::AgentView::State::recovered:
    case core::AgentView::State::admitting: return "recovering";
  }
  return "recovering";
}

std::string note_of(const core::AgentView& agent) {
  if (agent.over_committed) {
    return "it is overcommitted";
  }
  if (!agent.drain || !agent.why_not.empty()) {
    return agent.why_not;
  }
  const std::string since = "by an operator since " + clock_text(agent.drain->since);
  return agent.tasks.empty() ? since
                             : fmt::format("{}, {} task{} left", since, agent.tasks.size(),
                                           agent.tasks.size() == 1 ? "" : "s");
}

const char* state_of(const core::FrameworkView& framework) {
  switch (framework.state) {
    case core::FrameworkView::State::connected: return "active";
    case core::FrameworkView::State::disconnected: return "disconnected";
    case core::FrameworkView::State::recovered: return "recovering";
    case core::FrameworkView::State::completed: return "completed";
  }
  return "completed";
}

// To one digit after the point.
double rounded(double value) {
  constexpr double digits = 10;
  return static_cast<double>(static_cast<std::int64_t>(value * digits + 0.5)) / digits;
}

WallTime ended_at(const core::TaskView& task) {
  return task.statuses.empty() ? WallTime{} : task.statuses.back().timestamp;
}

bool is_failure(core::TaskState state) {
  return core::is_terminal(state) && state != core::TaskState::finished &&
         state != core::TaskState::killed;
}

// What it printed last, as its executor says it with its end.
std::string last_line_of(const core::TaskView& task) {
  mesos::v1::TaskStatus status;
  const Bytes& bytes = !task.statuses.empty() && !task.statuses.back().bytes.empty()
                           ? task.statuses.back().bytes
                           : task.reported_status;
  // None where the master itself says that it failed.
  return !bytes.empty() && status.ParseFromString(bytes) ? mesos::last_line_of(status) : "";
}

void write_ports(json::Writer& out, const core::TaskView& task) {
  constexpr std::uint64_t ports_max = 100;
  std::uint64_t written = 0;
  out.key("ports").begin_array();
  const auto ranges = task.resources.ranges("ports");
  for (const auto& interval : ranges.intervals()) {
    for (std::uint64_t port = interval.begin; written < ports_max; ++port, ++written) {
      out.unsigned_integer(port);
      if (port == interval.end) {
        ++written;
        break;
      }
    }
  }
  out.end_array();
}

// A role and what is below it.
struct Sharers {
  std::map<std::string, Sharers> below;
  std::string role;
  std::size_t frameworks = 0;  // in the role itself

  void share(double part, const std::map<std::string, double>& weights,
             std::map<std::string, double>* out) const {
    const auto weight_of = [&weights](const Sharers& child) {
      const auto known = weights.find(child.role);
      return known == weights.end() ? 1.0 : known->second;
    };
    // Frameworks of the role compete, together, with the roles below it.
    double all = frameworks > 0 ? 1.0 : 0.0;
    for (const auto& [name, child] : below) {
      all += weight_of(child);
    }
    if (frameworks > 0) {
      (*out)[role] = part / all / static_cast<double>(frameworks);
    }
    for (const auto& [name, child] : below) {
      child.share(part * weight_of(child) / all, weights, out);
    }
  }
};

}  // namespace

std::string key_of(const core::TaskView& task) {
  return task.framework.value + "/" + task.id.value;
}

std::string name_of(const core::AgentView& agent) { return core::shown_name(*agent.info); }

std::map<std::string, double> fair_shares(const core::View& view) {
  Sharers root;
  for (const auto& framework : view.frameworks) {
    for (const std::string& role : framework->info.roles()) {
      Sharers* at = &root;
      for (std::size_t begin = 0; begin <= role.size();) {
        const std::size_t end = std::min(role.find('/', begin), role.size());
        at = &at->below[role.substr(begin, end - begin)];
        at->role = role.substr(0, end);
        begin = end + 1;
      }
      ++at->frameworks;
    }
  }
  std::map<std::string, double> weights;
  for (const core::WeightRecord& weight : view.weights) {
    weights[weight.role] = static_cast<double>(weight.weight) / 1000;
  }
  constexpr double whole = 100;
  std::map<std::string, double> shares;
  root.share(whole, weights, &shares);
  return shares;
}

OverviewRows::OverviewRows(const core::View& view, const Reports& reports)
    : view_(view), reports_(reports), fair_(fair_shares(view)) {
  for (const auto& agent : view_.agents) {
    total_.add(agent->total);
    agent_names_[agent->id] = name_of(*agent);
    for (const auto& task : agent->tasks) {
      tasks_[task.framework] += core::is_terminal(task.state) ? 0 : 1;
    }
    for (const auto& offer : agent->offers) {
      ++offers_[offer.framework];
    }
  }
  for (const auto& framework : view_.frameworks) {
    framework_names_[framework->id] = framework->info.name;
  }
}

const std::string& OverviewRows::name_of_agent(const std::string& id) const {
  const auto it = agent_names_.find({id});
  return it == agent_names_.end() ? id : it->second;
}

// ---- agents

std::string address_of(const core::AgentView& agent) {
  // Its name may be known on its own machine alone, and lead to loopback there.
  const std::string& host = agent.info->ip.empty() ? agent.info->hostname : agent.info->ip;
  return ports::to_string(ports::HostPort{host, static_cast<std::uint16_t>(agent.info->port)});
}

std::string OverviewRows::agent(const core::AgentView& agent) const {
  const AgentReport* report = reports_.find(agent.id);
  const std::string hostname = agent.info->hostname;
  std::string warning;
  if (report != nullptr && report->has_teams && !report->one_user.empty()) {
    warning = "all tasks run as " + report->one_user +
              " there, so teams can read each other's files: only an agent that runs as root gives "
              "them separate users";
  }
  if (report != nullptr && report->disk_free_percent < disk_free_percent_min) {
    warning += std::string(warning.empty() ? "" : "; ") + "only " +
               std::to_string(report->disk_free_percent) + "% of its disk is free";
  }
  json::Writer out;
  out.begin_object()
      .field("id", agent.id.value)
      .field("name", name_of(agent))
      .field("hostname", hostname)
      .field("address", address_of(agent))
      .field("pid", report == nullptr ? std::uint64_t{0} : report->pid)
      .field("state", state_of(agent))
      .field("note", note_of(agent))
      .field("version", report == nullptr ? "" : report->version)
      .field("warning", warning);
  out.key("attributes").begin_object();
  for (const auto& attribute : agent.info->attributes) {
    const std::string text = resources::to_string(attribute);
    out.field(attribute.name, text.substr(std::min(text.find(':') + 1, text.size())));
  }
  out.end_object();
  write_amounts(out, "total", agent.total);
  write_amounts(out, "offered", agent.offered);
  write_amounts(out, "allocated", agent.allocated);
  write_amounts(out, "reserved", agent.total.reserved());
  out.key("used")
      .begin_object()
      .field("cpus", report == nullptr ? 0.0 : report->cpus_used)
      .field("mem", report == nullptr ? 0.0 : report->mem_used_mib)
      .field("disk", report == nullptr ? 0.0 : report->disk_used_mib)
      .end_object();
  const auto live = static_cast<std::uint64_t>(
      std::count_if(agent.tasks.begin(), agent.tasks.end(),
                    [](const auto& task) { return !core::is_terminal(task.state); }));
  const WallTime since = agent.drain ? agent.drain->since
                         : agent.state != core::AgentView::State::connected
                             ? WallTime{}
                             : std::max(agent.registered_at, agent.reregistered_at);
  out.field("registered_at_ms", std::max(agent.registered_at, agent.reregistered_at).millis);
  out.field("tasks", live).field("since_at_ms", since.millis).key("drain");
  if (agent.drain) {
    out.begin_object()
        .field("since_at_ms", agent.drain->since.millis)
        .field("ends_tasks", agent.drain->ends_tasks)
        .field("tasks_left", static_cast<std::uint64_t>(agent.tasks.size()))
        .end_object();
  } else {
    out.null();
  }
  write_why(out, why_of(agent));
  return out.end_object().take();
}

std::string OverviewRows::lost_agent(const core::LostAgentRecord& lost) {
  const ports::HostPort last{lost.ip, static_cast<std::uint16_t>(lost.port)};
  json::Writer out;
  out.begin_object()
      .field("id", lost.id.value)
      .field("name", lost.name.empty() ? lost.id.value : lost.name)
      .field("hostname", lost.hostname)
      .field("address", "")
      .field("last_address", lost.ip.empty() ? "" : to_string(last))
      .field("pid", 0)
      .field("state", "unreachable")
      .field("note", "unresponsive since " + clock_text(lost.since));
  out.key("attributes").begin_object().end_object();
  for (const char* name : {"total", "offered", "allocated", "reserved"}) {
    write_amounts(out, name, {});
  }
  out.key("used").begin_object().field("cpus", 0.0).field("mem", 0.0).field("disk", 0.0);
  out.end_object().field("tasks", 0).field("since_at_ms", lost.since.millis).key("drain").null();
  write_why(out, why_of(lost));
  return out.end_object().take();
}

RowList OverviewRows::agents() const {
  RowList rows;
  for (const auto& one : view_.agents) {
    rows.emplace_back(one->id.value, agent(*one));
  }
  for (const auto& lost : view_.unreachable) {
    rows.emplace_back(lost.id.value, lost_agent(lost));
  }
  return rows;
}

// ---- frameworks

// Of what is offered to it and used by it: the largest part of any one kind.
double OverviewRows::share_percent(const core::FrameworkView& framework) const {
  double share = 0;
  resources::Resources held = framework.allocated;
  held.add(framework.offered);
  for (const auto& item : held.quantities().items()) {
    const auto all = total_.scalar(item.name);
    if (all > 0) {
      share = std::max(share, 100.0 * static_cast<double>(item.amount) / static_cast<double>(all));
    }
  }
  return rounded(share);
}

std::string OverviewRows::framework(const core::FrameworkView& framework) const {
  json::Writer out;
  out.begin_object()
      .field("id", framework.id.value)
      .field("name", framework.info.name)
      .field("state", state_of(framework));
  out.key("roles").begin_array();
  double fair = 0;
  for (const std::string& role : framework.info.roles()) {
    out.string(role);
    const auto part = fair_.find(role);
    fair += part == fair_.end() ? 0 : part->second;
  }
  const auto count = [&framework](const auto& counts) {
    const auto it = counts.find(framework.id);
    return it == counts.end() ? std::uint64_t{0} : it->second;
  };
  out.end_array()
      .field("share_percent", share_percent(framework))
      .field("fair_share_percent", rounded(fair))
      .field("offers", count(offers_))
      .field("tasks", count(tasks_))
      .field("waits", framework.suppressed_roles.empty() ? "" : "suppressed");
  write_why(out, why_of(framework));
  return out.end_object().take();
}

RowList OverviewRows::frameworks() const {
  RowList rows;
  for (const auto& one : view_.frameworks) {
    rows.emplace_back(one->id.value, framework(*one));
  }
  return rows;
}

// ---- tasks

const UsedBy* OverviewRows::usage_of(const core::TaskView& task) const {
  const AgentReport* report = reports_.find(task.agent);
  if (report == nullptr) {
    return nullptr;
  }
  const std::string executor = task.executor.empty() ? task.id.value : task.executor.value;
  auto now = report->executors.find({task.framework, executor});
  if (now == report->executors.end()) {  // a container of a pod is measured by itself
    now = report->executors.find({task.framework, executor + "/" + task.id.value});
  }
  return now == report->executors.end() ? nullptr : &now->second;
}

// Members of an object that stays open.
void OverviewRows::write_task(json::Writer& out, const core::TaskView& task, Usage usage) const {
  const AgentReport* report = reports_.find(task.agent);
  const auto framework = framework_names_.find(task.framework);
  const auto agent = agent_names_.find(task.agent);
  std::uint64_t pid = 0;
  TaskTold told;
  told.state = task.state;
  if (report != nullptr) {
    const auto launch = report->launches.find({task.framework, task.id.value});
    if (launch != report->launches.end()) {
      told.progress = launch->second;
    }
    const auto known = report->task_pids.find({task.framework, task.id.value});
    pid = known == report->task_pids.end() ? 0 : known->second;
  }
  WallTime started;
  const std::vector<core::TaskStatus> statuses = statuses_of(task);
  for (const auto& status : statuses) {
    if (status.state == core::TaskState::running) {
      started = status.timestamp;
    }
  }
  if (!statuses.empty()) {
    told.message = statuses.back().message;
    told.healthy = statuses.back().healthy;
  }
  if (is_failure(task.state)) {
    told.last_line = last_line_of(task);
  }
  out.field("id", task.id.value)
      .field("name", task.name)
      .field("framework_id", task.framework.value)
      .field("framework", framework == framework_names_.end() ? "" : framework->second)
      .field("agent_id", task.agent.value)
      .field("agent", agent == agent_names_.end() ? "" : agent->second)
      .field("state", core::to_string(task.state))
      .field("pid", pid)
      .field("started_at_ms", started.millis)
      .field("ended_at_ms", core::is_terminal(task.state) && !statuses.empty()
                                ? statuses.back().timestamp.millis
                                : 0)
      .field("cpus", amount(task.resources, "cpus"))
      .field("mem", amount(task.resources, "mem"));
  write_ports(out, task);
  if (usage == Usage::with_rows) {
    const UsedBy* used = usage_of(task);
    out.key("used")
        .begin_object()
        .field("cpus", used == nullptr ? 0.0 : used->cpus)
        .field("mem", used == nullptr ? 0.0 : used->mem_mib)
        .end_object();
  }
  out.field("message", statuses.empty() ? told.progress : told.message)
      .field("last_line", told.last_line);
  write_why(out, why_of(told));
}

std::vector<const core::TaskView*> OverviewRows::others() const {
  std::vector<const core::TaskView*> lost;
  std::vector<const core::TaskView*> ended;
  for (const auto& agent : view_.agents) {
    for (const auto& task : agent->tasks) {
      if (core::is_terminal(task.state)) {
        ended.push_back(&task);
      }
    }
  }
  for (const auto* list : {&view_.frameworks, &view_.completed}) {
    for (const auto& framework : *list) {
      for (const auto& task : framework->unreachable_tasks) {
        lost.push_back(&task);
      }
      for (const auto& task : framework->completed_tasks) {
        ended.push_back(&task);
      }
    }
  }
  std::stable_sort(ended.begin(), ended.end(),
                   [](const auto* a, const auto* b) { return ended_at(*a) > ended_at(*b); });
  ended.resize(std::min(ended.size(), ended_tasks_max));
  lost.append_range(ended);
  return lost;
}

std::string OverviewRows::task(const core::TaskView& task) const {
  json::Writer out;
  out.begin_object();
  write_task(out, task, Usage::apart);
  return out.end_object().take();
}

RowList OverviewRows::tasks() const {
  std::vector<const core::TaskView*> listed;
  for (const auto& agent : view_.agents) {
    for (const auto& task : agent->tasks) {
      if (!core::is_terminal(task.state)) {
        listed.push_back(&task);
      }
    }
  }
  const std::vector<const core::TaskView*> others = this->others();
  listed.append_range(others);
  RowList rows;
  for (const core::TaskView* task : listed) {
    json::Writer out;
    out.begin_object();
    write_task(out, *task, Usage::with_rows);
    rows.emplace_back(key_of(*task), out.end_object().take());
  }
  return rows;
}

std::optional<std::string> OverviewRows::used(const core::TaskView& task) const {
  const UsedBy* used = usage_of(task);
  return used == nullptr ? std::nullopt
                         : std::optional(fmt::format("[{:.3f},{:.1f}]", used->cpus, used->mem_mib));
}

std::optional<std::string> OverviewRows::task(const std::string& framework,
                                              const std::string& id) const {
  const auto is_asked = [&](const core::TaskView& task) {
    return task.id.value == id && (framework.empty() || task.framework.value == framework);
  };
  const core::TaskView* found = nullptr;
  const auto look = [&](const core::TaskViews& tasks) {
    for (const core::TaskView& task : tasks) {
      found = is_asked(task) ? &task : found;
    }
  };
  for (const auto* list : {&view_.completed, &view_.frameworks}) {
    for (const auto& one : *list) {
      look(one->completed_tasks);
      look(one->unreachable_tasks);
    }
  }
  for (const auto& agent : view_.agents) {
    look(agent->tasks);
  }
  if (found == nullptr) {
    return std::nullopt;
  }
  json::Writer out;
  out.begin_object();
  write_task(out, *found, Usage::with_rows);
  out.field("executor_id", found->executor.empty() ? found->id.value : found->executor.value);
  out.key("life").begin_array();
  for (const core::TaskStatus& status : statuses_of(*found)) {
    out.begin_object()
        .field("state", core::to_string(status.state))
        .field("at_ms", status.timestamp.millis)
        .field("text", status.message)
        .end_object();
  }
  out.end_array().key("usage").begin_array();
  if (const UsedBy* used = usage_of(*found)) {
    for (const UsedBy::Then& then : used->lately) {
      out.begin_array().integer(then.at_ms).number(then.cpus).number(then.mem_mib).end_array();
    }
  }
  return out.end_array().end_object().take();
}

}  // namespace synod::master
