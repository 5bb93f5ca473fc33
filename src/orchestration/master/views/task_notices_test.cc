#include "orchestration/master/views/task_notices.h"

#include <gtest/gtest.h>

#include "orchestration/mesos/internal.h"

namespace synod::master {
namespace {

// One agent with one task of a framework of root's in the role "shop".
class TaskNoticesTest : public testing::Test {
 protected:
  TaskNoticesTest() {
    auto view = std::make_shared<core::View>();
    auto framework = std::make_shared<core::FrameworkView>();
    framework->id.value = "f";
    framework->info.user = "root";
    view->frameworks.push_back(framework);
    auto info = std::make_shared<core::AgentInfo>();
    info->hostname = "a1";
    auto agent = std::make_shared<core::AgentView>();
    agent->id.value = "S-a1";
    agent->info = info;
    core::TaskView task;
    task.id.value = "t";
    task.framework.value = "f";
    task.role = "shop";
    agent->tasks.push_back(task);
    view->agents.push_back(agent);
    picture.view = view;
    book.state = access::State::on;
  }

  std::vector<std::string> steps(bool may_be_root) {
    AgentReports reports;
    mesos::internal::AgentCall call;
    call.mutable_subscribe();
    reports.subscribed(core::Stream(1), call, {"127.0.0.1", 1});
    reports.registered(core::Stream(1), {"S-a1"});
    call.set_type(mesos::internal::AgentCall::USAGE);
    auto* task = call.mutable_usage()->add_tasks();
    task->mutable_framework_id()->set_value("f");
    task->mutable_task_id()->set_value("t");
    task->set_may_be_root(may_be_root);
    reports.heard(core::Stream(1), call);
    std::vector<std::string> found;
    for (const Notice& notice : task_notices({options, &book, &picture, reports.now().get()})) {
      found.push_back(notice.id);
    }
    return found;
  }

  using Ids = std::vector<std::string>;
  Options options;
  access::Book book;
  Picture picture;
};

TEST_F(TaskNoticesTest, root_is_named_until_the_limit_is_set_and_the_task_is_restarted) {
  EXPECT_EQ(steps(true), Ids{"root_namespace"});
  book.limits.places["/shop"].run_as = "70000";
  EXPECT_EQ(steps(true), Ids{"root_task"});
  EXPECT_EQ(steps(false), Ids{});
}

}  // namespace
}  // namespace synod::master
