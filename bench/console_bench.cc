// What one look costs a master while somebody follows the console: 200 agents, 2,000 tasks.
#include <benchmark/benchmark.h>

#include <memory>
#include <string>

#include "orchestration/master/views/page_rows.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/resources/text.h"

namespace synod::bench {
namespace {

namespace core = master::core;

constexpr int agents = 200;
constexpr int tasks_of_each = 10;

std::shared_ptr<const core::AgentView> agent_of(int number, int turn) {
  auto agent = std::make_shared<core::AgentView>();
  agent->id = core::AgentId{"lineage-S" + std::to_string(number)};
  auto info = std::make_shared<core::AgentInfo>();
  info->hostname = "host-" + std::to_string(number);
  info->ip = "10.0.0.1";
  agent->info = std::move(info);
  agent->total = resources::parse_resources("cpus:24;mem:24000;ports:[31000-32000]").value();
  for (int i = 0; i < tasks_of_each; ++i) {
    core::TaskView task;
    task.id.value = "app." + std::to_string(number) + "." + std::to_string(i);
    task.name = "app." + std::to_string(i);
    task.framework.value = "lineage-0000";
    task.agent = agent->id;
    task.state = turn % 2 == 0 || i > 0 ? core::TaskState::running : core::TaskState::killing;
    task.resources = resources::parse_resources("cpus:0.5;mem:128").value();
    ::mesos::v1::TaskInfo told;
    told.set_name(task.name);
    told.mutable_task_id()->set_value(task.id.value);
    told.mutable_agent_id()->set_value(agent->id.value);
    told.mutable_command()->set_value("exec server --port $PORT0");
    task.spec = told.SerializeAsString();
    agent->tasks.push_back(std::move(task));
  }
  return agent;
}

// One task of one agent changes between two looks.
void console_rows(benchmark::State& state) {
  core::View view;
  for (int i = 0; i < agents; ++i) {
    view.agents.push_back(agent_of(i, 0));
  }
  auto framework = std::make_shared<core::FrameworkView>();
  framework->id.value = "lineage-0000";
  framework->info.name = "synod-services";
  view.frameworks.push_back(std::move(framework));
  master::Identity self;
  self.id = "m";
  master::Picture picture;
  picture.masters = {self};
  master::PageRows rows("life");
  std::string number;
  int turn = 0;
  for (auto _ : state) {
    view.agents[7] = agent_of(7, ++turn);
    picture.view = std::make_shared<core::View>(view);
    master::PageRows::Round round;
    round.moment.picture = std::make_shared<const master::Picture>(picture);
    round.moment.reports = std::make_shared<const master::Reports>();
    round.moment.self = self;
    round.asks.resize(1);
    round.asks[0].since[number] = true;
    const master::PageRows::Result result = rows.go_round(round);
    number = result.answers[0].begin()->second.piece.number;
  }
}
BENCHMARK(console_rows)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace synod::bench
