#include "orchestration/controllers/nodes/node_steps.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "orchestration/master/views/visible.h"
#include "platform/json/value.h"

namespace synod::nodes {
namespace {

// An urgent drain must work without an app scheduler.
constexpr Duration scheduler_wait_max = Duration::seconds(15);
constexpr Duration handover_wait_max = Duration::seconds(60);
// Without an app scheduler no tunnel changes, and a removal must still end.
constexpr Duration tunnels_wait_max = Duration::seconds(60);
constexpr char leave_route[] = "/synod/v1/leave";
constexpr char copies_route[] = "/synod/v1/stored-volumes/replicated/removal";

// Paths of the apps that have a task on the agent.
std::set<std::string> apps_on(const master::core::View& view, const std::string& id) {
  const master::Places places(view);
  std::set<std::string> apps;
  for (const auto& agent : view.agents) {
    if (agent->id.value != id) {
      continue;
    }
    for (const master::core::TaskView& task : agent->tasks) {
      if (places.has_apps(task.framework) && !master::core::is_terminal(task.state)) {
        apps.insert(places.of(task));
      }
    }
  }
  return apps;
}

Error unanswered(const Error& error) {
  return {ErrorCode::unreachable, "the app scheduler did not say whether apps have data there (" +
                                      error.message + "); to remove it anyway, pass --lose-data"};
}

// Calls `next` if the replicated volumes can do without the agent, and else `done`.
void ask_about_copies(const master::ExtensionHost& host, const std::string& agent,
                      bool awaits_switch, const operations::Action::Done& done,
                      const std::function<void(const json::Value&)>& next) {
  const json::Value body = json::Value::object({{"agent_id", agent}, {"switch", awaits_switch}});
  host.post_to_apps(copies_route, json::to_string(body), [=](const Result<Bytes>& answer) {
    if (!answer && answer.error().code != ErrorCode::not_found) {
      return done(unanswered(answer.error()));
    }
    const json::Value told = json::parse(answer ? *answer : "").value_or({});
    if (told["refusal"].is_string()) {
      return done(Bytes(told["refusal"].as_string()));
    }
    const json::Value& wait =
        told[told["unknown"].is_null() && awaits_switch ? "switching" : "unknown"];
    wait.is_string() ? done(Error{ErrorCode::busy, std::string(wait.as_string())}) : next(told);
  });
}

// `copies` names the apps and volumes that are replicated.
Bytes why_data_stays(const json::Value& told, const json::Value& copies) {
  std::vector<std::string_view> apps;
  for (const json::Value& app : told["apps"].items()) {
    if (!std::ranges::contains(copies["apps"].items(), app)) {
      apps.push_back(app.as_string());
    }
  }
  std::vector<std::string> volumes;
  for (const json::Value& one : told["volumes"].items()) {
    if (one["in_use"].as_bool() && !std::ranges::contains(copies["volumes"].items(), one["name"])) {
      volumes.push_back(
          fmt::format("{} (of {})", one["name"].as_string(), one["owner"].as_string()));
    }
  }
  if (!volumes.empty()) {
    return fmt::format(
        "{}these volumes exist only there: {}. Move them with `synod volume move OWNER AGENT`, "
        "or pass --lose-data",
        apps.empty() ? ""
                     : fmt::format("these apps have data that exists only there: {}; ",
                                   fmt::join(apps, ", ")),
        fmt::join(volumes, ", "));
  }
  return apps.empty() ? Bytes()
                      : fmt::format(
                            "these apps have data that exists only there: {}. Move it with "
                            "`synod volume move APP AGENT`, or pass --lose-data",
                            fmt::join(apps, ", "));
}

class Sequencer {
 public:
  Sequencer(const Operation& operation, const StepContext& context)
      : operation_(operation), context_(context) {}

  // Again before its tasks stop: an app may have been placed there just before the cordon.
  Sequence checks() {
    const Step step = operation_.step;
    sequence_.is_done =
        !operation_.keeps_data || (step != Step::cordon && step != Step::stop_tasks);
    const auto check = [&host = context_.host, agent = operation_.agent, step](const Done& done) {
      check_data(host, agent, done, step == Step::stop_tasks);
    };
    if (const auto why = sequence_.is_done ? std::nullopt : then("check", check).result) {
      sequence_.is_done = why->empty();
      sequence_.refusal =
          why->empty() || step == Step::cordon ? *why : *why + ". The node stays cordoned";
    }
    return sequence_;
  }

  Sequence step() {
    switch (operation_.step) {
      case Step::cordon:
      case Step::stop_tasks: sequence_.is_done = drain(); break;
      case Step::move_apps:
        sequence_.is_done =
            (operation_.now || move_apps()) && evict() && (operation_.now || hand_over());
        break;
      case Step::forget: sequence_.is_done = mark_gone() && revoke() && leave_tunnels(); break;
      default: break;
    }
    return sequence_;
  }

 private:
  using Step = Operation::Step;
  using Done = operations::Action::Done;

  // A second request that changes what the step does begins it anew.
  operations::Outcome then(const char* what, const std::function<void(const Done&)>& run) {
    const std::string name =
        fmt::format("{} {}{} {} {} {} {}", what, operation_.agent, operation_.host,
                    static_cast<int>(operation_.step), operation_.now, operation_.force,
                    operation_.grace.value_or(Duration::millis(-1)).millis());
    sequence_.actions.push_back({name, [run](ports::Scope&, const Done& done) { run(done); }});
    const auto found = context_.outcomes.find(name);
    operations::Outcome outcome =
        found == context_.outcomes.end() ? operations::Outcome() : found->second;
    sequence_.note = outcome.error ? outcome.error->message : "";
    return outcome;
  }

  bool drain() {
    master::core::DrainAgent order{{operation_.agent}, {}};
    order.drain.ends_tasks = operation_.step == Step::stop_tasks;
    order.drain.grace_max = order.drain.ends_tasks ? operation_.grace : std::nullopt;
    const operations::Outcome outcome =
        then("drain", [&host = context_.host, order](const Done& done) {
          host.obey(order, [done](const master::Answer& answer) {
            const ErrorCode code = answer.status / 100 == 4 ? ErrorCode::refused : ErrorCode::busy;
            done(answer.status / 100 == 2 ? Result<Bytes>(Bytes()) : Error{code, answer.body});
          });
        });
    if (outcome.error && outcome.error->code == ErrorCode::refused) {
      sequence_.refusal = outcome.error->message;
    }
    return outcome.result.has_value();
  }

  // An app scheduler that lacks the route has nothing to say.
  std::function<void(const Done&)> post(const json::Value& body) const {
    return [&host = context_.host, text = json::to_string(body)](const Done& done) {
      host.post_to_apps(leave_route, text, [done](const Result<Bytes>& answer) {
        done(answer ? answer
             : answer.error().code == ErrorCode::not_found
                 ? Result<Bytes>(Bytes())
                 : Error{ErrorCode::unreachable, "the app scheduler: " + answer.error().message});
      });
    };
  }

  json::Value leave_body() const {
    return json::Value::object({{"agent_id", operation_.agent}, {"force", operation_.force}});
  }

  // The app scheduler stores the moves, so it is asked once.
  bool move_apps() {
    std::set<std::string> left = apps_on(*context_.picture.view, operation_.agent);
    if (left.empty()) {
      return true;
    }
    const auto answer = then("leave", post(leave_body())).result;
    if (!answer) {
      return false;
    }
    const json::Value told = json::parse(*answer).value_or({});
    for (const json::Value& app : told["apps"].items()) {
      sequence_.moving.insert("/" + std::string(app.as_string()));
    }
    std::erase_if(left, [this](const std::string& app) { return !sequence_.moving.contains(app); });
    if (!left.empty()) {
      sequence_.note =
          fmt::format("waiting for replacements of {}{}", *left.begin(),
                      left.size() == 1 ? "" : fmt::format(" and {} more", left.size() - 1));
    }
    return left.empty();
  }

  // The app scheduler stops what cannot move, as far as the eviction rule allows.
  bool evict() {
    if (apps_on(*context_.picture.view, operation_.agent).empty()) {
      return true;
    }
    const bool awaits_runs = !operation_.now && context_.host.lane.wall() < operation_.runs_until;
    const auto ask = post(json::Value::object({{"data_on", operation_.agent},
                                               {"evict", !operation_.force},
                                               {"await_runs", awaits_runs}}));
    const operations::Outcome outcome = then("evict", [ask](const Done& done) {
      ask([done](const Result<Bytes>& answer) {
        const json::Value told = json::parse(answer ? *answer : "").value_or({});
        const auto& waiting = told["waiting"].items();
        done(waiting.empty()
                 ? answer
                 : Error{ErrorCode::busy, std::string(waiting.front()["why"].as_string())});
      });
    });
    return outcome.result ||
           (operation_.now && outcome.error && outcome.error->code == ErrorCode::unreachable &&
            outcome.failing_for >= scheduler_wait_max);
  }

  // A power-off follows a drain, and would turn a switchover into a failover.
  bool hand_over() {
    const auto ask = [&host = context_.host, agent = operation_.agent](const Done& done) {
      const Bytes body = json::to_string(json::Value::object({{"agent_id", agent}}));
      host.post_to_apps(copies_route, body, [done](const Result<Bytes>& answer) {
        const json::Value told = json::parse(answer ? *answer : "").value_or({});
        const std::string why(told["handover"].as_string());
        done(why.empty() ? Result<Bytes>(Bytes()) : Error{ErrorCode::busy, why});
      });
    };
    const operations::Outcome outcome = then("hand over", ask);
    return outcome.result || (outcome.error && outcome.failing_for >= handover_wait_max);
  }

  bool mark_gone() {
    // A dead node has skipped move_apps, so its ensemble members still count as only silent. If the
    // app scheduler does not hear this, it replaces them after their timeout.
    const auto leave = [ask = post(leave_body())](const Done& done) {
      ask([done](const Result<Bytes>&) { done(Bytes()); });
    };
    const auto mark = [&host = context_.host, agent = operation_.agent](const Done& done) {
      host.obey(master::core::MarkAgentGone{{agent}}, [done](const master::Answer& answer) {
        const bool is_gone = answer.status / 100 == 2 || answer.status == 404;
        done(is_gone ? Result<Bytes>(Bytes()) : Error{ErrorCode::busy, answer.body});
      });
    };
    return operation_.agent.empty() || (then("leave", leave).result && then("gone", mark).result);
  }

  bool revoke() {
    const auto run = [ca = context_.ca, name = operation_.certificate](const Done& done) {
      ca->revoke(name, [done](const Status& revoked) {
        done(revoked ? Result<Bytes>(Bytes()) : revoked.error());
      });
    };
    return context_.ca == nullptr || operation_.certificate.empty() || then("revoke", run).result;
  }

  // The app scheduler's table takes the node out of the others' tunnels.
  bool leave_tunnels() {
    if (operation_.host.empty()) {
      return true;
    }
    std::vector<ports::HostPort> others;
    for (const auto& agent : context_.picture.view->agents) {
      if (agent->id.value == operation_.agent) {
        continue;
      }
      if (agent->info->ip == operation_.host) {
        return true;  // the machine stays, with another agent
      }
      if (agent->state == master::core::AgentView::State::connected) {
        others.push_back({agent->info->ip, static_cast<std::uint16_t>(agent->info->port)});
      }
    }
    const auto ask = [&peers = context_.peers, others, host = operation_.host](const Done& done) {
      peers.ask(others, host, [done](const std::string& holder) {
        done(holder.empty()
                 ? Result<Bytes>(Bytes())
                 : Error{ErrorCode::busy, "waiting for " + holder + " to close its tunnel"});
      });
    };
    const operations::Outcome outcome = then("tunnels", ask);
    return outcome.result || (outcome.error && outcome.failing_for >= tunnels_wait_max);
  }

  const Operation& operation_;
  const StepContext& context_;
  Sequence sequence_;
};

}  // namespace

Sequence checks_of(const Operation& operation, const StepContext& context) {
  return Sequencer(operation, context).checks();
}

Sequence step_of(const Operation& operation, const StepContext& context) {
  return Sequencer(operation, context).step();
}

void check_data(const master::ExtensionHost& host, const std::string& agent,
                const operations::Action::Done& done, bool awaits_switch) {
  const Bytes body = json::to_string(json::Value::object({{"data_on", agent}}));
  ask_about_copies(
      host, agent, awaits_switch, done, [&host, body, done](const json::Value& copies) {
        host.post_to_apps(leave_route, body, [copies, done](const Result<Bytes>& answer) {
          done(answer ? Result<Bytes>(why_data_stays(json::parse(*answer).value_or({}), copies))
                      : unanswered(answer.error()));
        });
      });
}

void check_copies(const master::ExtensionHost& host, const std::string& agent,
                  const operations::Action::Done& done) {
  ask_about_copies(host, agent, false, done, [done](const json::Value&) { done(Bytes()); });
}

}  // namespace synod::nodes
