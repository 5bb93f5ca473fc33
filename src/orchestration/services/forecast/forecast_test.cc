// Forecasts, held against what the real scheduler then does with the same agents.
#include <gtest/gtest.h>

#include "orchestration/resources/features.h"
#include "orchestration/services/forecast/change_forecast.h"
#include "orchestration/services/forecast/cluster_test.h"
#include "orchestration/services/forecast/failure_domains.h"
#include "orchestration/services/forecast/volume_forecast.h"

namespace synod::services::forecast {
namespace {

using Operator = placement::Constraint::Operator;

TEST_F(Forecasts, a_change_starts_where_it_was_forecast) {
  join_three();
  const std::vector<App> apps = {service("one", 2, 1200), service("two", 2, 1200)};
  ChangeForecast run(core_, *snapshot(), apps);
  while (run.step()) {
  }
  deploy(apps);
  EXPECT_EQ(run.of("one")->placed, spread("one"));
  EXPECT_EQ(run.of("two")->placed, spread("two"));
  EXPECT_EQ(to_text(*run.of("two")),
            "capacity on a2, for 1 of 2; then no agent has 1.2 cpus free (the most is 0.8, on a1)");
}

TEST_F(Forecasts, a_change_goes_by_priority_and_preempts_only_what_it_needs) {
  join_three();
  const auto ranked = [](App app, std::uint32_t priority) {
    app.priority = priority;
    return app;
  };
  const App batch = ranked(service("batch", 4, 1000), 10);
  deploy({service("full", 1, 2000)});
  deploy({batch});
  const auto text_of = [this](const std::vector<App>& apps, const std::string& app) {
    ChangeForecast run(core_, *snapshot(), apps);
    while (run.step()) {
    }
    return to_text(*run.of(app));
  };
  EXPECT_EQ(text_of({service("web", 1, 1000)}, "web"),
            "capacity on a2, by preempting 1 instance of lower priority");
  EXPECT_EQ(
      text_of({ranked(service("api", 2, 2000), 30), service("web", 1, 2000)}, "api"),
      "capacity on a3, by preempting 2 instances of lower priority, for 1 of 2; then no agent "
      "has 2 cpus free (the most is 0, on a1)");
  EXPECT_TRUE(text_of({service("web", 1, 2500)}, "web").starts_with("insufficient"));
  EXPECT_TRUE(text_of({ranked(batch, 50), service("web", 1)}, "web").starts_with("insufficient"));
}

TEST_F(Forecasts, only_an_app_with_its_copy_there_fails_over_to_a_cordoned_standby) {
  join_three();
  join("a2").traits[resources::cordoned_attribute] = "true";
  App db = service("shop/db", 1);
  db.claims = {{volumes::Kind::named, "db", true}};
  db.colocated = true;
  App sidecar = service("shop/sidecar", 1);
  sidecar.colocated = true;
  App global = service("global", 0);
  global.global = true;
  const auto set_copies = [this](const volumes::Replication& copies) {
    step(core::ChangeVolumes{{}, {volumes::Replicated{{{"/shop", "db"}, copies}}}});
  };
  const auto apps_on_standby = [this] {
    std::set<std::string> names;
    for (const auto& [name, entry] : core_.apps()) {
      if (entry.tasks_on.contains("a2")) {
        names.insert(name);
      }
    }
    return names;
  };
  set_copies({{"a1", "a1"}, {"a2", "a2"}, true});
  deploy({db, service("shop/web", 4), global});
  deploy({sidecar});
  EXPECT_EQ(loss_of("a1").apps.at("shop/db").instances.at(0).to, "a2");
  EXPECT_FALSE(core_.apps().at("global").place_on.contains("a2"));

  set_copies({{"a2", "a2"}, {}, true, 0, true});
  lose("a1");
  pass(600);
  EXPECT_EQ(apps_on_standby(), (std::set<std::string>{"shop/db", "shop/sidecar"}));
  EXPECT_EQ(core_.apps().at("shop/web").tasks_on.at("a3"), 4U);
}

// A full cluster: instances of `search`, its minimumHealthCapacity, and the new command of `web`.
class Surges : public Forecasts,
               public testing::WithParamInterface<std::tuple<int, int, std::string>> {};

TEST_P(Surges, leave_a_lower_priority_its_availability) {
  const auto [count, minimum, command] = GetParam();
  join_three();
  App web = service("web", 6 - count, 1000);
  App search = service("search", count, 1000);
  search.priority = 40;
  search.serving_min_milli = minimum;
  deploy({web, search});
  web.command = command;
  ChangeForecast forecast(core_, *snapshot(), {web});
  while (forecast.step()) {
  }
  EXPECT_EQ(forecast.of("web")->victims.size(), count == 1 ? 0U : 1U);
  deploy({web});
  const int kept = minimum == 1000 ? count - 1 : (count * minimum + 999) / 1000;
  EXPECT_GE(preempt_for(90, "search").fewest, static_cast<std::size_t>(std::max(1, kept)));
  EXPECT_EQ(core_.apps().at("web").former.has_value(), command == "crash" || count == 1);
  EXPECT_EQ(preempt_for(300, "search").victims, 0U);
}

INSTANTIATE_TEST_SUITE_P(All, Surges,
                         testing::Combine(testing::Range(1, 6), testing::Values(0, 500, 1000),
                                          testing::Values("better", "crash")));

TEST_F(Forecasts, a_crash_loop_preempts_rarely_but_is_not_locked_out) {
  join("a1");
  App batch = service("batch", 1, 2000);
  batch.priority = 10;
  deploy({batch});
  App db = service("db", 1, 2000);
  db.command = "crash";
  db.backoff_first = db.backoff_max = Duration::seconds(5);
  deploy({db});
  EXPECT_EQ(preempt_for(60, "batch").victims, 2U);
  EXPECT_EQ(preempt_for(100, "batch").victims, 1U);
}

TEST_F(Forecasts, a_minimum_holds_only_up_to_the_highest_priority_of_its_namespace) {
  join("a1");
  App batch = service("greedy/batch", 4, 500);
  batch.priority = 0;
  batch.min_available = 99;
  deploy({batch});
  deploy({service("shop/web", 1, 500)});
  EXPECT_EQ(preempt_for(5, batch.name).victims, 0U);
  step(core::SetQuotas{{}, {{"greedy", {{"priority", 49'000}}}}});
  EXPECT_EQ(preempt_for(5, batch.name).victims, 1U);
}

TEST_F(Forecasts, replicas_go_first_then_runs_then_last_instances_and_never_the_minimum) {
  join_three();
  std::vector<App> apps = {service("db", 1, 1000), service("run", 1, 1000),
                           service("workers", 4, 1000)};
  apps[0].priority = apps[1].priority = 20;
  apps[1].restart = core::RestartPolicy::never;
  apps[2].priority = 20;
  apps[2].min_available = 2;
  deploy(apps);
  std::uint32_t instances = 0;
  for (const std::string victim : {"workers", "workers", "run", "db", ""}) {
    const App web = service("web", ++instances, 1000);
    ChangeForecast forecast(core_, *snapshot(), {web});
    while (forecast.step()) {
    }
    const std::vector<Victim>& foreseen = forecast.of("web")->victims;
    EXPECT_EQ(foreseen.empty() ? "" : foreseen.front().app, victim);
    deploy({web});
    const Harm harm = preempt_for(1, victim);
    EXPECT_EQ(harm.victims, victim.empty() ? 0U : 1U);
    EXPECT_EQ(harm.fewest, victim == "workers" ? 4 - instances : 0U);
  }
}

TEST_F(Forecasts, a_node_where_moved_instances_crash_is_tried_ever_more_rarely) {
  join("a1");
  deploy({service("web", 2)});
  join("a2");
  std::size_t moves = 0;
  for (int seconds = 0; seconds < 3600; seconds += 5) {
    moves += rebalance_for(5);
    crash_all_on("a2");
  }
  EXPECT_EQ(moves, 3U);  // ten and twenty minutes apart
}

TEST_F(Forecasts, a_volume_moves_only_where_its_app_may_run) {
  join("a1", "east");
  join("a2", "west");
  join("a3", "east");
  App db = with_named_volume(service("db", 1));
  db.constraints = {{"@zone", Operator::is, "east"}};
  deploy({db});
  const auto to = [&](const char* agent) {
    return forecast_relocations(core_, *snapshot(), core_.apps().at("db"), {{1, agent}}).front();
  };
  EXPECT_EQ(placement::describe(to("a2").rejections), "its constraints (@zone IS east) exclude a2");
  EXPECT_EQ(to("a3").agent_name, "a3");
}

TEST_F(Forecasts, lost_instances_restart_where_it_was_forecast) {
  join_three();
  App each = service("each", 1);
  each.global = true;
  deploy({service("single", 1)});
  deploy({service("web", 3), each});
  const Loss loss = expect_as_forecast("a1");
  EXPECT_TRUE(loss.is_restored());
  EXPECT_TRUE(loss.apps.at("single").goes_down());
  EXPECT_FALSE(loss.apps.at("single").stays_down());
  EXPECT_EQ(loss.apps.at("web").ready_left, 2U);
  EXPECT_EQ(loss.apps.at("each").instances.at(0).fate, Fate::dropped);
}

TEST_F(Forecasts, a_loss_tells_lack_of_capacity_from_constraints) {
  join_three();
  App unique = service("unique", 3);
  unique.constraints = {{"hostname", Operator::unique, ""}};
  deploy({service("big", 3, 1200), unique});
  const Loss loss = expect_as_forecast("a2");
  EXPECT_FALSE(loss.is_restored());
  const DisplacedInstance& big = loss.apps.at("big").instances.at(0);
  EXPECT_EQ(big.fate, Fate::no_capacity);
  EXPECT_EQ(big.reason, "no agent has 1.2 cpus free (the most is 0.7, on a1)");
  EXPECT_EQ(loss.apps.at("unique").instances.at(0).fate, Fate::excluded);
}

TEST_F(Forecasts, volumes_identities_and_strategies_bind_an_instance_to_its_node) {
  join("a1");
  App stable = service("stable", 1);
  stable.stable_identity = true;
  App patient = service("patient", 1);
  patient.replaced_after = core::never;
  App db = with_named_volume(service("group/db", 1));
  App beside = service("group/beside", 1);
  db.colocated = beside.colocated = true;
  deploy({stable, patient, db, beside, with_named_volume(service("stopped", 1))});
  deploy({with_named_volume(service("stopped", 0))});
  join("a2");
  const Loss loss = expect_as_forecast("a1");
  for (const char* app : {"stable", "patient", "group/db", "group/beside"}) {
    EXPECT_EQ(loss.apps.at(app).instances.at(0).fate, Fate::bound) << app;
    EXPECT_TRUE(loss.apps.at(app).stays_down()) << app;
  }
  EXPECT_EQ(loss.apps.at("stopped").volumes, std::vector<std::uint32_t>{1});
}

TEST_F(Forecasts, colocated_apps_leave_a_lost_node_together) {
  join_three();
  App one = service("group/one", 1);
  App two = service("group/two", 1);
  one.colocated = two.colocated = true;
  deploy({one, two});
  const Loss loss = expect_as_forecast("a1");
  EXPECT_EQ(loss.apps.at("group/one").instances.at(0).to, "a2");
  EXPECT_EQ(loss.apps.at("group/two").instances.at(0).to, "a2");
}

TEST_F(Forecasts, an_ensemble_needs_a_quorum_and_a_spare_agent) {
  join_three();
  for (const std::string agent : {"a1", "a2", "a3"}) {
    App member = with_named_volume(service("zk/member-" + agent, 1));
    member.labels[core::ensemble_label] = "zk";
    member.constraints = {{"@agent", Operator::is, agent}};
    deploy({member});
  }
  EXPECT_TRUE(loss_of("a1").ensembles.at("zk").keeps_quorum());
  EXPECT_EQ(loss_of("a1").apps.at("zk/member-a1").instances.at(0).fate, Fate::excluded);
  join("a4");
  EXPECT_TRUE(loss_of("a1").is_restored());
  const Loss two = forecast({AgentIds{"a1", "a2"}}).front();
  EXPECT_FALSE(two.ensembles.at("zk").keeps_quorum());
  EXPECT_FALSE(two.apps.at("zk/member-a1").volumes.empty());
}

TEST_F(Forecasts, higher_priorities_go_first_and_preempt_the_lowest) {
  step(core::SetQuotas{Instant::from_millis(1), {{"vital", {{"priority", 90'000}}}}});
  join_three();
  const auto ranked = [](const char* name, std::uint32_t priority) {
    App app = service(name, 1, 1500);
    app.priority = priority;
    return app;
  };
  for (const App& app : {ranked("vital", 90), ranked("normal", 50), ranked("batch", 10)}) {
    deploy({app});
  }
  const std::vector<Loss> all = forecast({AgentIds{"a1"}, AgentIds{"a2"}, AgentIds{"a3"}});
  EXPECT_EQ(all[0].apps.at("vital").instances.at(0).to, "a3");
  EXPECT_FALSE(all[0].apps.contains("normal"));
  EXPECT_EQ(all[0].apps.at("batch").instances.at(0).preempted_by, "vital");
  EXPECT_TRUE(all[0].apps.at("batch").stays_down());
  EXPECT_EQ(all[1].apps.at("batch").instances.at(0).preempted_by, "normal");
  EXPECT_EQ(all[2].apps.size(), 1U);
  join("a4");
  const Loss two = forecast({AgentIds{"a1", "a3"}}).front();
  EXPECT_EQ(two.apps.at("vital").instances.at(0).to, "a4");
  EXPECT_EQ(two.apps.at("batch").instances.at(0).fate, Fate::no_capacity);
}

TEST_F(Forecasts, free_capacity_is_given_out_before_anybody_preempts) {
  join("a1");
  deploy({service("large", 1, 750), service("small", 2, 500)});
  join("a2");
  App batch = service("batch", 1, 500);
  batch.priority = 10;
  deploy({batch, service("rest", 1, 1000)});
  const Loss loss = loss_of("a1");
  EXPECT_EQ(loss.apps.at("large").instances.at(0).fate, Fate::no_capacity);
  EXPECT_TRUE(loss.apps.at("small").is_restored());
  EXPECT_EQ(loss.apps.at("batch").instances.at(0).preempted_by, "small");
}

TEST_F(Forecasts, a_colocated_victim_restarts_elsewhere_if_its_group_is_gone) {
  join("a1");
  deploy({service("web", 1, 2000)});
  join("a2");
  App low = service("group/low", 1, 500);
  low.priority = 10;
  low.colocated = true;
  deploy({low});
  join("a3").scalars.subtract("cpus", 1000);
  EXPECT_EQ(loss_of("a1").apps.at("group/low").instances.at(0).to, "a3");
}

TEST_F(Forecasts, a_victim_with_a_volume_is_tried_on_its_own_agent) {
  join("a1");
  deploy({service("web", 1, 1000)});
  join("a2");
  App batch = service("batch", 1, 500);
  batch.priority = 10;
  batch.constraints = {{"hostname", Operator::is, "a2"}};
  App db = with_named_volume(service("db", 1, 1500));
  db.priority = 30;
  db.constraints = batch.constraints;
  deploy({batch, db});
  const DisplacedInstance victim = loss_of("a1").apps.at("db").instances.at(0);
  EXPECT_EQ(victim.fate, Fate::no_capacity);
  EXPECT_NE(victim.reason.find("cpus free"), std::string::npos) << victim.reason;
}

TEST_F(Forecasts, many_losses_at_once_are_each_as_if_alone) {
  join_three();
  deploy({service("a", 3, 500), service("b", 2, 700), service("c", 4, 200), service("d", 1, 900)});
  const std::vector<Loss> all = forecast({AgentIds{"a1"}, AgentIds{"a2"}, AgentIds{"a3"}});
  const auto targets = [](const Loss& loss) {
    std::string text;
    for (const auto& [name, app] : loss.apps) {
      for (const DisplacedInstance& one : app.instances) {
        text += name + " " + to_string(one.fate) + " " + one.to + ";";
      }
    }
    return text;
  };
  for (std::size_t i = 0; i < all.size(); ++i) {
    EXPECT_EQ(targets(all[i]), targets(loss_of("a" + std::to_string(i + 1))));
    EXPECT_NE(targets(all[i]).find("restarted"), std::string::npos);
  }
}

TEST_F(Forecasts, the_basis_changes_only_with_apps_and_agents) {
  join_three();
  deploy({service("web", 3)});
  const Basis first(core_, snapshot());
  pass(60);
  EXPECT_TRUE(first.is_same({core_, snapshot()}));
  join("a4");
  const Basis second(core_, snapshot());
  EXPECT_FALSE(first.is_same(second));
  App changed = service("web", 3);
  changed.rebalances = false;
  deploy({changed});
  EXPECT_FALSE(second.is_same({core_, snapshot()}));
}

TEST_F(Forecasts, apps_spread_to_steady_nodes_without_losing_an_instance_and_come_to_rest) {
  join("a1");
  deploy({service("web", 3)});
  EXPECT_EQ(only_node_of(core_.apps().at("web")), "a1");
  join("a2");
  join("a3");
  EXPECT_EQ(rebalance_for(55), 0U);
  EXPECT_EQ(rebalance_for(200), 2U);
  EXPECT_EQ(spread("web"), (Counts{{"a1", 1}, {"a2", 1}, {"a3", 1}}));
  EXPECT_EQ(fewest_, 3U);
}

TEST_F(Forecasts, zones_come_before_nodes_and_a_spread_cluster_is_not_examined) {
  join("a1", "east");
  join("a2", "east");
  deploy({service("web", 2)});
  join("a3", "west");
  EXPECT_EQ(rebalance_for(200), 1U);
  EXPECT_EQ(spread("web").count("a3"), 1U);
  EXPECT_FALSE(rebalancer_.review(core_, true, Instant()));
}

TEST_F(Forecasts, an_app_that_cannot_be_spread_costs_no_snapshot_until_something_changes) {
  join("a1");
  deploy({service("web", 2)});
  EXPECT_EQ(rebalance_for(70), 0U);
  plans_ = 0;
  EXPECT_EQ(rebalance_for(600), 0U);
  EXPECT_EQ(plans_, 0);
  deploy({service("other", 1)});
  EXPECT_EQ(rebalance_for(600), 0U);
  EXPECT_EQ(plans_, 1);
  join("a2");
  EXPECT_EQ(rebalance_for(100), 1U);
}

TEST_F(Forecasts, an_instance_moves_from_the_agent_that_its_constraints_let_it_leave) {
  const auto join_rack = [this](const char* agent, const char* rack) {
    join(agent).traits["rack"] = rack;
  };
  join_rack("a1", "r1");
  join_rack("a2", "r2");
  App web = service("web", 4);
  web.constraints = {{"rack", Operator::group_by, "2"}};
  deploy({web});
  join_rack("a3", "r2");
  EXPECT_EQ(rebalance_for(200), 1U);
  EXPECT_EQ(spread("web"), (Counts{{"a1", 2}, {"a2", 1}, {"a3", 1}}));
}

TEST_F(Forecasts, few_move_at_a_time_and_some_never) {
  join("a1");
  App fixed = service("fixed", 2, 10);
  fixed.rebalances = false;
  std::vector<App> apps = {fixed, with_named_volume(service("db", 2, 10)), service("single", 1, 10),
                           service("job.report-1", 2, 10)};
  for (char name = 'p'; name <= 'u'; ++name) {
    apps.push_back(service({name}, 2, 10));
  }
  deploy(apps);
  join("a2");
  rebalancer_.request();
  EXPECT_EQ(rebalance(), Rebalancer::concurrent_max);
  EXPECT_EQ(rebalance(), 0U);
  EXPECT_EQ(rebalance_for(200), 2U);
  EXPECT_FALSE(rebalancer_.is_busy());
  for (const char* app : {"fixed", "db", "single", "job.report-1"}) {
    EXPECT_EQ(spread(app).count("a2"), 0U) << app;
  }
}

TEST_F(Forecasts, a_machine_fails_with_all_its_servers_and_a_zone_with_its_machines) {
  using Role = Server::Role;
  std::vector<Server> servers;
  for (const std::string n : {"1", "2", "3"}) {
    join("a" + n, n == "3" ? "west" : "east");
    servers.push_back({Role::voter, "h" + n + ":2181", "h" + n});
    servers.push_back({Role::agent, "a" + n, "10.0.0." + n, true, "a" + n, "h" + n});
    servers.push_back({Role::master, "10.0.0." + n + ":5050", "10.0.0." + n});
  }
  const Topology topology = topology_of(servers, *snapshot());
  ASSERT_EQ(topology.nodes.size(), 3U);
  EXPECT_EQ(topology.find("10.0.0.2"), topology.find("a2"));
  EXPECT_EQ(topology.find("h4"), nullptr);
  EXPECT_TRUE(topology.works_without(*topology.find("h1")));
  EXPECT_TRUE(topology.works_without(*topology.find("west")));
  EXPECT_FALSE(topology.works_without(*topology.find("east")));
  EXPECT_EQ(topology.find("east")->agents, (AgentIds{"a1", "a2"}));
  servers.front().is_up = false;
  const Topology weakened = topology_of(servers, *snapshot());
  EXPECT_TRUE(weakened.works_without(*weakened.find("h1")));
  EXPECT_FALSE(weakened.works_without(*weakened.find("h2")));
}

}  // namespace
}  // namespace synod::services::forecast
