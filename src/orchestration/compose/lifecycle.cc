// When a service's containers start, count as healthy, restart and are replaced.
#include <fmt/format.h>

#include <algorithm>

#include "orchestration/compose/draft.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"

namespace synod::compose {
namespace {

constexpr std::int64_t day_seconds = 86'400;

// Rounded up.
std::int64_t seconds_or(const Node& duration, std::int64_t otherwise) {
  const std::int64_t milliseconds = number_or(duration, 0);
  return milliseconds == 0 ? otherwise : std::min((milliseconds + 999) / 1000, day_seconds);
}

bool must_complete(const Draft& draft) {
  return draft.service["deploy"]["mode"].text.ends_with("-job") ||
         draft.relations.awaited.contains(draft.service.key);
}

// "" if it is none.
std::string policy_of(const std::string& word) {
  if (word == "always" || word == "unless-stopped" || word == "any") {
    return "always";
  }
  if (word == "no" || word == "none" || word == "false") {
    return "never";
  }
  return word == "on-failure" ? word : "";
}

void add_restarts(Draft* draft) {
  const Node& swarm = draft->service["deploy"]["restart_policy"];
  const Node& written = swarm.is_null() ? draft->service["restart"] : swarm["condition"];
  const std::string key = swarm.is_null() ? "restart" : "deploy.restart_policy.condition";
  const std::size_t colon = std::min(written.text.find(':'), written.text.size());
  const bool completes = must_complete(*draft);
  std::string policy = policy_of(written.text.substr(0, colon));
  if (written.text.empty()) {
    policy = !draft->site.is_stack && swarm.is_null() ? "never"
             : completes                              ? "on-failure"
                                                      : "always";
  }
  const auto retries = colon == written.text.size() ? number_or(swarm["max_attempts"], 0)
                                                    : read_integer(written.text.substr(colon + 1));
  if (policy.empty() || !retries || *retries < 0 || *retries > INT32_MAX) {
    return draft->reject(either(written, swarm), key, "is no restart policy");
  }
  if (completes && policy == "always") {
    if (!draft->service["deploy"]["mode"].text.ends_with("-job")) {
      draft->reject(written, key, "the service would never complete, which another waits for");
    }
    policy = "on-failure";
  }
  Json restart = Json::object({{"policy", policy}, {"runToCompletion", completes}});
  if (*retries > 0 && policy != "never") {
    restart.set("maxAttempts", *retries + 1);
  }
  const std::int64_t delay = number_or(swarm["delay"], 0);
  draft->app.set("restart", restart)
      .set("backoffSeconds", from_thousandths(delay == 0 ? 500 : delay))
      .set("backoffFactor", delay == 0 ? 2 : 1)
      .set("maxLaunchDelaySeconds", std::max<std::int64_t>(60, seconds_or(swarm["delay"], 0)));
}

Json command_check(const Node& health, bool kills) {
  const std::vector<std::string> test = texts_of(health["test"]);
  const std::vector<std::string> words(test.begin() + 1, test.end());
  Json command = Json::object();
  if (test[0] == "CMD") {
    command.set("argv", Json::Array(words.begin(), words.end()));
  } else {
    command.set("value", fmt::format("{}", fmt::join(words, " ")));
  }
  const std::int64_t interval = seconds_or(health["interval"], 30);
  const std::int64_t retries = std::clamp<std::int64_t>(number_or(health["retries"], 3), 1, 10'000);
  // Docker first gives a verdict after so many intervals.
  const std::int64_t grace = seconds_or(health["start_period"], 0) + retries * interval;
  return Json::object({{"protocol", "COMMAND"},
                       {"command", command},
                       {"intervalSeconds", interval},
                       {"timeoutSeconds", seconds_or(health["timeout"], 30)},
                       {"gracePeriodSeconds", std::min(grace, day_seconds)},
                       {"maxConsecutiveFailures", kills ? retries : 0},
                       {"delaySeconds", 0}});
}

Json image_check(const Node& health, bool kills) {
  Json check = Json::object({{"protocol", "IMAGE"}, {"delaySeconds", 1}});
  for (const auto& [key, field] :
       {std::pair("interval", "intervalSeconds"), std::pair("timeout", "timeoutSeconds"),
        std::pair("start_period", "gracePeriodSeconds")}) {
    if (const std::int64_t seconds = seconds_or(health[key], 0); seconds > 0) {
      check.set(field, seconds);
    }
  }
  if (!kills || !health["retries"].is_null()) {
    check.set("maxConsecutiveFailures", kills ? number_or(health["retries"], 3) : 0);
  }
  return check;
}

bool is_disabled(const Node& health) {
  const std::vector<Node>& test = health["test"].children;
  return is_true(health["disable"]) || (!test.empty() && test[0].text == "NONE");
}

// The seconds after which Docker has called a new container unhealthy. 0: the file does not say.
std::int64_t verdict_seconds(const Node& health) {
  if (health["test"].children.empty() || is_disabled(health)) {
    return 0;
  }
  constexpr std::int64_t start_seconds = 10;
  const std::int64_t retries = std::clamp<std::int64_t>(number_or(health["retries"], 3), 1, 10'000);
  const std::int64_t timeout = seconds_or(health["timeout"], 0);
  // Checks seldom take all of the default timeout, so that counts only once.
  return seconds_or(health["start_period"], 0) + retries * seconds_or(health["interval"], 30) +
         (timeout == 0 ? 30 : retries * timeout + start_seconds);
}

void add_health_check(Draft* draft) {
  const Node& health = draft->service["healthcheck"];
  const std::vector<Node>& test = health["test"].children;
  if (is_disabled(health) || (test.empty() && must_complete(*draft))) {
    return;
  }
  const bool kills = draft->site.is_stack;
  draft->app.set("healthChecks", Json::array().push(test.empty() ? image_check(health, kills)
                                                                 : command_check(health, kills)));
}

void add_primary_check(Draft* draft) {
  const Node& written = draft->service["x-primary-check"];
  if (written.is_null() || is_disabled(written)) {
    return;
  }
  const std::vector<Node>& test = written["test"].children;
  if (test.size() < 2 || (test[0].text != "CMD" && test[0].text != "CMD-SHELL")) {
    return draft->reject(written, "x-primary-check.test",
                         "must be a command after CMD or CMD-SHELL");
  }
  Json check = command_check(written, false);
  check.set("intervalSeconds", seconds_or(written["interval"], 1))
      .set("timeoutSeconds", seconds_or(written["timeout"], 5))
      .set("gracePeriodSeconds", seconds_or(written["start_period"], 0))
      .set("maxConsecutiveFailures",
           std::clamp<std::int64_t>(number_or(written["retries"], 1), 1, 10'000));
  draft->app.set("primaryCheck", std::move(check));
}

void add_dependencies(Draft* draft) {
  Json dependencies = Json::array();
  for (const Node& other : draft->service["depends_on"].children) {
    const std::string& condition = other["condition"].text;
    if (condition == "service_healthy" && is_true(other["required"]) &&
        is_disabled(draft->project.model["services"][other.key]["healthcheck"])) {
      draft->reject(
          other, "depends_on." + other.key,
          "waits for service_healthy, but " + other.key + " has no healthcheck configured");
    }
    dependencies.push(
        Json::object({{"id", draft->site.group + "/" + id_of(other.key)},
                      {"condition", condition == "service_started"   ? "started"
                                    : condition == "service_healthy" ? "healthy"
                                                                     : "completed"}}));
  }
  draft->app.set("dependencies", dependencies);
}

void add_updates(Draft* draft) {
  const Node& update = draft->service["deploy"]["update_config"];
  const std::string& order = update["order"].text;
  const std::string& on_failure = update["failure_action"].text;
  if (!order.empty() && order != "stop-first" && order != "start-first") {
    draft->reject(update["order"], "deploy.update_config.order",
                  "must be stop-first or start-first");
  }
  const std::int64_t all = std::clamp<std::int64_t>(replicas_of(draft->service), 1, INT32_MAX);
  const bool rolls = draft->site.is_stack || !update.is_null();
  const std::int64_t asked = number_or(update["parallelism"], rolls ? 1 : 0);
  const std::int64_t at_once = asked <= 0 ? all : std::min(asked, all);
  Json strategy = Json::object();
  if (order == "start-first" && !is_global(draft->service)) {
    strategy.set("minimumHealthCapacity", 1)
        .set("maximumOverCapacity", from_thousandths((at_once * 1000 + all - 1) / all));
  } else {
    strategy.set("order", "stop-first")
        .set("minimumHealthCapacity",
             asked == 1 ? Json(1) : from_thousandths((all - at_once) * 1000 / all));
  }
  const std::int64_t watched =
      std::max(seconds_or(update["delay"], 0), seconds_or(update["monitor"], 0));
  if (watched > 0) {
    strategy.set("minHealthySeconds", watched);
  }
  const std::int64_t verdict =
      std::min(verdict_seconds(draft->service["healthcheck"]), day_seconds);
  if (watched > 0 || verdict > 0) {
    strategy.set("progressDeadlineSeconds", watched + (verdict > 0 ? verdict : 600));
  }
  if (on_failure == "rollback") {
    strategy.set("autoRevert", true);
    draft->labels.set("deployment.revert_on_failure", "true");
  } else if (on_failure == "continue") {
    draft->ignore("deploy.update_config.failure_action");
  } else if (!on_failure.empty() && on_failure != "pause") {
    draft->reject(update["failure_action"], "deploy.update_config.failure_action",
                  "must be pause, rollback or continue");
  }
  draft->app.set("upgradeStrategy", strategy);
  if (draft->labels.find("discovery.drain") == nullptr) {
    // Traefik applies changes at most every two seconds.
    const bool others_serve = rolls && (all > 1 || order == "start-first");
    draft->labels.set("discovery.drain", !others_serve                       ? "0s"
                                         : is_behind_traefik(draft->service) ? "5s"
                                                                             : "2s");
  }
}

}  // namespace

void add_lifecycle(Draft* draft) {
  add_restarts(draft);
  add_health_check(draft);
  add_primary_check(draft);
  add_dependencies(draft);
  add_updates(draft);
  const Node& service = draft->service;
  draft->app.set("taskKillGracePeriodSeconds",
                 from_thousandths(number_or(service["stop_grace_period"], 10'000)));
  if (!service["stop_signal"].text.empty()) {
    draft->app.set("stopSignal", service["stop_signal"].text);
  }
}

}  // namespace synod::compose
