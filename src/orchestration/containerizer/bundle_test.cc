#include "orchestration/containerizer/bundle.h"

#include <gtest/gtest.h>

#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1.h"
#include "platform/json/value.h"

namespace synod::containerizer {
namespace {

namespace v1 = ::mesos::v1;
using Json = json::Value;

constexpr char passwd[] =
    "root:x:0:0:root:/root:/bin/sh\napp:x:101:102::/home/app:/bin/sh\nodd:line\n";
constexpr char group[] = "root:x:0:\nweb:x:33:app,other\nwheel:x:10:root\n";

Result<Container> read_container(const std::string& json) {
  v1::ContainerInfo info;
  EXPECT_TRUE(mesos::from_json(json, info)) << json;
  return container_from(info, "docker.io");
}

// What a container is run with. `config` is the image's "config".
Result<Json> bundle(const std::string& container, const std::string& command,
                    const std::string& config, Surroundings around = {}) {
  v1::CommandInfo info;
  EXPECT_TRUE(mesos::from_json(command, info)) << command;
  SYNOD_TRY_ASSIGN(const Container wishes, read_container(container));
  around.sandbox = "/w/sandbox";
  around.bundle = "/w/bundle";
  around.cgroup = "/mesos/c1/task";
  SYNOD_TRY_ASSIGN(
      const Bundle made,
      make_bundle(wishes, info, {"i", "{\"config\":" + config + "}", passwd, group}, around));
  return json::parse(made.config);
}

constexpr char docker[] = R"({"type":"DOCKER","docker":{"image":"a"}})";
constexpr char mesos_image[] =
    R"({"type":"MESOS","mesos":{"image":{"type":"DOCKER","docker":{"name":"a"}}}})";

struct Joined {
  const char* name;
  const char* container;
  const char* command;
  const char* config;
  const char* args;  // empty: refused
};

class Arguments : public testing::TestWithParam<Joined> {};

TEST_P(Arguments, are_those_of_task_and_image) {
  const auto made = bundle(GetParam().container, GetParam().command, GetParam().config);
  ASSERT_EQ(made.has_value(), *GetParam().args != '\0');
  if (made) {
    EXPECT_EQ(json::to_string((*made)["process"]["args"]), GetParam().args);
  }
}

#define BOTH R"({"Entrypoint":["/entry","-e"],"Cmd":["serve"]})"

INSTANTIATE_TEST_SUITE_P(
    All, Arguments,
    testing::Values(
        Joined{"shell", docker, R"({"value":"a b"})", BOTH, R"(["/bin/sh","-c","a b"])"},
        Joined{"nothing", docker, R"({"shell":false})", BOTH, R"(["/entry","-e","serve"])"},
        Joined{"arguments", docker, R"({"shell":false,"arguments":["x"]})", BOTH,
               R"(["/entry","-e","x"])"},
        Joined{"value", docker, R"({"shell":false,"value":"v","arguments":["x"]})", BOTH,
               R"(["/entry","-e","v","x"])"},
        Joined{"no_entry_point", docker, R"({"shell":false,"arguments":["x"]})",
               R"({"Cmd":["serve"]})", R"(["x"])"},
        Joined{"own_entry_point",
               R"({"type":"DOCKER","docker":{"image":"a","parameters":[
                 {"key":"entrypoint","value":"/mine"}]}})",
               R"({"shell":false})", BOTH, R"(["/mine"])"},
        Joined{"neither", docker, R"({"shell":false})", "{}", ""},
        // The first argument of Mesos' own containers is the program's name.
        Joined{"mesos_value", mesos_image, R"({"shell":false,"value":"v","arguments":["v","x"]})",
               BOTH, R"(["v","x"])"},
        Joined{"mesos_arguments", mesos_image, R"({"shell":false,"arguments":["x"]})", BOTH,
               R"(["/entry","-e","x"])"},
        Joined{"mesos_nothing", mesos_image, R"({"shell":false})", BOTH,
               R"(["/entry","-e","serve"])"}),
    [](const auto& named) { return named.param.name; });

struct Wish {
  const char* name;
  const char* docker;  // fields of DockerInfo besides the image
  const char* command;
  const char* config;
  const char* path;  // in config.json
  const char* value;
};

class Wishes : public testing::TestWithParam<Wish> {};

TEST_P(Wishes, stand_in_the_configuration) {
  const auto made =
      bundle(std::string(R"({"type":"DOCKER","docker":{"image":"a")") + GetParam().docker + "}}",
             GetParam().command, GetParam().config);
  ASSERT_TRUE(made) << made.error().message;
  const Json* value = made->at_path(GetParam().path);
  EXPECT_EQ(value == nullptr ? "" : json::to_string(*value), GetParam().value);
}

#define PARAMETER(key, value) R"(,"parameters":[{"key":")" key R"(","value":")" value R"("}])"
#define RUN R"({"value":"x"})"

INSTANTIATE_TEST_SUITE_P(
    All, Wishes,
    testing::Values(
        Wish{"user_of_image", "", RUN, R"({"User":"app"})", "process.user",
             R"({"uid":101,"gid":102,"additionalGids":[33]})"},
        Wish{"user_and_group", "", RUN, R"({"User":"app:web"})", "process.user",
             R"({"uid":101,"gid":33,"additionalGids":[]})"},
        Wish{"unknown_number", "", RUN, R"({"User":"7"})", "process.user",
             R"({"uid":7,"gid":0,"additionalGids":[]})"},
        Wish{"user_of_command", "", R"({"value":"x","user":"app"})", "{}", "process.user.uid",
             "101"},
        Wish{"more_groups", PARAMETER("group-add", "web"), RUN, "{}", "process.user",
             R"({"uid":0,"gid":0,"additionalGids":[10,33]})"},
        Wish{"directory", "", RUN, R"({"WorkingDir":"/d"})", "process.cwd", R"("/d")"},
        Wish{"no_directory", "", RUN, "{}", "process.cwd", R"("/")"},
        Wish{"read_only", PARAMETER("read-only", "true"), RUN, "{}", "root.readonly", "true"},
        Wish{"limit", PARAMETER("ulimit", "nofile=10:20"), RUN, "{}", "process.rlimits.0",
             R"({"type":"RLIMIT_NOFILE","soft":10,"hard":20})"},
        Wish{"no_capability", PARAMETER("cap-drop", "all"), RUN, "{}",
             "process.capabilities.bounding", "[]"},
        Wish{"label", PARAMETER("label", "a=b"), RUN, "{}", "annotations", R"({"a":"b"})"},
        Wish{"hostname", PARAMETER("hostname", "h"), RUN, "{}", "hostname", R"("h")"},
        Wish{"privileged", R"(,"privileged":true)", RUN, "{}", "linux.resources.devices.0.allow",
             "true"},
        Wish{"shared_pids", PARAMETER("pid", "host"), RUN, "{}", "linux.namespaces",
             R"([{"type":"mount"},{"type":"ipc"}])"},
        Wish{"no_network", R"(,"network":"NONE")", RUN, "{}", "linux.namespaces.3.type",
             R"("network")"},
        Wish{"bridge", R"(,"network":"BRIDGE")", RUN, "{}", "linux.namespaces.3.type",
             R"("network")"},
        Wish{"processes", PARAMETER("pids-limit", "100"), RUN, "{}", "linux.resources.pids.limit",
             "100"},
        Wish{"any_processes", PARAMETER("pids-limit", "-1"), RUN, "{}", "linux.resources.pids", ""},
        Wish{"memory_files", PARAMETER("tmpfs", "/run:size=1m,exec"), RUN, "{}", "mounts.10",
             R"({"destination":"/run","type":"tmpfs","source":"tmpfs",)"
             R"("options":["nosuid","nodev","noexec","size=1m","exec"]})"},
        Wish{"shared_memory", PARAMETER("shm-size", "1g"), RUN, "{}", "mounts.3.options.4",
             R"("size=1073741824")"},
        Wish{"labelled_volume", PARAMETER("volume", "/a:/b:ro,z"), RUN, "{}", "mounts.10.options",
             R"(["rbind","rro"])"},
        Wish{"mount", PARAMETER("mount", "type=bind,src=/a,dst=/b,readonly"), RUN, "{}",
             "mounts.10.options", R"(["rbind","rro"])"},
        Wish{"device", PARAMETER("device", "/dev/fuse:rw"), RUN, "{}", "linux.resources.devices.1",
             R"({"allow":true,"type":"bundle-device-0-type","major":"bundle-device-0-major",)"
             R"("minor":"bundle-device-0-minor","access":"rw"})"},
        Wish{"init", PARAMETER("init", "true"), RUN, "{}", "linux.namespaces.1",
             R"({"type":"pid","path":"/w/bundle/init"})"},
        Wish{"no_new_rights", PARAMETER("security-opt", "no-new-privileges"), RUN, "{}",
             "process.noNewPrivileges", "true"},
        Wish{"kernel_setting",
             R"(,"network":"NONE","parameters":[{"key":"sysctl","value":"net.a=1"}])", RUN, "{}",
             "linux.sysctl", R"({"net.a":"1","net.ipv4.ip_unprivileged_port_start":"0"})"},
        Wish{"seccomp", "", RUN, "{}", "linux.seccomp.defaultAction", R"("SCMP_ACT_ERRNO")"},
        Wish{"unconfined", PARAMETER("security-opt", "seccomp=unconfined"), RUN, "{}",
             "linux.seccomp", ""},
        Wish{"privileged_unconfined", R"(,"privileged":true)", RUN, "{}", "linux.seccomp", ""},
        Wish{"read_only_by_true", PARAMETER("mount", "type=bind,src=/a,dst=/b,readonly=True"), RUN,
             "{}", "mounts.10.options", R"(["rbind","rro"])"},
        Wish{"read_only_memory", PARAMETER("mount", "type=tmpfs,dst=/b,readonly"), RUN, "{}",
             "mounts.10.options.3", R"("ro")"},
        Wish{"cgroup", "", RUN, "{}", "linux.cgroupsPath", R"("/mesos/c1/task")"}),
    [](const auto& named) { return named.param.name; });

TEST(Bundle, the_task_has_the_last_word_on_the_environment) {
  Surroundings around;
  around.environment = {{"MESOS_TASK_ID", "t"}, {"A", "agent"}, {"B", "agent"}};
  const auto made = bundle(
      R"({"type":"DOCKER","docker":{"image":"a","parameters":[{"key":"env","value":"B=docker=x"}]}})",
      R"({"value":"x","environment":{"variables":[{"name":"C","value":"task"}]}})",
      R"({"Env":["A=image","C=image","D=image"],"User":"app"})", around);
  ASSERT_TRUE(made);
  EXPECT_EQ(json::to_string((*made)["process"]["env"]),
            R"(["A=agent","B=docker=x","C=task","D=image","HOME=/home/app","MESOS_TASK_ID=t",)"
            R"("PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"])");
}

TEST(Bundle, volumes_and_the_sandbox_are_mounted) {
  const auto made = bundle(R"({"type":"DOCKER","docker":{"image":"a"},"volumes":[
      {"container_path":"/data","host_path":"/srv/data","mode":"RO"},
      {"container_path":"cache","host_path":"own/cache","mode":"RW"}]})",
                           RUN, "{}");
  ASSERT_TRUE(made);
  const auto& mounts = (*made)["mounts"].items();
  ASSERT_GE(mounts.size(), 3U);
  const auto words = [&](std::size_t from_end) {
    const Json& mount = mounts[mounts.size() - from_end];
    return std::string(mount["source"].as_string()) + " " +
           std::string(mount["destination"].as_string()) + " " +
           std::string(mount["options"].items().back().as_string());
  };
  EXPECT_EQ(words(3), "/w/sandbox /mnt/mesos/sandbox rw");
  EXPECT_EQ(words(2), "/srv/data /data rro");
  EXPECT_EQ(words(1), "/w/sandbox/own/cache /mnt/mesos/sandbox/cache rw");
}

TEST(Bundle, no_capability_is_given_that_the_agent_lacks) {
  Surroundings around;
  around.capabilities = 1;  // CHOWN
  EXPECT_EQ(json::to_string(
                *bundle(docker, RUN, "{}", around)->at_path("process.capabilities.effective")),
            R"(["CAP_CHOWN"])");
  const auto more = bundle(
      R"({"type":"DOCKER","docker":{"image":"a","parameters":[{"key":"cap-add","value":"KILL"}]}})",
      RUN, "{}", around);
  ASSERT_FALSE(more);
  EXPECT_EQ(more.error().message, "the capability KILL is not available to the agent");
}

TEST(Bundle, a_misspelt_capability_is_not_silently_kept) {
  const auto made = bundle(
      R"({"type":"DOCKER","docker":{"image":"a")" PARAMETER("cap-drop", "NETRAW") "}}", RUN, "{}");
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().message, "there is no capability NETRAW to drop");
}

TEST(Bundle, a_user_of_this_machine_stands_above_the_images) {
  Surroundings around;
  around.user = User{1000, 1000, {}, ""};
  EXPECT_EQ((*bundle(mesos_image, RUN, R"({"User":"app"})", around))
                .at_path("process.user.uid")
                ->as_int(),
            1000);
}

struct NotGiven {
  const char* name;
  const char* container;
  const char* words;
};

class ContainerRefuses : public testing::TestWithParam<NotGiven> {};

TEST_P(ContainerRefuses, by_name) {
  const auto made = read_container(GetParam().container);
  ASSERT_FALSE(made);
  EXPECT_NE(made.error().message.find(GetParam().words), std::string::npos) << made.error().message;
}

#define DOCKER(more) R"({"type":"DOCKER","docker":{"image":"a")" more "}}"
#define VOLUME(more) R"({"type":"DOCKER","docker":{"image":"a"},"volumes":[{"mode":"RW")" more "}]}"

INSTANTIATE_TEST_SUITE_P(
    All, ContainerRefuses,
    testing::Values(
        NotGiven{"name", R"({"type":"DOCKER","docker":{"image":"A b"}})",
                 "\"A b\" is not a valid image"},
        NotGiven{"user_network", DOCKER(R"(,"network":"USER")"), "network USER"},
        NotGiven{"ports", DOCKER(R"(,"port_mappings":[{"host_port":1,"container_port":1}])"),
                 "other than BRIDGE"},
        NotGiven{"sctp", DOCKER(R"(,"network":"BRIDGE","port_mappings":[
                {"host_port":1,"container_port":1,"protocol":"sctp"}])"),
                 "protocol \"sctp\""},
        NotGiven{"port", DOCKER(R"(,"network":"BRIDGE","port_mappings":[
                {"host_port":1,"container_port":65536}])"),
                 "not 65536"},
        NotGiven{"hostname", DOCKER(PARAMETER("hostname", "a'b")), "not a valid hostname"},
        NotGiven{"driver", DOCKER(R"(,"volume_driver":"rexray")"), "driver \"rexray\""},
        NotGiven{"parameter", DOCKER(PARAMETER("security-opt", "x")), "security-opt=x"},
        NotGiven{"profile", DOCKER(PARAMETER("security-opt", "seccomp=/p.json")), "security-opt"},
        NotGiven{"volume_mode", DOCKER(PARAMETER("volume", "/a:/b:shared")), "mode \"shared\""},
        NotGiven{"tmpfs", DOCKER(PARAMETER("tmpfs", "/a:huge")), "expected /CONTAINER"},
        NotGiven{"device", DOCKER(PARAMETER("device", "nvidia.com/gpu=all")), "expected /dev/HOST"},
        NotGiven{"machines_setting", DOCKER(PARAMETER("sysctl", "net.a=1")), "own network"},
        NotGiven{"setting", DOCKER(PARAMETER("sysctl", "vm.swappiness=1")), "vm.swappiness"},
        NotGiven{"log_driver", DOCKER(PARAMETER("log-driver", "syslog")), "log-driver=syslog"},
        NotGiven{"limit", DOCKER(PARAMETER("ulimit", "files=1")), "ulimit=files=1"},
        NotGiven{"appc",
                 R"({"type":"MESOS","mesos":{"image":{"type":"APPC","appc":{"name":"a"}}}})",
                 "APPC"},
        NotGiven{"outside", VOLUME(R"(,"container_path":"/d","host_path":"a/../..")"), "stay in"},
        NotGiven{"no_source", VOLUME(R"(,"container_path":"/d")"), "without host_path"},
        NotGiven{"volume_driver", VOLUME(R"(,"container_path":"/d","source":{"type":"DOCKER_VOLUME",
                "docker_volume":{"name":"v","driver":"nfs"}})"),
                 "volume driver \"nfs\""},
        NotGiven{"volume_name", VOLUME(R"(,"container_path":"/d","source":{"type":"DOCKER_VOLUME",
                "docker_volume":{"name":"../v"}})"),
                 "neither a path nor the name of a volume"},
        NotGiven{"volume_parameter", DOCKER(PARAMETER("volume", "a b:/d")), "neither a path"},
        NotGiven{"network_name",
                 R"({"type":"DOCKER","docker":{"image":"a"},"network_infos":[{"name":"n"}]})",
                 "container network \"n\""},
        NotGiven{"address", R"({"type":"DOCKER","docker":{"image":"a"},
                "network_infos":[{"ip_addresses":[{"ip_address":"10.0.0.9"}]}]})",
                 "address of the framework's choice"},
        NotGiven{"read_only_by_yes", DOCKER(PARAMETER("mount", "src=a,dst=/b,readonly=yes")),
                 "true or false"},
        NotGiven{"label_of_a_runtime", DOCKER(PARAMETER("label", "run.oci.hooks.stdout=/etc/x")),
                 "run.oci."},
        NotGiven{"no_network_and_one", R"({"type":"DOCKER","docker":{"image":"a","network":"NONE"},
                "network_infos":[{"name":"bridge"}]})",
                 "network NONE"},
        NotGiven{"unconfined_by_name", R"({"type":"DOCKER","docker":{"image":"a"},
                "linux_info":{"seccomp":{"profile_name":"p","unconfined":true}}})",
                 "seccomp"}),
    [](const auto& named) { return named.param.name; });

TEST(Container, volumes_have_names_or_paths) {
  const auto made = read_container(R"({"type":"DOCKER","docker":{"image":"a","parameters":[
      {"key":"volume","value":"logs:/logs:ro"},{"key":"volume","value":"/run/s:/s"}]},"volumes":[
      {"mode":"RW","container_path":"/d","source":{"type":"DOCKER_VOLUME",
       "docker_volume":{"name":"dags","driver":"local"}}},
      {"mode":"RW","container_path":"/e","host_path":"e"}]})");
  ASSERT_TRUE(made) << made.error().message;
  EXPECT_EQ(made->mounts, (std::vector<Mount>{{"logs", "/logs", true, true, {}},
                                              {"/run/s", "/s", false, false, {}},
                                              {"dags", "/d", false, true, {}},
                                              {"e", "/e", false, false, {}}}));
  const auto driven = read_container(R"({"type":"DOCKER","docker":{"image":"a",
      "volume_driver":"local"},"volumes":[{"mode":"RW","container_path":"/e","host_path":"e"}]})");
  ASSERT_TRUE(driven) << driven.error().message;
  EXPECT_TRUE(driven->mounts.front().is_named);
}

TEST(Container, what_is_mounted_below_another_comes_after_it) {
  const auto made = bundle(R"({"type":"DOCKER","docker":{"image":"a","parameters":[
      {"key":"volume","value":"/x:/run/x:ro"},{"key":"tmpfs","value":"/run"}]}})",
                           RUN, "{}", [] {
                             Surroundings old;
                             old.binds_read_only_below = false;
                             return old;
                           }());
  ASSERT_TRUE(made);
  EXPECT_EQ(json::to_string((*made->at_path("mounts.10"))["destination"]), R"("/run")");
  EXPECT_EQ(json::to_string((*made->at_path("mounts.11"))["options"]), R"(["rbind","ro"])");
}

TEST(Container, mapped_ports_make_a_network_of_its_own) {
  using Network = Container::Network;
  const std::string image = R"({"type":"MESOS","mesos":{"image":{"type":"DOCKER",)"
                            R"("docker":{"name":"a"}}},"network_infos":[)";
  EXPECT_EQ(read_container(image + "{}]}")->network, Network::host);
  EXPECT_EQ(read_container(image + R"({"name":"mesos-bridge"}]})")->network, Network::bridge);
  const auto mapped =
      read_container(image + R"({"port_mappings":[{"host_port":31000,"container_port":80}]}]})");
  ASSERT_TRUE(mapped);
  EXPECT_EQ(mapped->network, Network::bridge);
  EXPECT_EQ(mapped->ports, (std::vector<PortMapping>{{31000, 80}}));
}

TEST(User, unknown_names_are_errors) {
  EXPECT_EQ(find_user("nobody", passwd, group).error().message, "the image has no user \"nobody\"");
  EXPECT_EQ(find_user("app:none", passwd, group).error().message,
            "the image has no group \"none\"");
  EXPECT_EQ(find_user("", passwd, group)->home, "/root");
  EXPECT_EQ(find_user("", "", "")->uid, 0U);
}

}  // namespace
}  // namespace synod::containerizer
