#include "server/node/node_steps.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "orchestration/master/views/visible.h"
#include "platform/json/value.h"

namespace synod::cli {
namespace {

constexpr Duration step_retry = Duration::seconds(1);
constexpr char leave_route[] = "/synod/v1/leave";

Bytes leave_body(const nodes::Operation& operation) {
  return json::to_string(json::Value::object({{"agent_id", operation.agent}}));
}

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

}  // namespace

std::set<std::string> NodeSteps::confirmed(const nodes::Records& records) {
  std::erase_if(attempts_, [&records](const auto& attempt) {
    const auto now = records.operations.find(attempt.first);
    return now == records.operations.end() || now->second != attempt.second.operation;
  });
  std::set<std::string> keys;
  for (const auto& [key, attempt] : attempts_) {
    if (attempt.has_succeeded) {
      keys.insert(key);
    }
  }
  return keys;
}

std::string NodeSteps::note_of(const std::string& key) const {
  const auto attempt = attempts_.find(key);
  return attempt == attempts_.end() ? "" : attempt->second.note;
}

std::set<std::string> NodeSteps::moving(const std::string& key) const {
  const auto attempt = attempts_.find(key);
  return attempt == attempts_.end() ? std::set<std::string>()
                                    : attempt->second.moving.value_or(std::set<std::string>());
}

void NodeSteps::carry_out(const std::string& key, const nodes::Operation& operation,
                          const master::Picture& picture) {
  using Step = nodes::Operation::Step;
  Attempt& attempt = attempts_.try_emplace(key, Attempt{operation}).first->second;
  if (attempt.is_running || host_.lane.now() < attempt.not_before) {
    return;
  }
  attempt.is_running = true;
  refusals_.erase(key);
  const master::core::AgentId agent{operation.agent};
  if (operation.step == Step::move_apps) {
    move_apps(key, picture);
  } else if (operation.step == Step::forget && operation.agent.empty()) {
    forget(key);
  } else if (operation.step == Step::forget) {
    // A dead node has skipped move_apps, so its ensemble members still count as only silent. If the
    // app scheduler does not hear this, it replaces them after their timeout.
    host_.post_to_apps(leave_route, leave_body(operation),
                       attempt.scope->wrap([this, key](const Result<Bytes>&) { forget(key); }));
  } else {
    const bool stops = operation.step == Step::stop_tasks;
    master::core::DrainAgent order{agent, {}};
    order.drain.ends_tasks = stops;
    order.drain.grace_max = stops ? operation.grace : std::nullopt;
    obey(key, order);
  }
}

void NodeSteps::obey(const std::string& key, master::core::EventBody order) {
  host_.obey(
      std::move(order), attempts_.at(key).scope->wrap([this, key](const master::Answer& answer) {
        if (answer.status / 100 == 4) {
          refused_.insert(key);
          refusals_[key] = answer.body;
          progress_();
          return;
        }
        end(key, answer.status / 100 == 2 ? Status() : Error{ErrorCode::refused, answer.body});
      }));
}

// The app scheduler stores the moves, so it is asked once.
void NodeSteps::move_apps(const std::string& key, const master::Picture& picture) {
  Attempt& attempt = attempts_.at(key);
  std::set<std::string> left = apps_on(*picture.view, attempt.operation.agent);
  if (attempt.moving) {
    std::erase_if(left, [&](const std::string& app) { return !attempt.moving->contains(app); });
  }
  if (left.empty()) {
    return end(key, {});
  }
  if (attempt.moving) {
    attempt.is_running = false;
    attempt.note =
        fmt::format("waiting for replacements of {}{}", *left.begin(),
                    left.size() == 1 ? "" : fmt::format(" and {} more", left.size() - 1));
    return;
  }
  host_.post_to_apps(leave_route, leave_body(attempt.operation),
                     attempt.scope->wrap([this, key, &attempt](const Result<Bytes>& answer) {
                       if (!answer.ok() && answer.error().code != ErrorCode::not_found) {
                         return end(key, with_context("the app scheduler", answer.error()));
                       }
                       const json::Value told =
                           json::parse(answer.ok() ? *answer : "").value_or({});
                       attempt.moving.emplace();
                       for (const json::Value& app : told["apps"].items()) {
                         attempt.moving->insert("/" + std::string(app.as_string()));
                       }
                       attempt.is_running = false;
                       progress_();
                     }));
}

void NodeSteps::forget(const std::string& key) {
  const Attempt& attempt = attempts_.at(key);
  const auto revoke = [this, key, &attempt] {
    if (ca_ == nullptr || attempt.operation.certificate.empty()) {
      return end(key, {});
    }
    ca_->revoke(attempt.operation.certificate,
                attempt.scope->wrap([this, key](const Status& revoked) { end(key, revoked); }));
  };
  if (attempt.operation.agent.empty()) {
    return revoke();
  }
  host_.obey(master::core::MarkAgentGone{{attempt.operation.agent}},
             attempt.scope->wrap([this, key, revoke](const master::Answer& answer) {
               const bool is_gone = answer.status / 100 == 2 || answer.status == 404;
               is_gone ? revoke() : end(key, Error{ErrorCode::refused, answer.body});
             }));
}

void NodeSteps::end(const std::string& key, const Status& outcome) {
  Attempt& attempt = attempts_.at(key);
  attempt.is_running = false;
  attempt.has_succeeded = outcome.ok();
  attempt.not_before = host_.lane.now() + step_retry;
  attempt.note = outcome.ok() ? "" : outcome.error().message;
  if (outcome.ok()) {
    progress_();
  }
}

}  // namespace synod::cli
