#include "orchestration/services/spec/pods.h"

#include <gtest/gtest.h>

#include "orchestration/services/core/core.h"
#include "orchestration/services/spec/pod_instances.h"

namespace synod::services {
namespace {

constexpr char pair[] =
    R"({"id": "/team/pair", "labels": {"tier": "front"}, "environment": {"A": "1", "B": "pod"},
  "networks": [{"mode": "container/bridge"}], "volumes": [{"name": "shared"}, {"name": "logs", "host": "/var/log"}],
  "scaling": {"kind": "fixed", "instances": 2},
  "scheduling": {"placement": {"constraints": [{"fieldName": "hostname", "operator": "UNIQUE"}]}},
  "containers": [
    {"name": "web", "image": {"kind": "DOCKER", "id": "nginx"}, "resources": {"cpus": 0.5, "mem": 64},
     "environment": {"B": "own"},
     "endpoints": [{"name": "http", "containerPort": 80, "hostPort": 8080}, {"name": "admin", "containerPort": 81}],
     "volumeMounts": [{"name": "shared", "mountPath": "/www"}, {"name": "logs", "mountPath": "/logs", "readOnly": true}],
     "healthCheck": {"http": {"endpoint": "admin"}}},
    {"name": "side", "exec": {"command": {"shell": "exec sleep 1"}}, "resources": {"cpus": 0.1, "mem": 32, "disk": 5},
     "endpoints": [{"name": "more", "containerPort": 0, "hostPort": 0}],
     "volumeMounts": [{"name": "shared", "mountPath": "www"}]}]})";

core::App read(const std::string& text, Faults* faults) {
  return pod_from_json(json::parse(text).value(), PodFrom::user, faults);
}

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  return text.replace(text.find(from), from.size(), to);
}

TEST(Pods, an_instance_needs_what_its_containers_need_together) {
  Faults faults;
  const core::App app = read(pair, &faults);
  ASSERT_TRUE(faults.empty()) << in_words(faults);
  EXPECT_EQ(app.name, "team/pair");
  EXPECT_EQ(app.instances, 2U);
  EXPECT_EQ(app.cpus_milli, 700);
  EXPECT_EQ(app.mem_milli, 128'000);
  EXPECT_EQ(app.disk_milli, 15'000);
  ASSERT_EQ(app.ports.size(), 2U) << "one endpoint is for the pod alone";
  EXPECT_EQ(core::demanded_port(app, app.ports[0]), 8080U);
  EXPECT_EQ(core::demanded_port(app, app.ports[1]), 0U);
  EXPECT_EQ(app.constraints.size(), 1U);
  EXPECT_TRUE(core::has_checks(app));

  const Pod pod = pod_of(app);
  EXPECT_TRUE(pod.has_network);
  ASSERT_EQ(pod.containers.size(), 2U);
  EXPECT_EQ(pod.containers[0].app.env.at("A"), "1");
  EXPECT_EQ(pod.containers[0].app.env.at("B"), "own");
  ASSERT_EQ(pod.containers[0].folders.size(), 1U);
  EXPECT_EQ(pod.containers[0].folders[0].path, "/www");
  EXPECT_EQ(pod.containers[1].endpoints[0].place, 1U);
}

TEST(Pods, what_is_told_of_one_makes_the_same_again) {
  Faults faults;
  const core::App app = read(pair, &faults);
  const core::App again = pod_from_json(pod_to_json(app), PodFrom::user, &faults);
  EXPECT_TRUE(faults.empty()) << in_words(faults);
  EXPECT_TRUE(again == app) << json::to_string(pod_to_json(again));
}

TEST(Pods, nothing_is_taken_and_forgotten) {
  struct Change {
    const char* from;
    const char* to;
    const char* path;
  };
  constexpr Change changes[] = {
      {R"("labels")", R"("plabels")", "/plabels"},
      {R"("kind": "fixed")", R"("kind": "fixed", "maxInstances": 0)", "/scaling/instances"},
      {R"("endpoint": "admin")", R"("endpoint": "none")", "/containers(0)/healthCheck"},
      {R"("mountPath": "www")", R"("mountPath": "/www")",
       "/containers(1)/volumeMounts(0)/mountPath"},
      {R"("name": "side")", R"("name": "web")", "/containers(1)/name"},
      {R"("name": "more")", R"("name": "http")", "/containers(1)/endpoints"},
      {R"("cpus": 0.5)", R"("gpus": 1, "cpus": 0.5)", "/containers(0)/resources/gpus"},
      {R"("name": "side",)", R"("name": "side", "tty": true,)", "/containers(1)/tty"},
  };
  for (const Change& change : changes) {
    Faults faults;
    read(replaced(pair, change.from, change.to), &faults);
    ASSERT_FALSE(faults.empty()) << change.to;
    EXPECT_EQ(faults.front().path, change.path) << in_words(faults);
  }
}

TEST(Pods, by_the_ways_of_apps_only_their_number_changes) {
  Faults faults;
  const core::App app = read(pair, &faults);
  const core::App more = changed_by(app, json::parse(R"({"instances": 5})").value(), "", &faults);
  EXPECT_TRUE(faults.empty());
  EXPECT_EQ(more.instances, 5U);
  EXPECT_EQ(more.pod, app.pod);
  changed_by(app, json::parse(R"({"cmd": "x"})").value(), "", &faults);
  ASSERT_EQ(faults.size(), 1U);
  EXPECT_EQ(faults.front().path, "/cmd");
}

// Containers of the one instance of a pod, as the master tells of them.
class Instance {
 public:
  Instance() {
    Faults faults;
    core::App app = read(replaced(pair, R"("instances": 2)", R"("instances": 1)"), &faults);
    app.version = 1;
    core::Record record;
    record.app = app;
    core::Instance instance;
    instance.index = 1;
    instance.task_id = "t";
    instance.agent_id = "a";
    instance.ports = {8080, 31000};
    instance.version = 1;
    record.instances = {instance};
    core::Effects effects;
    core_.step(core::Lead{{}, "x", {record}}, effects);
  }

  Pods::Heard hear(const std::string& container, core::TaskState state, bool healthy = true) {
    core::Update update;
    update.task_id = "t." + container;
    update.agent_id = "a";
    update.state = state;
    update.uuid = container + std::to_string(++updates_);
    update.message = "so it is";
    if (state == core::TaskState::running && container == "web") {
      update.healthy = healthy;
    }
    return pods_.hear(update);
  }
  Pods& pods() { return pods_; }

 private:
  core::Core core_;
  Pods pods_{core_};
  int updates_ = 0;
};

TEST(Pods, an_instance_runs_once_all_of_it_does_and_ends_as_the_first_that_failed) {
  using core::TaskState;
  Instance instance;
  const auto first = instance.hear("web", TaskState::running, false);
  EXPECT_FALSE(first.update) << "the other one has not begun";
  ASSERT_TRUE(first.acknowledge);
  EXPECT_EQ(first.acknowledge->task_id, "t.web");
  const auto running = instance.hear("side", TaskState::running);
  ASSERT_TRUE(running.update);
  EXPECT_EQ(running.update->task_id, "t");
  EXPECT_EQ(running.update->state, TaskState::running);
  EXPECT_EQ(running.update->healthy, false);
  EXPECT_EQ(instance.hear("web", TaskState::running).update->healthy, true);

  EXPECT_FALSE(instance.hear("side", TaskState::failed).update) << "the other one is being ended";
  const auto kills = instance.pods().for_master(core::Kill{"t", "a", {}});
  ASSERT_EQ(kills.size(), 1U);
  EXPECT_EQ(std::get<core::Kill>(kills.front()).task_id, "t.web");
  const auto end = instance.hear("web", TaskState::killed);
  ASSERT_TRUE(end.update);
  EXPECT_EQ(end.update->state, TaskState::failed);
  EXPECT_EQ(end.update->message, "side: so it is");
  const auto done = instance.pods().for_master(core::Acknowledge{"t", "a", end.update->uuid});
  EXPECT_EQ(std::get<core::Acknowledge>(done.front()).task_id, "t.web");
}

TEST(Pods, all_containers_are_asked_about) {
  Instance instance;
  const auto asked = instance.pods().for_master(core::Reconcile{{{"t", "a"}, {"other", "a"}}});
  const auto& tasks = std::get<core::Reconcile>(asked.front()).tasks;
  ASSERT_EQ(tasks.size(), 3U);
  EXPECT_EQ(tasks[0].first, "t.web");
  EXPECT_EQ(tasks[2].first, "other");
}

}  // namespace
}  // namespace synod::services
