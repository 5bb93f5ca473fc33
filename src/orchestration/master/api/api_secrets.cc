// What agents ask for tasks that are placed on them: the values of secrets, and who these tasks
// are. The stream that registered an agent is known to it and this master alone, and says which
// agent asks.

#include <algorithm>

#include "orchestration/master/api/api_server.h"
#include "orchestration/master/views/visible.h"
#include "orchestration/mesos/internal.h"
#include "platform/access/identity.h"
#include "platform/json/value.h"

namespace synod::master {

namespace {

// A picture may be a little older than the task.
constexpr int task_looks_max = 5;
constexpr Duration task_look_interval = Duration::millis(100);
// Of one agent: more of them would hold up others.
constexpr std::size_t identities_at_once_max = 200;

// nullptr: no such task is placed there.
const core::TaskView* task_on(const core::View& view, const core::AgentId& agent,
                              const json::Value& asked) {
  const core::FrameworkId framework{std::string(asked["framework"].as_string())};
  const core::TaskId task{std::string(asked["task"].as_string())};
  for (const auto& one : view.agents) {
    if (one->id != agent) {
      continue;
    }
    const auto found = std::find_if(one->tasks.begin(), one->tasks.end(), [&](const auto& there) {
      return there.id == task && there.framework == framework;
    });
    return found == one->tasks.end() ? nullptr : &*found;
  }
  return nullptr;
}

}  // namespace

void ApiServer::give_secret(const http::Request& request, http::Responder responder) {
  const auto asked = order_in(request, responder);
  if (!asked) {
    return;
  }
  const Subscriber* subscriber = subscribers_.find(std::string((*asked)["stream_id"].as_string()));
  if (subscriber == nullptr || !subscriber->is_agent || subscriber->agent.empty()) {
    responder.respond(http::text_response(409, "The stream is not open, subscribe again"));
    return;
  }
  if (asked->find("secrets") != nullptr) {
    tell_changed_secrets(*asked, std::move(responder));
    return;
  }
  const ports::Address& from = request.peer.address;
  if (!options_.tls.enabled() && !ports::is_loopback(from) && !rules_.is_own_address(from)) {
    responder.respond(
        http::text_response(403,
                            "secrets are not sent to another machine in plaintext: the servers of "
                            "this cluster need certificates (docs/tls.md)"));
    return;
  }
  const auto to = std::make_shared<http::Responder>(std::move(responder));
  if (asked->find("identities") != nullptr) {
    give_identities(subscriber->agent, *asked, false, to);
  } else {
    give_secret(subscriber->agent, *asked, task_looks_max, to);
  }
}

void ApiServer::give_secret(const core::AgentId& agent, const json::Value& asked, int looks,
                            const std::shared_ptr<http::Responder>& to) {
  with_picture([this, agent, asked, looks, to] {
    const core::View& view = *picture_->view;
    const core::TaskView* task = task_on(view, agent, asked);
    if (task == nullptr && looks > 1) {
      lane_.after(task_look_interval, scope_.wrap([this, agent, asked, looks, to] {
        give_secret(agent, asked, looks - 1, to);
      }));
      return;
    }
    if (task == nullptr) {
      to->respond(http::text_response(404, "This task is not placed on this agent"));
      return;
    }
    secrets_.give(Places(view).of(*task), std::string(asked["name"].as_string()),
                  [to](Result<rights::Secrets::Given> given) {
                    if (!given) {
                      const bool is_none = given.error().code == ErrorCode::not_found;
                      to->respond(http::text_response(is_none ? 404 : 503, given.error().message));
                      return;
                    }
                    http::Response response;
                    response.headers.set("Content-Type", "application/octet-stream");
                    response.headers.set(mesos::secret_version_header,
                                         std::to_string(given->at_ms));
                    response.body = std::move(given->value);
                    to->respond(std::move(response));
                  });
  });
}

// {"identities":[{"framework":"...","task":"...","container":"..."}]}: those that run there. While
// the cluster has no key yet there are none.
void ApiServer::give_identities(const core::AgentId& agent, const json::Value& asked, bool again,
                                const std::shared_ptr<http::Responder>& to) {
  const Bytes key = doors_.book() == nullptr ? Bytes() : doors_.book()->key;
  const auto answer = [to](json::Value made) {
    to->respond(http::json_response(
        200, json::to_string(json::Value::object({{"identities", std::move(made)}}))));
  };
  if (key.empty() || asked["identities"].items().size() > identities_at_once_max) {
    answer(json::Value::array());
    return;
  }
  auto tell = [this, agent, asked, again, to, key, answer] {
    const core::View& view = *picture_->view;
    const Places places(view);
    const std::int64_t now_ms = lane_.wall().millis;
    if (signer_ == nullptr || !signer_->is_of(key)) {
      signer_ = std::make_unique<access::IdentitySigner>(key);
    }
    json::Value made = json::Value::array();
    for (const json::Value& one : asked["identities"].items()) {
      const core::TaskView* task = task_on(view, agent, one);
      if (task == nullptr && !again) {
        give_identities(agent, asked, true, to);
        return;
      }
      if (task != nullptr && !core::is_terminal(task->state)) {
        made.push(json::Value::object(
            {{"container", one["container"].as_string()},
             {"identity",
              signer_->sign({places.of(*task), task->framework.value, task->id.value, agent.value,
                             now_ms, now_ms + access::identity_life_ms})}}));
      }
    }
    answer(std::move(made));
  };
  // What has just been launched is in the next one.
  again ? with_newer_picture(std::move(tell)) : with_picture(std::move(tell));
}

// {"secrets":[{"name":"shop/key","at":MS}]}: which of them have another value by now.
void ApiServer::tell_changed_secrets(const json::Value& asked, http::Responder responder) const {
  json::Value changed = json::Value::array();
  for (const json::Value& held : asked["secrets"].items()) {
    const std::int64_t newest = secrets_.newest(std::string(held["name"].as_string()));
    if (newest != 0 && newest != held["at"].as_int()) {
      changed.push(std::string(held["name"].as_string()));
    }
  }
  responder.respond(http::json_response(
      200, json::to_string(json::Value::object({{"changed", std::move(changed)}}))));
}

}  // namespace synod::master
