#include "orchestration/services/validate.h"

#include <gtest/gtest.h>

#include "orchestration/services/admission/ineffective.h"
#include "orchestration/services/metronome/job_limits.h"
#include "orchestration/services/spec/app_json.h"

namespace synod::services {
namespace {

std::string problems_of(SpecKind kind, const std::string& text) {
  std::string all;
  for (const SpecProblem& problem : validate_spec(kind, *json::parse(text))) {
    all += (all.empty() ? "" : " | ") + problem.field + " " + problem.message;
  }
  return all;
}

std::string app_problems(const std::string& fields) {
  return problems_of(SpecKind::app, R"({"id":"web","cmd":"x",)" + fields + "}");
}

TEST(Validate, only_a_stored_app_may_keep_a_label_that_rejects_a_new_one) {
  core::App app =
      app_from_json(*json::parse(R"({"id":"web","cmd":"x","labels":{"discovery.tls":"on"}})"))
          .value();
  EXPECT_EQ(ineffective_settings_of(app_to_json(app)),
            std::vector<std::string>{"labels(discovery.tls) must be true or false"});
  core::Core core;
  EXPECT_NE(new_ineffective_setting(core, app), "");
  core::Lead lead;
  lead.token = "t";
  lead.records.emplace_back().app = app;
  core::Effects effects;
  core.step(lead, effects);
  app.instances = 5;
  EXPECT_EQ(new_ineffective_setting(core, app), "");
  app.labels["discovery.caller"] = "/a";
  EXPECT_EQ(new_ineffective_setting(core, app), "/web: labels(discovery.caller) is unknown");
}

TEST(Validate, an_unknown_field_names_the_nearest_valid_one) {
  const auto meant = [](const std::string& field, const std::string& valid) {
    return field + " is not a known field; did you mean \"" + valid + "\"?";
  };
  EXPECT_EQ(app_problems(R"("instance":2)"), meant("instance", "instances"));
  EXPECT_EQ(app_problems(R"("replicas":2)"), meant("replicas", "instances"));
  EXPECT_EQ(app_problems(R"("memory":2)"), meant("memory", "mem"));
  EXPECT_EQ(app_problems(R"("image":"nginx")"), meant("image", "container.docker.image"));
  EXPECT_EQ(app_problems(R"("container":{"image":"nginx"})"),
            meant("container.image", "docker.image"));
  EXPECT_EQ(app_problems(R"("healthChecks":[{"pth":"/"}])"), meant("healthChecks[0].pth", "path"));
  EXPECT_EQ(app_problems(R"("gpus":1)"), "gpus is not supported");
  EXPECT_EQ(problems_of(SpecKind::job, R"({"id":"a","run":{"cmd":"x","memory":1}})"),
            meant("run.memory", "mem"));
  EXPECT_EQ(problems_of(SpecKind::group, R"({"id":"g","apps":[{"id":"a","cmd":"x","cpu":1}]})"),
            meant("apps[0].cpu", "cpus"));
  EXPECT_EQ(problems_of(SpecKind::pod, R"({"id":"p","replicas":2,"containers":[{"name":"a",
              "exec":{"command":{"shell":"x"}},"resources":{"cpus":1,"mem":"1Gi"}}]})"),
            meant("replicas", "scaling.instances"));
}

TEST(Validate, a_path_is_split_into_steps) {
  const SpecProblem problem = spec_problem("/apps(1)/labels(a/b.c)", "error.expected.jsstring");
  EXPECT_EQ(problem.steps, (std::vector<std::string>{"apps", "1", "labels", "a/b.c"}));
  EXPECT_EQ(problem.field, "apps[1].labels.a/b.c");
  EXPECT_EQ(problem.message, "must be a string");
  EXPECT_TRUE(spec_problem("/", "x").steps.empty());
}

TEST(Validate, amounts_and_durations_may_have_units) {
  const auto app = app_from_json(*json::parse(R"({"id":"web","cmd":"x","cpus":"250m","mem":"128Mi",
      "disk":"1.5GB","resourceLimits":{"mem":"1Gi"},"labels":{"discovery.drain":"1h"}})"));
  ASSERT_TRUE(app) << app.error().message;
  EXPECT_EQ(app->cpus_milli, 250);
  EXPECT_EQ(app->mem_milli, 128'000);
  EXPECT_EQ(app->disk_milli, 1'536'000);
  EXPECT_EQ(app->mem_max_milli, 1'024'000);
  EXPECT_EQ(app->lingers, Duration::seconds(3600));
  for (const std::string wrong : {"128", "128m", "Mi", "-1Mi", "1e3Mi", "1Mib", "1 Mi"}) {
    EXPECT_EQ(app_problems(R"("mem":")" + wrong + "\""), "mem must be a non-negative number");
  }
}

TEST(Validate, the_upgrade_strategy_is_checked) {
  const auto problems = [](const std::string& strategy) {
    return app_problems(R"("upgradeStrategy":{)" + strategy + "}");
  };
  EXPECT_EQ(problems(R"("progressDeadlineSeconds":20,"minHealthySeconds":19,"autoRevert":true)"),
            "");
  EXPECT_EQ(problems(R"("minHealthySeconds":600)"),
            "upgradeStrategy.minHealthySeconds must be less than progressDeadlineSeconds (600)");
  EXPECT_EQ(problems(R"("autoRevert":"yes")"), "upgradeStrategy.autoRevert must be true or false");
  EXPECT_NE(problems(R"("progressDeadlineSeconds":-1)"), "");
  EXPECT_NE(problems(R"("canary":{"weight":5,"latencyFactor":0.5})"), "");
}

TEST(Validate, a_job_may_be_named_like_an_app) {
  JobFaults faults;
  const jobs::Job job = job_of_user(
      *json::parse(
          R"({"id":"/shop/web","dependencies":[{"id":"shop/db"}],"run":{"cmd":"x","mem":"1Gi"}})"),
      [](const std::string&) { return std::string(); }, &faults);
  EXPECT_TRUE(faults.empty());
  EXPECT_EQ(job.id, "shop.web");
  EXPECT_EQ(job.dependencies, std::vector<std::string>{"shop.db"});
  EXPECT_EQ((*json::parse(job.run))["mem"].as_double(), 1024);
  EXPECT_NE(problems_of(SpecKind::job, R"({"id":"shop//web","run":{"cmd":"x"}})"), "");
}

}  // namespace
}  // namespace synod::services
