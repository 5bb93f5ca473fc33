// What operators are told of a small cluster: an agent, a framework and a task.
#include "orchestration/master/views/operator_answers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "orchestration/master/protocol/operator_messages.h"

namespace synod::master {
namespace {

core::TaskStatus status(core::TaskState state, std::int64_t at) {
  core::TaskStatus status;
  status.task.value = "t1";
  status.agent.value = "S";
  status.state = state;
  status.timestamp = WallTime{at};
  return status;
}

core::View cluster(const std::vector<core::TaskStatus>& statuses) {
  auto info = std::make_shared<core::AgentInfo>();
  info->hostname = "h";
  mesos::v1::AgentInfo message;
  message.set_hostname("h");
  info->bytes = message.SerializeAsString();
  auto agent = std::make_shared<core::AgentView>();
  agent->id.value = "S";
  agent->info = info;
  agent->state = core::AgentView::State::connected;
  agent->total.add(resources::scalar_resource("cpus", 8000));
  if (!statuses.empty()) {
    core::TaskView task;
    task.id.value = "t1";
    task.name = "web";
    task.framework.value = "F";
    task.agent.value = "S";
    task.role = "shop";
    task.state = statuses.back().state;
    task.statuses = statuses;
    task.resources.add(resources::scalar_resource("cpus", 1000));
    agent->tasks.push_back(std::move(task));
  }
  auto framework = std::make_shared<core::FrameworkView>();
  framework->id.value = "F";
  mesos::v1::FrameworkInfo description;
  description.set_name("n");
  description.set_user("u");
  framework->info.bytes = description.SerializeAsString();
  core::View view;
  view.agents = {agent};
  view.frameworks = {framework};
  view.quotas = {{"shop", {{{"cpus", 1500}}, {{"cpus", 2000}}}}};
  return view;
}

TEST(OperatorEvents, a_change_whose_subject_is_hidden_makes_none) {
  using Kind = core::Change::Kind;
  const auto type_of = [](Kind kind, const core::View& view) {
    const auto event = operator_event({kind, std::make_shared<const core::View>(view)});
    EXPECT_TRUE(!event || event->IsInitialized());
    return event ? OperatorEvent::Type_Name(event->type()) : "none";
  };
  core::View view = cluster({status(core::TaskState::running, 1)});
  EXPECT_EQ(type_of(Kind::task_added, view), "TASK_ADDED");
  EXPECT_EQ(type_of(Kind::task_updated, view), "TASK_UPDATED");
  view = cluster({});
  EXPECT_EQ(type_of(Kind::task_updated, view), "none");
  EXPECT_EQ(type_of(Kind::framework_removed, view), "FRAMEWORK_REMOVED");
  view.frameworks.clear();
  EXPECT_EQ(type_of(Kind::framework_removed, view), "none");
  EXPECT_EQ(type_of(Kind::agent_added, view), "AGENT_ADDED");
}

TEST(OperatorAnswers, tell_what_the_picture_shows) {
  Picture picture;
  picture.view = std::make_shared<const core::View>(cluster({status(core::TaskState::running, 1)}));
  const Identity self{"m", "m1", "127.0.0.1", 5050, 1, {}};
  const Options options;
  const auto ask = [&](OperatorRequest::Type type) {
    OperatorRequest call;
    call.set_type(type);
    EXPECT_TRUE(reads(call));
    OperatorResponse answer = answer_to(call, {picture, self, options, WallTime{}});
    EXPECT_TRUE(answer.IsInitialized()) << answer.InitializationErrorString();
    return answer;
  };
  const auto tasks = ask(OperatorRequest::GET_TASKS).get_tasks();
  ASSERT_EQ(tasks.tasks_size(), 1);
  EXPECT_EQ(tasks.tasks(0).task_id().value(), "t1");
  EXPECT_EQ(tasks.tasks(0).resources(0).allocation_info().role(), "shop");
  EXPECT_EQ(ask(OperatorRequest::GET_AGENTS).get_agents().agents(0).agent_info().id().value(), "S");
  EXPECT_EQ(ask(OperatorRequest::GET_STATE).get_state().get_frameworks().frameworks_size(), 1);
  const auto quota = ask(OperatorRequest::GET_QUOTA).get_quota().status().configs(0);
  EXPECT_EQ(quota.guarantees().at("cpus").value(), 1.5);
  EXPECT_EQ(quota.limits().at("cpus").value(), 2);
  for (int type = 0; type < OperatorRequest::Type_ARRAYSIZE; ++type) {
    OperatorRequest call;
    if (OperatorRequest::Type_IsValid(type)) {
      call.set_type(static_cast<OperatorRequest::Type>(type));
      if (reads(call)) {
        ask(call.type());
      }
    }
  }
}

}  // namespace
}  // namespace synod::master
