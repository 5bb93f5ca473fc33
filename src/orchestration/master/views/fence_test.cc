#include "orchestration/master/views/fence.h"

#include <gmock/gmock.h>

#include "orchestration/master/protocol/scheduler_calls.h"
#include "orchestration/master/views/visible.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/scheduler.pb.h"

namespace synod::master {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

access::Pass fenced(const std::string& principal, const std::string& acls) {
  auto read = access::Acls::from(acls);
  EXPECT_TRUE(read) << (read ? "" : read.error().message);
  return access::Pass::to_all({.name = principal})
      .behind(std::make_shared<const access::Acls>(*std::move(read)));
}

core::TaskView task_of(const std::string& framework, const std::string& id,
                       const std::string& user) {
  core::TaskView task;
  task.id.value = id;
  task.framework.value = framework;
  task.role = "*";
  mesos::v1::TaskInfo info;
  info.mutable_command()->set_user(user);
  task.spec = info.SerializePartialAsString();
  return task;
}

// Two frameworks of the users ann and bob; one task of ann's runs as root.
std::shared_ptr<const Picture> two_frameworks() {
  core::View view;
  auto agent = std::make_shared<core::AgentView>();
  agent->info = std::make_shared<core::AgentInfo>();
  agent->tasks = {task_of("A", "a1", ""), task_of("A", "a2", "root"), task_of("B", "b1", "")};
  view.agents = {agent};
  for (const char* name : {"A", "B"}) {
    auto framework = std::make_shared<core::FrameworkView>();
    framework->id.value = name;
    framework->info.name = name;
    framework->info.user = *name == 'A' ? "ann" : "bob";
    framework->info.principal = "of-" + framework->info.user;
    framework->info.role = "*";
    view.frameworks.push_back(framework);
  }
  auto picture = std::make_shared<Picture>();
  picture->view = std::make_shared<const core::View>(std::move(view));
  return picture;
}

std::vector<std::string> seen_by(const access::Pass& pass) {
  const auto seen = as_seen(pass, two_frameworks());
  std::vector<std::string> ids;
  for (const auto& framework : seen->view->frameworks) {
    ids.push_back(framework->id.value);
  }
  for (const core::TaskView& task : seen->view->agents.front()->tasks) {
    ids.push_back(task.id.value);
  }
  return ids;
}

TEST(Fence, hides_frameworks_with_their_tasks_and_tasks_alone) {
  constexpr char acls[] = R"({
      "view_frameworks": [{"principals": {"values": ["p"]}, "users": {"values": ["ann"]}},
                          {"principals": {"values": ["p"]}, "users": {"type": "NONE"}}],
      "view_tasks": [{"principals": {"type": "NONE"}, "users": {"values": ["root"]}}]})";
  EXPECT_THAT(seen_by(fenced("p", acls)), ElementsAre("A", "a1"));
  EXPECT_THAT(seen_by(fenced("q", acls)), ElementsAre("A", "B", "a1", "b1"));
  EXPECT_THAT(seen_by(fenced("", acls)), ElementsAre("A", "B", "a1", "b1"));
  EXPECT_THAT(seen_by(fenced("p", R"({"permissive": false})")), ElementsAre());
  const auto whole = two_frameworks();
  EXPECT_EQ(as_seen(fenced("p", R"({"run_tasks": []})"), whole), whole) << "no rule hides a thing";
}

TEST(Fence, closes_orders_of_operators) {
  constexpr char acls[] = R"({
      "teardown_frameworks": [
          {"principals": {"values": ["p"]}, "framework_principals": {"values": ["of-ann"]}},
          {"principals": {"type": "NONE"}, "framework_principals": {"type": "ANY"}}],
      "drain_agents": [{"principals": {"type": "NONE"}, "agents": {"type": "ANY"}}]})";
  const auto picture = two_frameworks();
  const core::View& view = *picture->view;
  const auto may = [&](const char* who, core::EventBody order) {
    return !why_fenced(fenced(who, acls), order, view);
  };
  EXPECT_TRUE(may("p", core::OperatorTeardown{{"A"}}));
  EXPECT_FALSE(may("p", core::OperatorTeardown{{"B"}}));
  EXPECT_FALSE(may("q", core::OperatorTeardown{{"A"}}));
  EXPECT_FALSE(may("p", core::OperatorTeardown{{"unknown"}}));
  core::DrainAgent drain;
  EXPECT_TRUE(may("p", drain)) << "it only deactivates";
  drain.drain.ends_tasks = true;
  EXPECT_FALSE(may("p", drain));
  EXPECT_TRUE(may("p", core::ReactivateAgent{{"S"}}) && may("p", core::MarkAgentGone{{"S"}}));
  EXPECT_FALSE(may("p", core::Wake{})) << "there is no rule for it";
}

TEST(Fence, keeps_frameworks_from_roles) {
  core::FrameworkInfo info;
  info.capabilities.multi_role = true;
  info.multi_roles = {"dev", "prod"};
  constexpr char acls[] = R"({"permissive": false, "register_frameworks": [
      {"principals": {"values": ["p"]}, "roles": {"values": ["dev"]}},
      {"principals": {"values": ["synod-services"]}, "roles": {"values": ["dev", "prod"]}}]})";
  EXPECT_THAT(why_fenced(fenced("p", acls), info).value_or(""), HasSubstr("role 'prod'"));
  access::Who own;
  own.owns_all = true;
  const auto read = std::make_shared<const access::Acls>(*access::Acls::from(acls));
  EXPECT_FALSE(why_fenced(access::Pass::to_all(own).behind(read), info));
}

TEST(Fence, forbids_tasks_by_the_user_that_they_would_have) {
  mesos::v1::scheduler::Call call;
  call.set_type(mesos::v1::scheduler::Call::ACCEPT);
  auto* operation = call.mutable_accept()->add_operations();
  operation->set_type(mesos::v1::Offer::Operation::LAUNCH);
  for (const char* user : {"", "root", "nobody"}) {
    auto* task = operation->mutable_launch()->add_task_infos();
    task->mutable_task_id()->set_value(std::string("as-") + user);
    task->mutable_command()->set_user(user);
  }
  auto* by_executor = operation->mutable_launch()->add_task_infos();
  by_executor->mutable_task_id()->set_value("by-executor");
  by_executor->mutable_executor()->mutable_command()->set_user("root");
  const auto refused = [&call](const std::string& framework_user) {
    auto event = event_of(call);
    auto& accept = std::get<core::Accept>(*event);
    fence_accept(fenced("p", R"({"run_tasks": [
        {"principals": {"type": "NONE"}, "users": {"values": ["root"]}}]})"),
                 call, framework_user, &accept);
    std::vector<std::string> ids;
    for (const core::TaskSpec& task : accept.operations.front().tasks) {
      if (!task.unauthorized.empty()) {
        ids.push_back(task.id.value);
      }
    }
    return ids;
  };
  EXPECT_THAT(refused("ann"), ElementsAre("as-root", "by-executor"));
  EXPECT_THAT(refused("root"), ElementsAre("as-", "as-root", "by-executor"));
}

}  // namespace
}  // namespace synod::master
