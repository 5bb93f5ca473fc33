#include "orchestration/containerizer/plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <limits>

#include "orchestration/containerizer/network.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1.h"
#include "platform/access/limits.h"

namespace synod::containerizer {
namespace {

namespace v1 = ::mesos::v1;

struct World {
  World() {
    options.work_dir = "/w";
    options.program = "/bin/synod";
    options.agent_endpoint = "127.0.0.1:5051";
    options.is_root = true;
    options.own_user = "root";
    options.environment = {{"SYNOD_CLUSTER", "c"}};
    framework.set_user("root");
    framework.set_name("f");
    executor.mutable_executor_id()->set_value("t1");
    v1::TaskInfo task;
    EXPECT_TRUE(mesos::from_json(
        R"({"name":"t","task_id":{"value":"t1"},"agent_id":{"value":"a1"},
        "command":{"value":"true"},"resources":[
        {"name":"cpus","type":"SCALAR","scalar":{"value":0.5}},
        {"name":"mem","type":"SCALAR","scalar":{"value":64}}]})",
        task));
    tasks.push_back(task);
  }

  Result<Plan, Refusal> make(RunKind kind = RunKind::command) {
    return plan(options, Request{{"a1", "f1", "t1", "c1"}, kind, framework, executor, tasks});
  }

  Options options;
  v1::FrameworkInfo framework;
  v1::ExecutorInfo executor;
  std::vector<v1::TaskInfo> tasks;
};

TEST(Plan, a_command_task_gets_the_command_executor_in_the_layout_of_mesos) {
  World world;
  const auto made = world.make();
  ASSERT_TRUE(made);
  EXPECT_EQ(made->sandbox, "/w/slaves/a1/frameworks/f1/executors/t1/runs/c1");
  EXPECT_EQ(made->process.argv, (std::vector<std::string>{"/bin/synod", "executor"}));
  EXPECT_EQ(made->process.directory, made->sandbox);
  EXPECT_TRUE(made->process.barrier);
  EXPECT_TRUE(made->process.new_session);
  EXPECT_TRUE(made->process.cgroups.empty());
  EXPECT_EQ(made->sandbox_owner, "");
  const auto& env = made->process.env;
  EXPECT_EQ(env.at("MESOS_SANDBOX"), made->sandbox);
  EXPECT_EQ(env.at("MESOS_AGENT_ENDPOINT"), "127.0.0.1:5051");
  EXPECT_EQ(env.at("MESOS_RECOVERY_TIMEOUT"), "15mins");
  EXPECT_EQ(env.at("SYNOD_CLUSTER"), "c");
  EXPECT_EQ(env.at(container_variable), "c1");
  EXPECT_EQ(env.count("HOME"), 0U);
}

TEST(Plan, programs_of_java_find_their_library_unless_they_bring_an_image) {
  World world;
  EXPECT_EQ(world.make()->process.env.count("MESOS_NATIVE_JAVA_LIBRARY"), 0U);
  world.options.java_library = "/lib/libmesos.so";
  for (const RunKind kind : {RunKind::command, RunKind::custom}) {
    world.executor.mutable_command()->set_value("true");
    EXPECT_EQ(world.make(kind)->process.env.at("MESOS_NATIVE_JAVA_LIBRARY"), "/lib/libmesos.so");
  }
  world.options.environment["MESOS_NATIVE_JAVA_LIBRARY"] = "/own/libmesos.so";
  EXPECT_EQ(world.make()->process.env.at("MESOS_NATIVE_JAVA_LIBRARY"), "/own/libmesos.so");
  world.options.environment.clear();
  v1::ContainerInfo& container = *world.tasks.front().mutable_container();
  container.set_type(v1::ContainerInfo::DOCKER);
  container.mutable_docker()->set_image("spark");
  ASSERT_TRUE(world.make()) << world.make().error().message;
  EXPECT_EQ(world.make()->process.env.count("MESOS_NATIVE_JAVA_LIBRARY"), 0U);
}

TEST(Plan, another_user_owns_the_sandbox_only_where_the_agent_may_switch) {
  World world;
  world.framework.set_user("nobody");
  EXPECT_EQ(world.make()->sandbox_owner, "nobody");
  EXPECT_EQ(world.make()->process.env.at("SYNOD_COMMAND_USER"), "nobody");
  world.options.switch_user = false;
  EXPECT_EQ(world.make()->sandbox_owner, "");
  EXPECT_EQ(world.make()->process.env.count("SYNOD_COMMAND_USER"), 0U);
}

TEST(Plan, a_custom_executor_runs_below_the_shim) {
  World world;
  world.executor.mutable_command()->set_value("./exec -x");
  auto* variable = world.executor.mutable_command()->mutable_environment()->add_variables();
  variable->set_name("MESOS_SANDBOX");
  variable->set_value("mine");
  const auto made = world.make(RunKind::custom);
  ASSERT_TRUE(made);
  EXPECT_EQ(made->process.argv,
            (std::vector<std::string>{"/bin/synod", "shim",
                                      "--state_directory=" + made->sandbox + "/.synod",
                                      "--user=root", "--", "/bin/sh", "-c", "./exec -x"}));
  // The framework has the last word, but only in the shim's child.
  EXPECT_EQ(made->process.env.at("MESOS_SANDBOX"), made->sandbox);
  EXPECT_EQ(made->process.env.at(secret_variable_prefix + std::string("MESOS_SANDBOX")), "mine");
}

TEST(Plan, limits_count_the_task_and_the_executor) {
  World world;
  world.options.cgroups = {CgroupVersion::v1, "/cg", "mesos", true, true, true};
  world.options.cgroups_enable_cfs = true;
  const auto made = world.make();
  ASSERT_TRUE(made);
  EXPECT_EQ(made->process.cgroups,
            (std::vector<std::string>{"/cg/freezer/mesos/c1", "/cg/cpu/mesos/c1",
                                      "/cg/memory/mesos/c1"}));
  std::map<std::string, std::string> writes;
  for (const FileWrite& write : made->cgroups.writes) {
    writes[write.path] = write.content;
  }
  EXPECT_EQ(writes["/cg/cpu/mesos/c1/cpu.shares"], "614");          // 1024 * 0.6
  EXPECT_EQ(writes["/cg/cpu/mesos/c1/cpu.cfs_quota_us"], "60000");  // of 100 ms
  EXPECT_EQ(writes["/cg/memory/mesos/c1/memory.limit_in_bytes"],
            std::to_string(std::max<std::uint64_t>(96U << 20, memory_bytes_min)));
}

TEST(Plan, limits_of_a_task_count_more_than_its_requests) {
  World world;
  const auto limited = [&world](const std::string& limits) {
    EXPECT_TRUE(mesos::from_json(R"({"limits":)" + limits + "}", world.tasks[0]));
    return world.make()->limits;
  };
  EXPECT_EQ(world.make()->limits.cpus_milli_max, 0);
  const CgroupLimits both = limited(R"({"cpus":{"value":1.5},"mem":{"value":1024}})");
  EXPECT_EQ(both.cpus_milli, 600);
  EXPECT_EQ(both.cpus_milli_max, 1600);
  EXPECT_EQ(both.memory_bytes, 96U << 20);
  EXPECT_EQ(both.memory_bytes_max, 1056U << 20);
  (*world.tasks[0].mutable_limits())["mem"].set_value(std::numeric_limits<double>::infinity());
  EXPECT_EQ(world.make()->limits.memory_bytes_max, 0U);
}

TEST(Plan, the_unified_hierarchy_has_one_directory_for_all) {
  const Cgroups cgroups{CgroupVersion::v2, "/cg", "mesos", true, true, false};
  const CgroupPlan made =
      plan_cgroups(cgroups, "c1", CgroupLimits{1000, 500, 32U << 20, 64U << 20});
  EXPECT_EQ(made.directories, (std::vector<std::string>{"/cg/mesos/c1"}));
  ASSERT_EQ(made.writes.size(), 3U);
  EXPECT_EQ(made.writes[0].content, "39");  // 1024 shares
  EXPECT_EQ(made.writes[1].content, "50000 100000");
  EXPECT_EQ(made.writes[2].path, "/cg/mesos/c1/memory.max");
  EXPECT_EQ(plan_destruction(cgroups, "c1").kill.front().path, "/cg/mesos/c1/cgroup.kill");
}

TEST(Plan, an_image_completes_the_plan_of_its_task) {
  World world;
  const char* volumes = R"({"type":"DOCKER","docker":{"image":"a"},"volumes":[
      {"mode":"RO","container_path":"/r","image":{"type":"DOCKER","docker":{"name":"b"}}},
      {"mode":"RW","container_path":"/w","image":{"type":"DOCKER","docker":{"name":"c"}}}]})";
  EXPECT_TRUE(mesos::from_json(volumes, *world.tasks[0].mutable_container()));
  auto made = world.make();
  ASSERT_TRUE(made && made->container);
  std::vector<Mount>& mounts = made->container->mounts;
  ASSERT_EQ(mounts.size(), 2U);
  EXPECT_EQ(mounts[0].image->image.name, "docker.io/library/b:latest");
  mounts[0].source = image_roots("/w", "b1", {}).front();
  mounts[1].source = image_roots("/w:1", "c1", {}).front();
  made->volume_images = {"b1", "c1"};
  EXPECT_EQ(made->container->image.name, "docker.io/library/a:latest");
  EXPECT_EQ(made->process.env.count("SYNOD_BUNDLE"), 0U);
  const Request request{
      {"a1", "f1", "t1", "c1"}, RunKind::command, world.framework, world.executor, world.tasks};
  ASSERT_TRUE(add_image(world.options, request, {"abc", "{}", "", ""}, {}, *made));
  EXPECT_EQ(made->process.env.at("SYNOD_BUNDLE"), "/w/provisioner/containers/c1");
  EXPECT_EQ(made->process.env.at("SYNOD_IMAGE_ROOT"), "../../images/abc/rootfs");
  ASSERT_EQ(made->files.back().path, "/w/provisioner/containers/c1/config.json");
  const std::string& config = made->files.back().content;
  EXPECT_NE(config.find("\"MESOS_SANDBOX=/mnt/mesos/sandbox\""), std::string::npos);
  EXPECT_NE(config.find("\"SYNOD_CONTAINER=c1\""), std::string::npos);
  EXPECT_NE(config.find(R"({"destination":"/r","type":"bind",)"
                        R"("source":"/w/provisioner/images/b1/rootfs","options":["rbind","rro"]})"),
            std::string::npos)
      << config;
  const std::string changes = "/w/provisioner/containers/c1/volume-1";
  EXPECT_NE(config.find(R"({"destination":"/w","type":"overlay","source":"overlay","options":[)"
                        R"("lowerdir=/w\\:1/provisioner/images/c1/rootfs","upperdir=)" +
                        changes + R"(/upper","workdir=)" + changes + R"(/work"]})"),
            std::string::npos)
      << config;
  const auto has = [&made](const std::string& path) {
    return std::count(made->directories.begin(), made->directories.end(), path);
  };
  EXPECT_EQ(has(changes + "/upper") + has(changes + "/work"), 2);
  EXPECT_EQ(made->files.front().content, "abc\nb1\nc1");
}

TEST(Plan, with_an_image_the_task_has_a_unified_group_beside_its_executors) {
  World world;
  world.options.cgroups = {CgroupVersion::v2, "/cg", "mesos", true, true, false};
  EXPECT_TRUE(mesos::from_json(R"({"type":"DOCKER","docker":{"image":"a","parameters":[
      {"key":"add-host","value":"h:host-gateway"},{"key":"dns","value":"10.0.0.1"}]}})",
                               *world.tasks[0].mutable_container()));
  auto made = world.make();
  ASSERT_TRUE(made);
  const Request request{
      {"a1", "f1", "t1", "c1"}, RunKind::command, world.framework, world.executor, world.tasks};
  const HostFiles host{"", "", "1.2.3.4 me", "search here\nnameserver 9.9.9.9\n", "5.10.0-1"};
  ASSERT_TRUE(add_image(world.options, request, {"abc", "{}", "", ""}, host, *made));
  EXPECT_EQ(made->process.cgroups, (std::vector<std::string>{"/cg/mesos/c1/executor"}));
  EXPECT_EQ(made->cgroups.directories,
            (std::vector<std::string>{"/cg/mesos/c1", "/cg/mesos/c1/executor"}));
  EXPECT_EQ(made->cgroups.writes.back().path, "/cg/mesos/c1/cgroup.subtree_control");
  const auto text_of = [&made](const std::string& name) {
    const auto file =
        std::find_if(made->files.begin(), made->files.end(),
                     [&name](const FileWrite& write) { return write.path.ends_with(name); });
    return file == made->files.end() ? "" : file->content;
  };
  EXPECT_NE(text_of("/config.json").find(R"({"type":"cgroup"})"), std::string::npos);
  EXPECT_NE(text_of("/config.json").find(R"("memory":{"limit":100663296})"), std::string::npos);
  EXPECT_EQ(text_of("/hosts"), "1.2.3.4 me\n127.0.0.1\th\n");
  EXPECT_EQ(text_of("/resolv.conf"), "search here\nnameserver 10.0.0.1\n");
}

TEST(Plan, a_network_of_its_own_is_joined_by_the_executor) {
  World world;
  world.options.agent_ip = "10.0.0.5";
  EXPECT_TRUE(mesos::from_json(R"({"type":"DOCKER","docker":{"image":"a","network":"BRIDGE",
      "port_mappings":[{"host_port":31000,"container_port":80}]}})",
                               *world.tasks[0].mutable_container()));
  EXPECT_TRUE(mesos::from_json(R"({"name":"ports","type":"RANGES","ranges":{"range":[
      {"begin":31000,"end":31001}]}})",
                               *world.tasks[0].add_resources()));
  auto made = world.make();
  ASSERT_TRUE(made) << made.error().message;
  const Request request{
      {"a1", "f1", "t1", "c1"}, RunKind::command, world.framework, world.executor, world.tasks};
  ASSERT_TRUE(add_image(world.options, request, {"abc", "{}", "", ""}, {}, *made));
  EXPECT_EQ(made->process.env.at("SYNOD_NETWORK"), "bridge");
  EXPECT_EQ(made->process.env.at("SYNOD_PORTS"), "127.0.0.1:31000=80 10.0.0.5:31000=80");
  EXPECT_TRUE(std::any_of(made->files.begin(), made->files.end(), [](const FileWrite& file) {
    return file.path == "/w/provisioner/containers/c1/connect";
  }));
}

TEST(Network, its_addresses_lie_where_the_operator_says) {
  EXPECT_EQ(*network_prefix("10.87.0.0/16"), "10.87");
  for (const char* wrong : {"", "10.87.0.0/24", "10.0.0/16", "10.300.0.0/16", "10.$(x).0.0/16",
                            "010.87.0.0/16", "1.2.3.0.0/16"}) {
    EXPECT_FALSE(network_prefix(wrong)) << wrong;
  }
}

TEST(Network, mapped_ports_are_as_closed_as_the_agent) {
  using Addresses = std::vector<std::string>;
  EXPECT_EQ(published_addresses("127.0.0.1"), (Addresses{"127.0.0.1"}));
  EXPECT_EQ(published_addresses("0.0.0.0"), (Addresses{"0.0.0.0"}));
  EXPECT_EQ(published_addresses("10.0.0.5"), (Addresses{"127.0.0.1", "10.0.0.5"}));
}

struct Refused {
  const char* name;
  const char* json;  // fields merged into the task
  const char* message_part;
  bool invalid;
};

class PlanRefuses : public testing::TestWithParam<Refused> {};

TEST_P(PlanRefuses, with_a_reason) {
  World world;
  v1::TaskInfo extra;
  EXPECT_TRUE(mesos::from_json(GetParam().json, extra));
  world.tasks[0].MergeFrom(extra);
  const auto made = world.make();
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().invalid, GetParam().invalid);
  EXPECT_NE(made.error().message.find(GetParam().message_part), std::string::npos)
      << made.error().message;
}

TEST(Plan, checks_reach_the_executor_as_they_are) {
  World world;
  EXPECT_TRUE(mesos::from_json(R"({"type":"HTTP","http":{"port":80,"path":"/x"}})",
                               *world.tasks[0].mutable_health_check()));
  EXPECT_TRUE(mesos::from_json(R"({"type":"COMMAND","command":{"command":{"value":"true"}}})",
                               *world.tasks[0].mutable_check()));
  EXPECT_TRUE(world.make());
}

#define REQUIRED R"("name":"t","task_id":{"value":"t1"},"agent_id":{"value":"a1"})"

INSTANTIATE_TEST_SUITE_P(
    All, PlanRefuses,
    testing::Values(
        Refused{"docker",
                "{" REQUIRED
                R"(,"container":{"type":"DOCKER","docker":{"image":"x","network":"USER"}}})",
                "network USER", false},
        Refused{"port_of_another",
                "{" REQUIRED R"(,"container":{"type":"DOCKER","docker":{"image":"x",
                "network":"BRIDGE","port_mappings":[{"host_port":31000,"container_port":80}]}}})",
                "port 31000 is not among the task's resources", true},
        Refused{"ports_without_an_image",
                "{" REQUIRED R"(,"container":{"type":"MESOS","network_infos":[{"port_mappings":[
                {"host_port":31000,"container_port":80}]}]}})",
                "port 31000 is not among the task's resources", true},
        Refused{"image", "{" REQUIRED R"(,"container":{"type":"DOCKER","docker":{"image":"X y"}}})",
                "is not a valid image reference", true},
        Refused{"volumes", "{" REQUIRED R"(,"container":{"type":"MESOS","volumes":[
                {"container_path":"a","host_path":"/b","mode":"RO"}]}})",
                "volumes without an image cannot be read-only", false},
        Refused{"uris_of_a_check",
                "{" REQUIRED R"(,"health_check":{"type":"COMMAND","command":{"value":"true",
                "uris":[{"value":"http://x/y"}]}}})",
                "URIs in the command of a check", false},
        Refused{"user_of_a_check",
                "{" REQUIRED R"(,"check":{"type":"COMMAND","command":{"command":{"value":"true",
                "user":"nobody"}}}})",
                "another user in the command of a check", false},
        Refused{"check_without_a_network",
                "{" REQUIRED R"(,"check":{"type":"TCP","tcp":{"port":80}},
                "container":{"type":"DOCKER","docker":{"image":"x","network":"NONE"}}})",
                "container without a network", false},
        Refused{"docker_of_another_type",
                "{" REQUIRED R"(,"container":{"type":"MESOS","docker":{"image":"x"}}})",
                "'docker' in a container of type MESOS", false},
        Refused{"mesos_of_another_type", "{" REQUIRED R"(,"container":{"type":"DOCKER",
                "docker":{"image":"x"},"mesos":{"image":{"type":"DOCKER","docker":{"name":"y"}}}}})",
                "mesos.image in a container of type DOCKER", false},
        Refused{"groups_of_a_network",
                "{" REQUIRED R"(,"container":{"type":"MESOS","network_infos":[{"groups":["a"]}]}})",
                "groups or labels", false},
        Refused{"hostname", "{" REQUIRED R"(,"container":{"type":"MESOS","hostname":"h"}})",
                "hostname without an image", false},
        Refused{"no_such_id",
                "{"
                R"("name":"t","task_id":{"value":"a/b"},"agent_id":{"value":"a1"}})",
                "", true}),
    [](const auto& named) { return named.param.name; });

TEST(Plan, secrets_are_wishes_and_no_values) {
  World world;
  v1::TaskInfo& task = world.tasks.front();
  ASSERT_TRUE(mesos::from_json(R"({"name":"t","task_id":{"value":"t1"},"agent_id":{"value":"a1"},
      "command":{"value":"x","environment":{"variables":[
        {"name":"PW","type":"SECRET","secret":{"type":"REFERENCE","reference":{"name":"shop/key"}}}]}},
      "container":{"type":"MESOS","volumes":[{"container_path":"conf/pw","mode":"RO","source":
        {"type":"SECRET","secret":{"type":"REFERENCE","reference":{"name":"shop/key"}}}}]}})",
                               task));
  world.framework.set_user("ann");
  const auto made = world.make();
  ASSERT_TRUE(made) << made.error().message;
  const SecretWishes& secrets = made->secrets;
  EXPECT_EQ(secrets.owner, "ann");
  EXPECT_EQ(secrets.task, "t1");
  ASSERT_EQ(secrets.wishes.size(), 2U);
  EXPECT_EQ(secrets.wishes[0].variable, "PW");
  EXPECT_EQ(secrets.wishes[1].path, "conf/pw");
  EXPECT_EQ(secrets.wishes[1].source, "shop/key");

  auto& volume = *task.mutable_container()->mutable_volumes(0);
  for (const char* outside : {"/etc/pw", "../pw", "a/../../pw"}) {
    volume.set_container_path(outside);
    EXPECT_NE(unsupported(task), std::nullopt) << outside;
  }
  volume.set_container_path("pw");
  v1::Secret& secret = *volume.mutable_source()->mutable_secret();
  secret.set_type(v1::Secret::VALUE);
  EXPECT_NE(unsupported(task), std::nullopt) << "there is no value";
  secret.mutable_value()->set_data("told");
  const auto told = world.make();
  ASSERT_TRUE(told) << told.error().message;
  EXPECT_EQ(told->secrets.wishes[1].value, "told");
  EXPECT_EQ(told->secrets.wishes[1].source, "");
}

TEST(Plan, tasks_of_a_group_share_the_network_of_their_executor) {
  World world;
  v1::ExecutorInfo executor;
  ASSERT_TRUE(mesos::from_json(R"({"type":"DEFAULT","executor_id":{"value":"e"},
      "resources":[{"name":"ports","type":"RANGES","ranges":{"range":[{"begin":81,"end":81}]}}],
      "container":{"type":"MESOS","network_infos":[{"name":"mesos-bridge","port_mappings":[
        {"host_port":80,"container_port":8080},{"host_port":81,"container_port":8081}]}]}})",
                               executor));
  v1::TaskInfo& task = world.tasks.front();
  ASSERT_TRUE(mesos::from_json(R"({"name":"t","task_id":{"value":"t1"},"agent_id":{"value":"a1"},
      "command":{"value":"x"},"resources":[
        {"name":"ports","type":"RANGES","ranges":{"range":[{"begin":80,"end":80}]}}]})",
                               task));
  const SandboxKey key{"a1", "f1", "e", "c1", "c0"};
  const auto made =
      plan(world.options, {key, RunKind::command, world.framework, executor, world.tasks});
  ASSERT_TRUE(made) << made.error().message;
  ASSERT_TRUE(made->network.has_value());
  const auto& env = made->process.env;
  EXPECT_EQ(env.at("SYNOD_NETWORK_FILE"), made->network->file);
  EXPECT_EQ(env.at("SYNOD_PORTS"), "127.0.0.1:80=8080");
  EXPECT_EQ(env.at("SYNOD_SHARED_PORTS"), "127.0.0.1:81=8081");

  task.mutable_container()->set_type(v1::ContainerInfo::MESOS);
  task.mutable_container()->add_network_infos();
  const auto alone =
      plan(world.options, {key, RunKind::command, world.framework, executor, world.tasks});
  ASSERT_TRUE(alone) << alone.error().message;
  EXPECT_TRUE(alone->network.has_value()) << "an empty entry does not lead to the machine's";
}

TEST(Plan, tasks_of_a_group_share_none_of_the_agents_own_names) {
  World world;
  v1::Volume& volume = *world.tasks[0].mutable_container()->add_volumes();
  world.tasks[0].mutable_container()->set_type(v1::ContainerInfo::MESOS);
  volume.set_mode(v1::Volume::RW);
  volume.set_container_path("x");
  volume.mutable_source()->set_type(v1::Volume::Source::SANDBOX_PATH);
  auto& source = *volume.mutable_source()->mutable_sandbox_path();
  source.set_type(v1::Volume::Source::SandboxPath::PARENT);
  Request request{{"a1", "f1", "e", "c1", "c0"},
                  RunKind::command,
                  world.framework,
                  world.executor,
                  world.tasks};
  const auto is_planned = [&](const char* path) {
    source.set_path(path);
    return plan(world.options, request).has_value();
  };
  EXPECT_TRUE(is_planned("a/b"));
  for (const char* path : {".synod", "./.synod/network", "containers/c2", "a/../..", "/a"}) {
    EXPECT_FALSE(is_planned(path)) << path;
  }
  volume.set_mode(v1::Volume::RO);
  EXPECT_FALSE(is_planned("a/b")) << "a link cannot be read-only";
  request.is_running = true;
  EXPECT_TRUE(is_planned("a/b")) << "an earlier release started it";
}

TEST(Plan, an_agent_that_does_not_switch_users_runs_no_team_as_root) {
  World world;
  world.options.switch_user = false;
  world.framework.set_user("");
  const auto made = plan(world.options, {{"a1", "f1", "t1", "c1"},
                                         RunKind::command,
                                         world.framework,
                                         world.executor,
                                         world.tasks,
                                         R"({"place":"/shop","user":"70000"})"});
  ASSERT_FALSE(made);
  EXPECT_NE(made.error().message.find("--switch_user=false"), std::string::npos);
}

TEST(Cgroups, process_lists_and_oom_counts_are_read_as_the_kernel_writes_them) {
  EXPECT_EQ(parse_process_list("12\n7\n\nx\n-1\n"), (std::vector<std::int64_t>{12, 7}));
  EXPECT_EQ(parse_oom_kills("low 0\noom 1\noom_kill 3\noom_group_kill 0\n"), 3U);
  EXPECT_EQ(parse_oom_kills("oom_kill_disable 0\nunder_oom 0\noom_kill 2\n"), 2U);
  EXPECT_EQ(parse_oom_kills(""), 0U);
}

TEST(Cgroups, what_was_found_is_told_in_words) {
  const CgroupWishes none;
  const CgroupWishes both{"/cg", "mesos", true, true};
  EXPECT_EQ(in_words(Cgroups{}, none), "no cgroups: not asked for, or not root");
  EXPECT_EQ(in_words(Cgroups{}, both), "no cgroups: none can be made below /cg");
  EXPECT_EQ(in_words({CgroupVersion::v1, "/cg", "mesos", true, true, true}, both), "cgroups v1");
  EXPECT_EQ(in_words({CgroupVersion::v2, "/cg", "mesos", true, false, false}, both),
            "cgroups v2 without the controller of memory");
}

TEST(Plan, a_refusal_blames_the_user_of_the_framework_before_it_advises_root) {
  const World world;
  access::Walls walls;
  walls.place = "/shop";
  walls.user = "70000";
  const auto made = plan(world.options, Request{{"a1", "f1", "t1", "c1"},
                                                RunKind::command,
                                                world.framework,
                                                world.executor,
                                                world.tasks,
                                                access::to_text(walls)});
  ASSERT_FALSE(made);
  EXPECT_TRUE(
      made.error().message.starts_with("the framework names the user root: name none, or 70000"))
      << made.error().message;
}

TEST(Plan, durations_read_as_mesos_writes_them) {
  EXPECT_EQ(duration_text(Duration::seconds(5)), "5secs");
  EXPECT_EQ(duration_text(Duration::seconds(900)), "15mins");
  EXPECT_EQ(duration_text(Duration::millis(1500)), "1500ms");
  EXPECT_EQ(duration_text(Duration::seconds(7200)), "2hrs");
  EXPECT_EQ(duration_text(Duration::nanos(7)), "7ns");
}

}  // namespace
}  // namespace synod::containerizer
