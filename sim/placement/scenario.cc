#include "sim/placement/scenario.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "platform/json/value.h"
#include "sim/ensembles/clients.h"
#include "sim/placement/checkers.h"
#include "sim/placement/cluster.h"
#include "sim/placement/model.h"
#include "sim/placement/parameters.h"

namespace synod::sim::placement {
namespace {

constexpr char rebalance_route[] = "/synod/v1/rebalance";
// Longer than any pause within one reaction: a startup, or the minimum healthy time.
constexpr Duration short_rest = Duration::seconds(12);
// Longer than a node needs to become steady, and the rebalancer to notice.
constexpr Duration long_rest = Duration::seconds(85);
constexpr Duration pause_after_failed_move = Duration::seconds(600);
constexpr Duration settling_max = Duration::seconds(600);
constexpr Duration look_interval = Duration::millis(500);

// Of the answer behind `synod plan --lose`.
Prediction read_prediction(const json::Value& answer) {
  Prediction prediction;
  for (const json::Value& row : answer["apps"].items()) {
    const std::string name(row["app"].as_string());
    AppOutcome& outcome = prediction[name.starts_with('/') ? name : "/" + name];
    outcome.goes_down = row["down"].as_bool();
    outcome.volumes = static_cast<int>(row["volumes"].items().size());
    for (const json::Value& instance : row["instances"].items()) {
      ++(instance["preempted"].as_bool() ? outcome.preempted : outcome.lost);
      if (instance["fate"].as_string() == "restarted") {
        ++outcome.restarted;
        outcome.targets.emplace(instance["to"].as_string());
      }
    }
  }
  for (const json::Value& app : answer["uncertain"].items()) {
    prediction["/" + std::string(app.as_string())].is_uncertain = true;
  }
  return prediction;
}

class Scenario {
 public:
  Scenario(const coordination::ScenarioOptions& options, Tally* tally)
      : options_(options),
        tally_(tally),
        world_(
            WorldOptions{.seed = options.seed,
                         .log_level = options.trace != nullptr ? LogLevel::debug : LogLevel::info,
                         .trace = options.trace}),
        history_(draw_cluster(world_.prng())),
        cluster_(world_, history_, options.planted),
        is_automatic_(world_.prng().chance(1, 2)),
        has_failovers_(world_.prng().chance(1, 2)) {}

  Verdict run(bool with_evictions) {
    start_operator();
    set_automatic(is_automatic_);
    create_apps();
    for (std::int64_t left = prng().between(3, 6); left > 0 && findings_.empty(); --left) {
      step();
    }
    if (findings_.empty()) {
      finish();
    }
    for (const auto check : {check_locations, check_moves, check_stops}) {
      report(check(history_));
    }
    if (with_evictions && findings_.empty()) {
      evict_at_once();
    }
    return verdict();
  }

 private:
  Prng& prng() { return world_.prng(); }

  void report(const Findings& found) {
    findings_.insert(findings_.end(), found.begin(), found.end());
  }

  void note(const std::string& step) {
    world_.note("step: " + step);
    steps_ += fmt::format("{} ms: {}\n", world_.now().millis(), step);
    last_step_ = world_.now();
  }

  // ---- the operator

  void start_operator() {
    cluster_.clients().start("operator", [this](SimProcess& self) {
      auto user = std::make_shared<ensembles::Operator>(self, cluster_.schedulers());
      operator_ = user.get();
      return user;
    });
    world_.run_for(Duration::seconds(3));
  }

  json::Value ask(const std::string& method, const std::string& path,
                  const std::string& body = "") {
    return ask(*operator_, method, path, body);
  }

  json::Value ask(ensembles::Operator& user, const std::string& method, const std::string& path,
                  const std::string& body = "") {
    if (!user.is_idle()) {
      return {};  // an earlier request was never answered, which is reported
    }
    user.send(method, path, body);
    world_.run_until(world_.now() + reaction_max, [&user] { return user.is_idle(); });
    if (!user.is_idle() || user.status() / 100 != 2) {
      report({fmt::format("request: {} {} got {} {}", method, path, user.status(), user.body())});
    }
    return json::parse(user.body()).value_or({});
  }

  void set_automatic(bool is_on) {
    ask("PUT", rebalance_route, fmt::format(R"({{"automatic":{}}})", is_on));
  }

  void revise(const std::string& name, Revision revision) {
    note(fmt::format("{} gets {} instances of priority {}", name, revision.instances,
                     revision.priority));
    App& app = history_.apps.at(name);
    revision.asked = world_.now();
    app.revisions.push_back(revision);
    ask("PUT", "/v2/apps" + name + "?force=true", definition_of(app, revision));
  }

  // ---- waiting

  // Until nothing has happened for so long and nothing is left to do. A failover may interrupt it.
  void settle(Duration rest, bool may_fail_over = true) {
    int failovers = may_fail_over && has_failovers_ ? 1 : 0;
    const Instant deadline = world_.now() + settling_max;
    Instant seen = history_.last_change();
    while (world_.now() < deadline) {
      world_.run_for(look_interval);
      const Instant changed = history_.last_change();
      if (std::exchange(seen, changed) != changed && failovers > 0 && prng().chance(1, 4)) {
        --failovers;
        const char* role = prng().chance(1, 4) ? "master" : "services";
        note(fmt::format("kill {}", role));
        cluster_.kill(role);
      }
      if (world_.now() >= std::max(changed, last_step_) + rest &&
          check_nothing_waits(history_, world_.now()).empty()) {
        return;
      }
    }
    report({fmt::format("liveness: no rest {} s after a step; the last change was at {} ms",
                        settling_max.seconds(), seen.millis())});
    report(check_nothing_waits(history_, world_.now()));
  }

  // ---- steps

  void create_apps() {
    for (const auto& [name, app] : history_.apps) {
      revise(name, draw_revision(prng()));
      world_.run_for(Duration::millis(prng().between(0, 3000)));
    }
    settle(short_rest);
  }

  std::vector<std::string> nodes(bool are_up) const {
    std::vector<std::string> names;
    for (const auto& [name, node] : history_.nodes) {
      if (node.is_up == are_up) {
        names.push_back(name);
      }
    }
    return names;
  }

  void step() {
    const std::vector<std::string> up = nodes(true);
    const std::vector<std::string> down = nodes(false);
    const std::uint64_t kind = prng().below(10);
    if (kind < 4 && up.size() > 1) {
      lose(up[prng().below(up.size())]);
    } else if (kind < 6 && !down.empty()) {
      start_node(down[prng().below(down.size())]);
      settle(short_rest);
    } else if (kind == 6) {
      rebalance_now();
    } else {
      change_app();
    }
  }

  void change_app() {
    const auto& [name, app] = *std::next(
        history_.apps.begin(), static_cast<std::ptrdiff_t>(prng().below(history_.apps.size())));
    revise(name, draw_revision(prng()));
    settle(short_rest);
  }

  void start_node(const std::string& name) {
    note("start " + name);
    cluster_.start_node(name);
  }

  // No move is in progress then: it would count on an instance that is already lost.
  void lose(const std::string& name) {
    if (is_automatic_) {
      note("automatic rebalancing is paused");
      set_automatic(false);
      settle(short_rest, false);
    }
    const json::Value answer = ask("GET", "/synod/v1/plan/loss?of=" + name);
    const Instant before = world_.now();
    world_.run_for(look_interval);
    note(fmt::format("lose {}; predicted: {}", name, json::to_string(answer["apps"])));
    cluster_.lose_node(name);
    if (answer["restored"].as_bool() && !answer["uncertain"].items().empty()) {
      report({"prediction: an uncertain forecast promises that everything is restored"});
    }
    // A prediction is about one failure.
    const bool is_only_failure = prng().chance(3, 4);
    settle(short_rest + Cluster::agent_patience, !is_only_failure);
    if (is_only_failure) {
      report(
          check_prediction(history_, read_prediction(answer), name, before, world_.now(), tally_));
    }
    set_automatic(is_automatic_);
  }

  std::size_t count_active() const {
    const auto is_active = [this](const Run& run) { return run.is_active(world_.now()); };
    return static_cast<std::size_t>(std::ranges::count_if(history_.runs, is_active));
  }

  // A request skips an app with a pending instance, and may end before that has taken the capacity
  // that a move has released.
  void rebalance_now() {
    for (bool is_due = true; is_due;) {
      const std::size_t before = count_active();
      request_rebalancing();
      is_due = findings_.empty() && count_active() > before;
    }
    report(check_spread(history_, world_.now()));
  }

  // Without a failover, which would end the request.
  void request_rebalancing() {
    note("rebalance");
    ask("POST", rebalance_route);
    const Instant deadline = world_.now() + settling_max;
    while (ask("GET", rebalance_route)["running"].as_bool()) {
      if (world_.now() >= deadline) {
        report({"liveness: the requested rebalancing does not end"});
        return;
      }
      world_.run_for(Duration::seconds(2));
    }
    settle(short_rest, false);
  }

  void finish() {
    for (const std::string& name : nodes(false)) {
      start_node(name);
    }
    if (is_automatic_) {
      settle(long_rest);
      // A preemptor may have taken the target of a move, which leaves no run in the history.
      const auto was_preempted = [this](const Run& run) { return is_disruption(history_, run); };
      if (!check_spread(history_, world_.now()).empty() &&
          std::ranges::any_of(history_.runs, was_preempted)) {
        world_.run_for(pause_after_failed_move);
        settle(long_rest, false);
      }
      report(check_spread(history_, world_.now()));
    } else {
      settle(short_rest);
      rebalance_now();
    }
  }

  // ---- evictions

  // Drains, preemptions, rebalancing and failovers overlap. No app is scaled down, no node lost.
  void evict_at_once() {
    cluster_.master_machine().start("admin", [this](SimProcess& self) {
      auto user = std::make_shared<ensembles::Operator>(self, std::vector{cluster_.master()});
      admin_ = user.get();
      return user;
    });
    for (const auto& [name, app] : history_.apps) {
      Revision revision = app.revisions.back();
      revision.min_available = static_cast<int>(prng().between(1, revision.instances));
      revision.has_slack = prng().chance(1, 2);
      revise(name, revision);
    }
    const json::Value agents = ask(*admin_, "GET", "/synod/v1/cluster?servers_only=true")["agents"];
    std::set<std::string> drained;
    for (int left = 14; left > 0 && findings_.empty(); --left) {
      const std::uint64_t kind = prng().below(10);
      if (kind < 5) {
        toggle_drain(agents.items()[prng().below(agents.items().size())], drained);
      } else if (kind < 8) {
        raise_demand();
      } else if (kind == 8) {
        note("rebalance");
        ask("POST", rebalance_route);
      } else {
        note("kill services");
        cluster_.kill("services");
      }
      world_.run_for(Duration::millis(prng().between(0, prng().chance(1, 2) ? 300 : 8000)));
    }
    world_.run_for(short_rest);
    report(check_minimums(history_));
  }

  void toggle_drain(const json::Value& agent, std::set<std::string>& drained) {
    const std::string id(agent["id"].as_string());
    if (drained.insert(id).second) {
      const bool is_now = prng().chance(1, 2);
      note(fmt::format("drain {}{}", agent["name"].as_string(), is_now ? " now" : ""));
      ask(*admin_, "POST", "/synod/v1/drains",
          fmt::format(R"({{"agent_id":"{}","now":{}}})", id, is_now));
      return;
    }
    note(fmt::format("uncordon {}", agent["name"].as_string()));
    ask(*admin_, "DELETE", "/synod/v1/drains/" + id);
    // The master refuses this while it is stopping the agent's tasks.
    admin_->send(
        "POST", "/api/v1",
        R"({"type":"REACTIVATE_AGENT","reactivate_agent":{"agent_id":{"value":")" + id + "\"}}}");
    world_.run_until(world_.now() + reaction_max, [this] { return admin_->is_idle(); });
    drained.erase(id);
  }

  void raise_demand() {
    const auto& [name, app] = *std::next(
        history_.apps.begin(), static_cast<std::ptrdiff_t>(prng().below(history_.apps.size())));
    Revision revision = app.revisions.back();
    revision.instances += 2;
    revision.priority = draw_revision(prng()).priority;
    revise(name, revision);
  }

  Verdict verdict() {
    Verdict verdict;
    verdict.findings = findings_;
    verdict.digest = world_.digest();
    verdict.events = world_.events();
    verdict.simulated = world_.now() - Instant();
    verdict.parameters = show(history_) + (is_automatic_ ? "automatic" : "on request");
    const auto count = [this](const auto& is) {
      return std::ranges::count_if(history_.runs,
                                   [&](const Run& run) { return is(history_, run); });
    };
    verdict.summary =
        fmt::format("{} ran, {} moves, {} evictions, {} predictions ({} uncertain, {} excused)",
                    history_.runs.size(), count(is_move), count(is_disruption), tally_->all,
                    tally_->uncertain, tally_->excused);
    if (!verdict.good() && options_.logs != nullptr) {
      world_.print_logs(*options_.logs);
      *options_.logs << steps_;
      for (const Run& run : history_.runs) {
        *options_.logs << show(run) << "\n";
      }
    }
    return verdict;
  }

  const coordination::ScenarioOptions& options_;
  Tally* tally_;
  World world_;
  History history_;
  Cluster cluster_;
  const bool is_automatic_;
  const bool has_failovers_;
  ensembles::Operator* operator_ = nullptr;  // its process owns it
  ensembles::Operator* admin_ = nullptr;     // likewise; it speaks to the master
  Instant last_step_;
  std::string steps_;
  Findings findings_;
};

}  // namespace

Verdict run_scenario(const coordination::ScenarioOptions& options) {
  Tally tally;
  return Scenario(options, &tally).run(true);
}

Verdict run_forecasts(const coordination::ScenarioOptions& options, Tally* tally) {
  return Scenario(options, tally).run(false);
}

}  // namespace synod::sim::placement
