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
  return prediction;
}

class Scenario {
 public:
  explicit Scenario(const coordination::ScenarioOptions& options)
      : options_(options),
        world_(
            WorldOptions{.seed = options.seed,
                         .log_level = options.trace != nullptr ? LogLevel::debug : LogLevel::info,
                         .trace = options.trace}),
        history_(draw_cluster(world_.prng())),
        cluster_(world_, history_),
        is_automatic_(world_.prng().chance(1, 2)),
        has_failovers_(world_.prng().chance(1, 2)) {}

  Verdict run() {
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
    if (!operator_->is_idle()) {
      return {};  // an earlier request was never answered, which is reported
    }
    operator_->send(method, path, body);
    world_.run_until(world_.now() + reaction_max, [this] { return operator_->is_idle(); });
    if (!operator_->is_idle() || operator_->status() / 100 != 2) {
      report({fmt::format("request: {} {} got {} {}", method, path, operator_->status(),
                          operator_->body())});
    }
    return json::parse(operator_->body()).value_or({});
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
    // A prediction is about one failure.
    const bool is_only_failure = prng().chance(3, 4);
    settle(short_rest + Cluster::agent_patience, !is_only_failure);
    if (is_only_failure) {
      ++predictions_;
      exact_predictions_ += is_predictable(history_, before) ? 1 : 0;
      report(check_prediction(history_, read_prediction(answer), name, before, world_.now()));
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
    verdict.summary = fmt::format("{} ran, {} moves, {} preemptions, {} predictions ({} exact)",
                                  history_.runs.size(), count(is_move), count(is_disruption),
                                  predictions_, exact_predictions_);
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
  World world_;
  History history_;
  Cluster cluster_;
  const bool is_automatic_;
  const bool has_failovers_;
  ensembles::Operator* operator_ = nullptr;  // its process owns it
  int predictions_ = 0;
  int exact_predictions_ = 0;
  Instant last_step_;
  std::string steps_;
  Findings findings_;
};

}  // namespace

Verdict run_scenario(const coordination::ScenarioOptions& options) {
  return Scenario(options).run();
}

}  // namespace synod::sim::placement
