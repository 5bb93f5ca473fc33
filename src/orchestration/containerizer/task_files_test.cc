#include "orchestration/containerizer/task_files.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "orchestration/containerizer/images/health_check.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1.h"
#include "platform/access/limits.h"

namespace synod::containerizer {
namespace {

// A task as any framework may send it.
struct TaskWithSetup {
  Result<Plan> make(const std::string& image_config = "{}") const {
    Options options;
    options.work_dir = "/w";
    options.agent_ip = "10.0.0.5";
    std::vector<::mesos::v1::TaskInfo> tasks(1);
    EXPECT_TRUE(mesos::from_json(R"({"name":"t","task_id":{"value":"t"},"agent_id":{"value":"a"},
        "command":{"value":"true"},"container":)" +
                                     container + "}",
                                 tasks[0]));
    mesos::attach_setup(setup, tasks[0].mutable_command());
    EXPECT_EQ(mesos::setup_of(tasks[0].command()).value_or(setup), setup);
    const ::mesos::v1::FrameworkInfo framework;
    const ::mesos::v1::ExecutorInfo executor;
    const Request request{
        {"a", "f", "t", "c"}, RunKind::command, framework, executor, tasks, walls};
    auto made = plan(options, request);
    if (!made) {
      return Error{ErrorCode::refused, made.error().message};
    }
    made->memory = "/run/c";
    for (const SecretWish& wish : made->secrets.wishes) {
      made->file_secrets[wish.name_in_files] = secret;
    }
    const ImageFiles image{"i", R"({"config":)" + image_config + "}", "", ""};
    SYNOD_TRY(made->container ? add_image(options, request, image, {}, *made)
                              : add_plain_files(options, request, *made));
    return std::move(*made);
  }
  std::string refusal() const {
    const auto made = make();
    return made ? "" : made.error().message;
  }

  std::string container = R"({"type":"DOCKER","docker":{"image":"a"}})";
  mesos::TaskSetup setup;
  std::string walls;
  std::string secret = "hunter2";
};

TEST(TaskFiles, the_agent_checks_paths_and_modes_itself) {
  TaskWithSetup task;
  for (const char* path : {"", "/", "../x", "a/../../x", "/a//b", "a/", "/proc/x", "/dev/null",
                           ".synod/end", "stdout", "a\nb"}) {
    task.setup.files = {{path}};
    EXPECT_TRUE(task.refusal().starts_with("the path of the file")) << path;
  }
  task.setup.files = {{"/a", mesos::TaskFile::Kind::content, "", 04755}};
  EXPECT_EQ(task.refusal(), "the mode of the file /a must not be above 0777");
  task.setup.files = {{"/a/b"}, {"/a"}};
  EXPECT_EQ(task.refusal(), "the path of the file /a conflicts with the file /a/b");
  task.container = R"({"type":"MESOS"})";
  EXPECT_TRUE(task.refusal().ends_with("in a task without an image"));
}

TEST(TaskFiles, secrets_are_written_to_memory_alone_and_within_a_bound) {
  for (const char* container :
       {R"({"type":"MESOS"})", R"({"type":"DOCKER","docker":{"image":"a"}})"}) {
    TaskWithSetup task;
    task.container = container;
    task.setup.secrets = {{"pw", "shop/pw"}};
    task.setup.files = {{"a", mesos::TaskFile::Kind::templated, "{{ secret.pw }}{{ secret.pw }}"},
                        {"b", mesos::TaskFile::Kind::secret, "pw"},
                        {"c", mesos::TaskFile::Kind::content, "{{ secret.pw }}"}};
    const Plan made = task.make().value();
    int in_memory = 0;
    for (const auto* writes : {&made.files, &made.private_files, &made.owned_files}) {
      for (const FileWrite& write : *writes) {
        const bool holds_it = write.content.find(task.secret) != std::string::npos;
        EXPECT_TRUE(!holds_it || write.path.starts_with("/run/c/")) << write.path;
        in_memory += holds_it ? 1 : 0;
      }
    }
    EXPECT_EQ(in_memory, 2);
    task.secret.assign(3 << 20, 'x');
    EXPECT_EQ(task.refusal(), "the file a: it is too large");
  }
}

TEST(TaskFiles, the_images_volumes_hide_no_other_mount) {
  TaskWithSetup task;
  task.container = R"({"type":"DOCKER","docker":{"image":"a","parameters":[
      {"key":"volume","value":"db:/var/lib"},{"key":"tmpfs","value":"/tmp"},
      {"key":"volume","value":"/var/lib/cache"}]}})";
  const Plan made = task.make(R"({"Volumes":{"/var/lib/db":{},"/tmp/":{},"/data/":{},"/data":{},
      "/":{},"/mnt":{},"/etc":{},"/../x":{},"/dev/shm":{}}})")
                        .value();
  std::vector<std::string> anonymous;
  for (const Mount& mount : made.container->mounts) {
    if (mount.is_anonymous) {
      anonymous.push_back(mount.target);
    }
  }
  EXPECT_EQ(anonymous, (std::vector<std::string>{"/var/lib/cache", "/data"}));
  EXPECT_EQ(made.process.env.at("SYNOD_IMAGE_VOLUMES"), "/data") << "the other was asked for";
}

TEST(TaskPorts, one_that_is_not_offered_must_be_published_and_allowed) {
  TaskWithSetup task;
  task.container = R"({"type":"DOCKER","docker":{"image":"a","network":"BRIDGE","port_mappings":[
      {"host_port":53,"container_port":5,"protocol":"udp"},{"host_port":53,"container_port":5}]}})";
  task.setup.ports = {{53, true, "", true}};
  EXPECT_TRUE(task.refusal().starts_with("the mapped port 53 is not among"));
  task.setup.ports.push_back({53, false, "127.0.0.1", true});
  EXPECT_EQ(task.make()->process.env.at("SYNOD_PORTS"),
            "[::]:53=5/published/udp 127.0.0.1:53=5/published");
  access::Walls walls;
  walls.place = "/shop/dns";
  walls.user = "70000";
  task.walls = access::to_text(walls);
  EXPECT_TRUE(task.refusal().ends_with("synod acl limit /shop ports+=53"));
  walls.ports = {"50-60"};
  task.walls = access::to_text(walls);
  EXPECT_EQ(task.refusal(), "");
  task.setup.ports[0].address = "1.1.1.1:22=22 0.0.0.0";
  EXPECT_TRUE(task.refusal().ends_with("is not an IPv4 address"));
}

TEST(ImageHealthCheck, has_dockers_defaults_and_the_apps_overrides) {
  const auto config = json::parse(R"({"Healthcheck":{"Test":["CMD-SHELL","a b"],"Timeout":5e8}})");
  const auto usual = image_health_check(*config, {}).value();
  EXPECT_EQ(usual.command().value(), "/bin/sh");
  EXPECT_EQ(usual.command().arguments(2), "a b");
  EXPECT_EQ(usual.interval_seconds(), 30);
  EXPECT_EQ(usual.timeout_seconds(), 0.5);
  EXPECT_EQ(usual.consecutive_failures(), 3U);
  const auto own = image_health_check(*config, {2U, 3U, 4U, 0U, 5}).value();
  EXPECT_EQ(own.interval_seconds(), 2);
  EXPECT_EQ(own.timeout_seconds(), 3);
  EXPECT_EQ(own.grace_period_seconds(), 4);
  EXPECT_EQ(own.consecutive_failures(), UINT32_MAX);
  EXPECT_FALSE(
      image_health_check(*json::parse(R"({"Healthcheck":{"Test":["NONE"]}})"), {})->has_type());
  EXPECT_FALSE(image_health_check(*json::parse(R"({"Healthcheck":{"Test":["CMD"]}})"), {}));
}

}  // namespace
}  // namespace synod::containerizer
