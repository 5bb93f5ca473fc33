// What the core knows of who may be an agent or a framework.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>

#include "orchestration/master/core/core.h"

namespace synod::master::core {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

// A core whose registry answers at once.
class Admitting {
 public:
  explicit Admitting(RegistrySnapshot registry = {}) : core(options()) {
    send(Recovered{std::move(registry)});
  }

  void send(EventBody body) {
    std::deque<EventBody> events;
    events.push_back(std::move(body));
    while (!events.empty()) {
      Effects effects;
      core.step(Event{now, WallTime(), std::move(events.front())}, effects);
      events.pop_front();
      for (const Effect& effect : effects) {
        if (const auto* change = std::get_if<ToRegistry>(&effect)) {
          hear(*change);
          events.push_back(RegistryDone{change->operation});
        } else if (const auto* agent = std::get_if<ToAgent>(&effect)) {
          is_in_ = is_in_ || std::holds_alternative<Registered>(agent->body);
        } else if (const auto* framework = std::get_if<ToFramework>(&effect)) {
          if (const auto* subscribed = std::get_if<Subscribed>(&framework->body)) {
            subscribed_ = subscribed->framework.value;
          }
        }
      }
    }
    EXPECT_EQ(core.check(), "");
  }

  AgentSubscribe agent(const std::string& id, const std::string& credential) {
    AgentSubscribe event;
    event.stream = Stream(++streams);
    event.id.value = id;
    event.info.hostname = "h";
    event.info.user_credential = credential;
    event.needs_node_credential = true;
    return event;
  }
  bool admits(AgentSubscribe event) {
    is_in_ = false;
    send(std::move(event));
    return is_in_;
  }
  bool admits(const std::string& id, const std::string& credential) {
    return admits(agent(id, credential));
  }

  // Its id; "": refused.
  std::string subscribe(const std::string& id, const std::string& principal = "") {
    Subscribe event;
    event.stream = Stream(++streams);
    event.id.value = id;
    event.info.name = "f";
    event.info.role = "shop";
    event.info.principal = principal;
    subscribed_.clear();
    send(event);
    return subscribed_;
  }

  Core core;
  Instant now;
  std::uint64_t streams = 0;
  std::vector<std::optional<std::string>> recorded;  // credentials, as the registry got them

 private:
  static Options options() {
    Options options;
    options.master_id = "m";
    options.framework_reregister_timeout = Duration::seconds(600);
    return options;
  }
  void hear(const ToRegistry& change) {
    if (const auto* admitted = std::get_if<AdmitAgent>(&change.body)) {
      recorded.push_back(admitted->agent.user_credential);
    } else if (const auto* again = std::get_if<MarkReachable>(&change.body)) {
      recorded.push_back(again->agent.user_credential);
    }
  }

  bool is_in_ = false;
  std::string subscribed_;
};

RegistrySnapshot of_an_earlier_release() {
  RegistrySnapshot registry;
  registry.admitted.push_back({{"S1"}, "h", "", 5051, ""});
  registry.unverified_agents[{"S1"}] = "";
  return registry;
}

TEST(AgentAdmission, a_user_credential_admits_no_new_agent_whatever_id_it_brings) {
  Admitting master(of_an_earlier_release());
  EXPECT_FALSE(master.admits("", "ann"));
  EXPECT_FALSE(master.admits("S2", "ann"));
  EXPECT_TRUE(master.admits("S2", ""));
  EXPECT_FALSE(master.admits("S2", "ann"));
  EXPECT_THAT(master.recorded, ElementsAre(""));
}

TEST(AgentAdmission, an_agent_that_misses_a_failover_keeps_its_name) {
  RegistrySnapshot registry;
  registry.admitted.push_back({{"S1"}, "h", "", 5051, "", "", "a1"});
  Admitting master(registry);
  EXPECT_EQ(shown_name(*master.core.view()->agents.at(0)->info), "a1");
  for (int seconds = 0; seconds < 3600 && master.core.view()->unreachable.empty(); ++seconds) {
    master.now = master.now + Duration::seconds(1);
    master.send(Wake{});
  }
  EXPECT_EQ(master.core.view()->unreachable.at(0).name, "a1");
}

TEST(AgentAdmission, the_release_of_an_agent_is_recorded_and_known_when_it_is_lost) {
  RegistrySnapshot registry;
  registry.admitted.push_back({{"S1"}, "h", "", 5051, "", ""});
  Admitting master(registry);
  std::size_t writes = 0;
  for (const auto& [release, more] : {std::pair("0.6.0", 1), {"0.6.0", 0}, {"0.7.0", 1}}) {
    AgentSubscribe agent = master.agent("S1", "");
    agent.info.release = release;
    EXPECT_TRUE(master.admits(agent));
    EXPECT_EQ(master.recorded.size(), writes += more) << release;
  }
  for (int seconds = 0; seconds < 3600 && master.core.view()->unreachable.empty(); ++seconds) {
    master.now = master.now + Duration::seconds(1);
    master.send(Wake{});
  }
  EXPECT_EQ(master.core.view()->unreachable.at(0).release, "0.7.0");
}

TEST(AgentAdmission, an_earlier_agent_keeps_its_user_credential_until_it_shows_a_nodes) {
  Admitting master(of_an_earlier_release());
  EXPECT_TRUE(master.admits("S1", "client"));
  EXPECT_THAT(master.core.unverified_agents(), ElementsAre(Pair(AgentId{"S1"}, "client")));
  EXPECT_FALSE(master.admits("S1", "ann"));
  EXPECT_TRUE(master.admits("S1", "client"));
  EXPECT_TRUE(master.admits("S1", ""));
  EXPECT_FALSE(master.admits("S1", "client"));
  EXPECT_THAT(master.core.unverified_agents(), IsEmpty());
  EXPECT_THAT(master.recorded, ElementsAre("client", ""));
}

TEST(AgentAdmission, the_exception_ends_with_the_agent) {
  Admitting master(of_an_earlier_release());
  master.send(MarkAgentGone{{"S1"}});
  EXPECT_THAT(master.core.unverified_agents(), IsEmpty());
  EXPECT_FALSE(master.admits("S1", "client"));
}

TEST(AgentAdmission, who_came_before_it_was_required_stays) {
  Admitting master;
  AgentSubscribe early = master.agent("S1", "bob");
  early.needs_node_credential = false;
  EXPECT_TRUE(master.admits(early));
  EXPECT_TRUE(master.admits("S1", "bob"));
  EXPECT_FALSE(master.admits("S1", "ann"));
}

TEST(FrameworkIdentity, an_empty_principal_is_not_replaced) {
  Admitting master;
  const std::string id = master.subscribe("");
  EXPECT_EQ(master.subscribe(id, "ann"), "");
  EXPECT_EQ(master.subscribe(id), id);
}

TEST(FrameworkIdentity, a_new_framework_never_gets_an_id_that_somebody_has_taken) {
  Admitting master;
  EXPECT_EQ(master.subscribe("m-0000", "ann"), "m-0000");
  EXPECT_EQ(master.subscribe("", "pia"), "m-0001");
}

TEST(FrameworkIdentity, its_roles_include_those_of_its_tasks) {
  Admitting master;
  const std::string id = master.subscribe("");
  AgentSubscribe agent = master.agent("S1", "");
  resources::Resource cpu = resources::scalar_resource("cpus", 1000);
  agent.info.total.add(cpu);
  cpu.allocation_role = "pay";
  ReportedTask task;
  task.framework.value = id;
  task.id.value = "t";
  task.resources.add(cpu);
  agent.tasks.push_back(task);
  ASSERT_TRUE(master.admits(agent));
  EXPECT_THAT(master.core.standing_of({id})->roles, ElementsAre("pay", "shop"));
}

TEST(FrameworkIdentity, one_whose_access_was_revoked_has_time_to_come_back) {
  Admitting master;
  const std::string id = master.subscribe("");
  master.send(StreamClosed{Stream(master.streams), true});
  master.now = master.now + Duration::seconds(599);
  master.send(Wake{});
  EXPECT_TRUE(master.core.standing_of({id}).has_value());
  master.now = master.now + Duration::seconds(2);
  master.send(Wake{});
  EXPECT_FALSE(master.core.standing_of({id}).has_value());
}

}  // namespace
}  // namespace synod::master::core
