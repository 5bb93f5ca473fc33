#include "orchestration/compose/translate.h"

#include <gmock/gmock.h>

#include "orchestration/compose/project_for_tests.h"
#include "orchestration/compose/service.h"

namespace synod::compose {
namespace {

struct Row {
  std::string keys;   // of the service `a`
  std::string field;  // of its app; "": the error
  std::string wanted;
};

void expect_rows(const Site& site, const std::vector<Row>& rows) {
  for (const Row& row : rows) {
    TestProject test(
        "services:\n  b: {image: x, ports: ['9:9'], volumes: ['v:/v']}\n  a: {image: x, " +
        row.keys +
        "}\nvolumes: {v: }\nsecrets: {My_Key: {file: key}, e: {external: true, name: Old}}\n"
        "configs: {c: {content: ''}, raw: {file: key}}");
    test.files.contents["/p/key"] = "\xff\n";
    const auto translation = test.translate(site);
    std::string got = translation ? "no error" : translation.error().message;
    if (translation && !row.field.empty()) {
      const json::Value* value = translation->apps.back().app.at_path(row.field);
      got = value == nullptr ? "absent" : json::to_string(*value);
      std::erase(got, '"');
    }
    EXPECT_THAT(got, testing::HasSubstr(row.wanted)) << row.keys;
  }
}

TEST(ComposeTranslate, a_project_has_the_defaults_of_compose) {
  const std::string parameters = "container.docker.parameters";
  expect_rows(
      {"/p"},
      {{"", "restart", "{policy:never,runToCompletion:false}"},
       {"", "resourceLimits", "{cpus:unlimited,mem:unlimited}"},
       {"", "taskKillGracePeriodSeconds", "10"},
       {"", "healthChecks.0", "{protocol:IMAGE,delaySeconds:1,maxConsecutiveFailures:0}"},
       {"x-primary-check: {test: leads}", "primaryCheck", "{value:leads},intervalSeconds:1,"},
       {"x-primary-check: {retries: 2}", "", "must be a command"},
       {"restart: 'on-failure:3'", "restart.maxAttempts", "4"},
       {"entrypoint: [e, f], command: g h", "args", "[f,g,h]"},
       {"command: []", "container.docker.ignoreImageCmd", "true"},
       {"mem_limit: 10m", "mem", "10"},
       {"hostname: h, domainname: d", "labels", "default:a,default:h,default:h.d,default:p-a-#"},
       {"ports: ['127.0.0.1:5:6']", "container.portMappings.0",
        "hostPort:5,protocol:tcp,hostIp:127.0.0.1"},
       {"volumes: [{type: tmpfs, target: /t, tmpfs: {size: 1k, mode: 01777}}]", parameters,
        "/t:rw,size=1024,mode=1777"},
       {"secrets: [My_Key, e]", "secrets", "{my-key:{source:p/my-key},old:{source:p/old}}"},
       {"configs: [{source: c, uid: '5', mode: 0440}]", "files",
        "{path:/c,mode:0440,owner:5:0,content:}"},
       {"configs: [raw]", "files.0.contentBase64", "/wo="},
       {"ports: ['9:1']", "", "publishes the same port"},
       {"scale: 2, ports: ['127.0.0.1:5:6']", "", "if you remove the address"},
       {"ports: ['localhost:5:6']", "", "services.a.ports: the address must be an IP address"},
       {"healthcheck: {test: up, interval: 1s, retries: 2, timeout: 3s, start_period: 20s}",
        "upgradeStrategy", "progressDeadlineSeconds:38}"},
       {"volumes: ['/var/run/docker.sock:/s']", "container.docker.parameters",
        "{key:docker-api,value:/s}"},
       {"volumes: ['/a:/a:rshared']", "", "cannot propagate"},
       {"volumes: [{type: bind, source: none, target: /t}]", "", "does not exist"},
       {"network_mode: 'container:b'", "", "must be bridge, host, none or service:NAME"},
       {"network_mode: 'service:b'", parameters,
        "{key:hostname,value:b},{key:network,value:service:b}"},
       {"network_mode: 'service:b', ports: ['80']", "", "belongs to b, whose network it shares"},
       {"gpus: all, cpuset: '1'", "",
        "GPUs are not supported\ncompose.yaml:3: services.a.cpuset"}});
}

TEST(ComposeTranslate, what_decides_data_images_exposure_or_placement_is_not_ignored) {
  const auto constraint = [](const std::string& rule) {
    return "deploy: {placement: {constraints: [" + rule + "]}}";
  };
  expect_rows({"/p"}, {{"volumes_from: [b]", "", "a.volumes_from: is not supported"},
                       {"volumes: ['v:/v:readonly']", "", "a.volumes.options: is not supported"},
                       {"volumes: ['/a:/a:ro,rslave']", "", "cannot propagate"},
                       {"pull_policy: never", "", "pull_policy: the image x is not built"},
                       {"pull_policy: never, build: .", "", "no error"},
                       {"pull_policy: daily", "", "pull_policy: must be"},
                       {"platform: linux/arm64", "", "a.platform: "},
                       {"platform: linux", "", "no error"},
                       {"logging: {driver: none}", "", "a.logging.driver: must be"},
                       {"logging: {driver: local}", "", "no error"},
                       {"dns: 10.0.0.1", "", "a.dns: needs network_mode: host"},
                       {"dns: 10.0.0.1, network_mode: host", "", "no error"},
                       {"ports: ['[::1]:5:6']", "", "cannot have an IPv6 address"},
                       {"userns_mode: keep-id", "", "a.userns_mode: "},
                       {"deploy: {update_config: {failure_action: rolback}}", "", "must be pause"},
                       {constraint("node.platform.os == linux"), "constraints", "[]"},
                       {constraint("node.platform.os != windows"), "constraints", "[]"},
                       {constraint("node.platform.os == windows"), "", "cannot be matched"},
                       {constraint("node.platform.arch == x86_64"), "", "cannot be matched"},
                       {constraint("node.role == master"), "", "manager or worker"}});
  const auto with_network = [](const std::string& keys) {
    return TestProject("services: {a: {image: x}}\nnetworks: {default: {" + keys + "}}")
        .translate();
  };
  const std::string bridge = "driver_opts: {com.docker.network.bridge.";
  EXPECT_FALSE(with_network(bridge + "host_binding_ipv4: 127.0.0.1}"));
  EXPECT_FALSE(with_network(bridge + "enable_icc: false}"));
  EXPECT_FALSE(with_network("enable_ipv4: false"));
  EXPECT_TRUE(with_network(bridge + "enable_icc: true}"));
  EXPECT_TRUE(with_network(bridge + "name: br0}"));
}

TEST(ComposeTranslate, a_stack_has_the_defaults_of_swarm) {
  expect_rows(
      {"/p", true, {.spans = true}},
      {{"", "restart.policy", "always"},
       {"", "upgradeStrategy", "{order:stop-first,minimumHealthCapacity:1}"},
       {"healthcheck: {test: [CMD, up]}", "healthChecks.0", "maxConsecutiveFailures:3"},
       {"ports: ['5:6']", "container.portMappings.0", "hostPort:0,protocol:tcp,servicePort:5"},
       {"deploy: {mode: global}", "instances", "absent"},
       {"deploy: {mode: replicated-job}", "restart", "{policy:on-failure,runToCompletion:true}"},
       {"deploy: {placement: {constraints: [node.labels.a != b.c, node.role==manager]}}",
        "constraints", "[[a,UNLIKE,b\\\\.c]]"},
       {"deploy: {replicas: 4, update_config: {parallelism: 2, order: start-first}}",
        "upgradeStrategy.maximumOverCapacity", "0.5"},
       {"environment: ['A={{.Task.Slot}}']", "env.A", "{{ instance }}"},
       {"environment: ['A={{.Node.ID}}']", "", "only the templates"}});
}

TEST(ComposeTranslate, two_names_cannot_share_an_id) {
  EXPECT_THAT(
      TestProject("services: {a_b: {image: x}, A-b: {image: x}}").translate().error().message,
      testing::HasSubstr("would get the same id as services.a_b"));
}

TEST(ComposeTranslate, a_disabled_check_cannot_be_waited_for) {
  const auto translation = TestProject(
                               "services: {a: {image: x, healthcheck: {disable: true}},\n"
                               "  b: {image: x, depends_on: {a: {condition: service_healthy}}}}")
                               .translate();
  ASSERT_FALSE(translation);
  EXPECT_THAT(translation.error().message, testing::HasSubstr("a has no healthcheck configured"));
}

TEST(ComposeTranslate, replicas_with_a_port_at_one_address_are_no_stack) {
  const auto project =
      TestProject("services: {a: {image: x, ports: ['127.0.0.1:5:6'], deploy: {replicas: 2}}}")
          .load();
  EXPECT_EQ(sign_of_stack(*project), "");
}

class ComposePlacement : public testing::Test {
 protected:
  // The explanation, and each pin.
  std::string placed(const std::string& keys) const {
    const auto project =
        TestProject("services: {a: {image: x, " + keys + "}, b: {image: x}}\nvolumes: {v: }")
            .load();
    const auto placement = place(*project, !sign_of_stack(*project).empty(), facts);
    std::string text = placement ? placement->explanation : placement.error().message;
    for (const auto& [service, pin] : placement ? placement->pins : std::map<std::string, Pin>()) {
      text += " " + service + "@" + pin.value;
    }
    for (const auto& [service, agent] :
         placement ? placement->first_homes : std::map<std::string, Agent>()) {
      text += " " + service + " starts on " + agent.pin.value;
    }
    for (const auto& [service, where] :
         placement ? placement->left_behind : std::map<std::string, std::string>()) {
      text += " but " + where;
    }
    return text;
  }

  ClusterFacts facts{{{{"name", "h1"}, "10.0.0.1", true, false, true},
                      {{"name", "h2"}, "10.0.0.2", true, true, true},
                      {{"name", "h3"}, "10.0.0.3", true, false, true}}};
};

TEST_F(ComposePlacement, local_files_keep_a_project_here_and_of_a_stack_one_service) {
  EXPECT_EQ(placed(""), "spans 3 machines");
  EXPECT_EQ(placed("build: ."), "stays on one machine (agent h2): a has a build a@h2 b@h2");
  EXPECT_EQ(placed("volumes: ['.:/x'], deploy: {mode: global}"),
            "spans 3 machines; tied to one of them: a (a bind mount) a@h2");
  EXPECT_EQ(placed("volumes: ['/proc:/x'], deploy: {mode: global}"), "spans 3 machines");
  facts.agents[1].is_local = false;
  EXPECT_THAT(placed("volumes: ['.:/x']"), testing::HasSubstr("run this command on a node"));
}

TEST_F(ComposePlacement, volumes_are_found_again_and_a_deployed_app_is_left_as_it_is) {
  facts.agents[2].volumes = {{"p_v", 1}};
  EXPECT_THAT(placed("volumes: ['v:/v']"), testing::EndsWith("a (a volume) a starts on h3"));
  EXPECT_THAT(placed("volumes: ['v:/v:ro']"), testing::EndsWith("a (a volume) a@h3"));
  EXPECT_THAT(placed("volumes: ['v:/v'], scale: 2"), testing::EndsWith("a (a volume) a@h3"));
  EXPECT_THAT(placed("volumes: ['v:/v', '.:/x']"), testing::HasSubstr("but h3 has some"));
  facts.deployed["a"] = std::nullopt;
  EXPECT_THAT(placed("volumes: ['v:/v']"), testing::EndsWith("a (a volume)"));
}

TEST_F(ComposePlacement, of_several_copies_of_a_volume_the_one_in_the_catalog_is_used) {
  facts.agents[0].volumes = {{"p_v", 1}, {"other", 9}};
  facts.agents[2].volumes = {{"p_v", 2}};
  EXPECT_THAT(placed("volumes: ['v:/v']"), testing::EndsWith("older copy on h1) a starts on h3"));
  EXPECT_THAT(placed("volumes: ['v:/v'], scale: 2"), testing::EndsWith("older copy on h1) a@h3"));
  for (const char* intended :
       {"volumes: ['v:/v:ro']", "volumes: ['v:/v'], deploy: {replicas: 2, endpoint_mode: vip}",
        "volumes: ['v:/v'], deploy: {placement: {constraints: [node.hostname == h1]}}"}) {
    EXPECT_THAT(placed(intended), testing::EndsWith("a (a volume)")) << intended;
  }
  facts.agents[0].volumes = {{"p_v", 2}};
  EXPECT_THAT(placed("volumes: ['v:/v']"), testing::HasSubstr("no record says which are current"));
}

TEST_F(ComposePlacement, replicas_follow_a_volume_that_they_are_to_share) {
  const auto project =
      TestProject("services: {a: {image: x, scale: 2, volumes: ['v:/v']}}\nvolumes: {v: }").load();
  const auto pin_and_move = [&] {
    auto placement = place(*project, false, facts);
    return placement ? placement->pins["a"].value + " " + placement->moves["a"].pin.value
                     : placement.error().message;
  };
  facts.deployed["a"] = std::nullopt;
  Storage& storage = facts.storage["a"];
  EXPECT_EQ(pin_and_move(), " ");
  storage.anonymous_on = {"h2"};
  EXPECT_EQ(pin_and_move(), "h2 ");
  storage = {{}, {{1, {"name", "h1"}}, {2, {"name", "h2"}}}, {"h1", "h2"}};
  EXPECT_EQ(pin_and_move(), "h1 h1");
  facts.agents[2].volumes = {{"p_v", 1}};
  EXPECT_EQ(pin_and_move(), "h3 h3");
  storage.mounted = {"p_other"};
  EXPECT_THAT(pin_and_move(), testing::HasSubstr("empty p_v on h2"));
  storage.mounted = {"p_v"};
  EXPECT_EQ(pin_and_move(), " ");
  storage.mounted = {};
  facts.agents[1].is_active = false;
  EXPECT_THAT(pin_and_move(), testing::HasSubstr("empty p_v on h2"));
  storage = {};
  EXPECT_EQ(pin_and_move(), "h3 ");
}

TEST_F(ComposePlacement, two_volumes_on_two_agents_are_no_copies_of_each_other) {
  facts.agents[0].volumes = {{"p_v", 1}};
  facts.agents[2].volumes = {{"p_w", 2}};
  const auto project =
      TestProject("services: {a: {image: x, volumes: ['v:/v', 'w:/w']}}\nvolumes: {v: , w: }")
          .load();
  EXPECT_FALSE(place(*project, false, facts));
  facts.agents[2].volumes["p_v"] = 2;
  EXPECT_TRUE(place(*project, false, facts));
}

TEST_F(ComposePlacement, a_port_at_one_address_starts_a_new_service_on_that_machine) {
  const std::string loopback = "ports: ['127.0.0.1:80:80']";
  EXPECT_THAT(placed(loopback), testing::EndsWith(": a (a port at 127.0.0.1) a@h2"));
  EXPECT_THAT(placed("ports: ['10.0.0.3:80:80']"), testing::EndsWith(" a@h3"));
  EXPECT_THAT(placed(loopback + ", volumes: ['v:/v']"), testing::EndsWith(" a starts on h2"));
  EXPECT_EQ(placed(loopback + ", scale: 2"), "spans 3 machines");
  facts.agents[0].has_overlay = false;
  EXPECT_THAT(placed(loopback), testing::EndsWith(" a@h2 b@h2"));
  facts.agents[0].has_overlay = true;
  facts.agents[1].is_local = false;
  EXPECT_EQ(placed(loopback), "spans 3 machines");
}

TEST_F(ComposePlacement, a_port_moves_neither_a_container_nor_data) {
  const std::string loopback = "ports: ['127.0.0.1:80:80']";
  facts.agents[2].volumes = {{"p_v", 1}};
  EXPECT_THAT(placed(loopback + ", volumes: ['v:/v']"), testing::EndsWith(" a starts on h3"));
  facts.deployed["a"] = std::nullopt;
  EXPECT_EQ(placed(loopback), "spans 3 machines");
  facts.deployed["a"] = facts.agents[0].pin;
  EXPECT_THAT(placed(loopback), testing::EndsWith(" a@h1"));
}

TEST_F(ComposePlacement, a_shared_network_keeps_a_project_on_one_agent) {
  EXPECT_EQ(placed("network_mode: 'service:b'"),
            "stays on one machine (agent h1): a shares the network of b a@h1 b@h1");
}

TEST_F(ComposePlacement, a_pin_ends_with_the_removal_of_its_agent) {
  facts.deployed["a"] = facts.agents[2].pin;
  facts.agents[2].is_active = false;
  EXPECT_THAT(placed("volumes: ['v:/v']"), testing::EndsWith("a (a volume) a@h3"));
  facts.agents.pop_back();
  EXPECT_THAT(placed("volumes: ['v:/v']"), testing::EndsWith("a (a volume)"));
}

TEST_F(ComposePlacement, a_global_service_on_one_of_several_agents_is_named) {
  for (Agent& agent : facts.agents) {
    agent.machine = "10.0.0.1";
  }
  EXPECT_THAT(placed("deploy: {mode: global}"), testing::HasSubstr("on this agent only: a "));
}

TEST_F(ComposePlacement, without_an_overlay_a_project_stays_together) {
  facts.agents[0].has_overlay = false;
  EXPECT_EQ(placed(""),
            "stays on one machine: to span machines, all agents need --container_overlay");
  facts.agents[2].volumes = {{"p_v", 1}};
  EXPECT_THAT(placed("volumes: ['v:/v']"), testing::EndsWith(" a@h3 b@h3"));
}

TEST_F(ComposePlacement, another_node_would_leave_written_directories_behind) {
  const auto left = testing::EndsWith("but a has the data of its bind mounts on h3");
  for (const char* service : {"a", "its-former-name"}) {
    facts.directories = {{service, "h3"}};
    EXPECT_THAT(placed("volumes: ['./d:/d']"), left);
  }
  for (const char* harmless : {"volumes: ['./d:/d:ro']", "volumes: ['/etc/localtime:/t']",
                               "volumes: ['./d:/d'], labels: [storage.shared=true]"}) {
    EXPECT_THAT(placed(harmless), testing::EndsWith("b@h2"));
  }
  facts.agents[2].machine = facts.agents[1].machine;
  EXPECT_THAT(placed("volumes: ['./d:/d']"), testing::EndsWith("b@h2"));
  facts.agents.pop_back();
  EXPECT_THAT(placed("volumes: ['./d:/d']"), left);
}

TEST_F(ComposePlacement, another_node_would_leave_the_volume_of_an_absent_agent_behind) {
  facts.deployed["a"] = facts.agents[2].pin;
  facts.storage["a"].mounted = {"p_v"};
  facts.agents[2].is_active = false;
  EXPECT_THAT(placed("volumes: ['v:/v'], build: ."), testing::EndsWith("its volume p_v on h3"));
}

TEST_F(ComposePlacement, a_single_writer_of_a_stack_returns_to_its_host_path) {
  const std::string keys = "volumes: ['/mnt/d:/d'], deploy: {endpoint_mode: vip}";
  facts.directories = {{"a", "h3"}};
  EXPECT_THAT(placed(keys), testing::EndsWith(" a starts on h3"));
  EXPECT_EQ(placed(keys + ", scale: 2"), "spans 3 machines");
  EXPECT_THAT(
      placed("volumes: ['/mnt/d:/d'], deploy: {placement: {constraints: [node.hostname==h1]}}"),
      testing::EndsWith("bind mounts on h3"));
  facts.deployed["a"] = facts.agents[2].pin;  // from when the cluster had one machine
  EXPECT_THAT(placed(keys), testing::EndsWith(" a@h3"));
}

TEST_F(ComposePlacement, a_role_holds_or_is_rejected) {
  const auto constraints = [this](const std::string& rule) {
    const TestProject test(
        "services: {a: {image: x, volumes: ['/d:/d'], deploy: {placement: {constraints: "
        "[node.role" +
        rule + "]}}}}");
    const auto placement = place(*test.load(), true, facts);
    return placement ? json::to_string(
                           test.translate({"/p", true, *placement})->apps[0].app["constraints"])
                     : placement.error().message;
  };
  for (Agent& agent : facts.agents) {
    agent.hostname = agent.pin.value;
    agent.is_manager = true;
  }
  EXPECT_THAT(constraints("==worker"), testing::EndsWith("no node has that role"));
  facts.agents[2].is_manager = false;
  EXPECT_EQ(constraints(" == manager"), R"([["hostname","LIKE","h1|h2"]])");
  EXPECT_EQ(constraints("!=manager"), R"([["hostname","UNLIKE","h1|h2"]])");
  EXPECT_THAT(constraints("==manager, node.hostname == h3"), testing::HasSubstr("on h3, which"));
  facts.deployed["a"] = std::nullopt;
  facts.storage["a"].homes = {{1, facts.agents[2].pin}};
  EXPECT_THAT(constraints("==manager"), testing::HasSubstr("on h3, which has the other role"));
  EXPECT_EQ(constraints("==worker"), R"([["hostname","UNLIKE","h1|h2"]])");
  facts.managers["a"] = "h3";
  EXPECT_EQ(constraints("==manager"), R"([["hostname","LIKE","h3"]])");
}

}  // namespace
}  // namespace synod::compose
