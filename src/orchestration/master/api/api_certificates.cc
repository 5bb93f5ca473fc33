// Certificates of apps: agents make the keys of the tasks that are placed on them, the master says
// by its signature which app that is.
#include <algorithm>

#include "orchestration/master/api/api_server.h"
#include "orchestration/master/views/visible.h"
#include "platform/json/value.h"

namespace synod::master {

namespace {

// A picture may be a little older than the task.
constexpr int certified_looks_max = 5;
constexpr Duration certified_look_interval = Duration::millis(100);

// nullptr: it is not placed there.
const core::TaskView* placed_task(const core::View& view, const core::AgentId& agent,
                                  const core::FrameworkId& framework, const core::TaskId& task) {
  const auto there = std::find_if(view.agents.begin(), view.agents.end(),
                                  [&](const auto& one) { return one->id == agent; });
  if (there == view.agents.end()) {
    return nullptr;
  }
  const auto& tasks = (*there)->tasks;
  const auto found = std::find_if(tasks.begin(), tasks.end(), [&](const core::TaskView& one) {
    return one.id == task && one.framework == framework;
  });
  return found == tasks.end() ? nullptr : &*found;
}

}  // namespace

void ApiServer::certify(const http::Request& request, http::Responder responder) {
  const auto asked = order_in(request, responder);
  if (!asked) {
    return;
  }
  const Subscriber* subscriber = subscribers_.find(std::string((*asked)["stream_id"].as_string()));
  if (subscriber == nullptr || !subscriber->is_agent || subscriber->agent.empty()) {
    return responder.respond(http::text_response(409, "The stream is not open, subscribe again"));
  }
  if (!options_.certify_app) {
    return responder.respond(
        http::text_response(404, "This master has no signing key (--secrets_key)"));
  }
  certify(subscriber->agent, *asked, certified_looks_max,
          std::make_shared<http::Responder>(std::move(responder)));
}

void ApiServer::certify(const core::AgentId& agent, const json::Value& asked, int looks,
                        const std::shared_ptr<http::Responder>& to) {
  with_picture([this, agent, asked, looks, to] {
    const core::View& view = *picture_->view;
    const core::TaskView* const task =
        placed_task(view, agent, core::FrameworkId{std::string(asked["framework"].as_string())},
                    core::TaskId{std::string(asked["task"].as_string())});
    if (task == nullptr && looks > 1) {
      lane_.after(certified_look_interval, scope_.wrap([this, agent, asked, looks, to] {
        certify(agent, asked, looks - 1, to);
      }));
      return;
    }
    const Places places(view);
    if (task == nullptr || !places.has_apps(task->framework)) {
      return to->respond(
          http::text_response(404, "No instance of an app with this id is placed on this agent"));
    }
    const auto made = options_.certify_app(std::string(asked["key"].as_string()), places.of(*task));
    if (!made) {
      return to->respond(http::text_response(made.error().code == ErrorCode::not_found ? 404 : 400,
                                             made.error().message));
    }
    to->respond(http::json_response(
        200, json::to_string(json::Value::object(
                 {{"certificate", made->certificate}, {"authority", made->authority}}))));
  });
}

}  // namespace synod::master
