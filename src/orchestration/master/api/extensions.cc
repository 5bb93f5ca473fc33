#include "orchestration/master/api/extensions.h"

#include <algorithm>

#include "orchestration/operations/release_gate.h"
#include "platform/json/value.h"

namespace synod::master {

void Extensions::make(const Options& options, const AgentReports& reports, ExtensionHost host) {
  const auto outdated = [&reports] {
    const AgentReport* one = reports.any_outdated();
    return one == nullptr ? "" : "the agent at " + one->ip + " runs an earlier release";
  };
  const auto tell = [outdated, look = host.look](const http::Request& request,
                                                 http::Responder responder) {
    const auto answer = [outdated, to = std::make_shared<http::Responder>(std::move(responder))](
                            const std::shared_ptr<const Picture>& picture) {
      const std::string found = outdated();
      const bool expects_more =
          picture != nullptr && std::ranges::any_of(picture->view->agents, [](const auto& one) {
            return one->state != core::AgentView::State::connected;
          });
      to->respond(found.empty() && expects_more
                      ? http::error_response(503, "Some agents have not registered yet")
                      : http::json_response(
                            200, json::to_string(json::Value::object({{"outdated", found}}))));
    };
    request.query.contains("all") ? look(answer) : answer(nullptr);
  };
  host.router.add("GET", operations::release_route, {access::Right::see, access::Where::root},
                  host.on_leader(tell));
  for (auto* at_leader : {&host.on_leader, &host.relayed_to_leader}) {
    *at_leader = [inner = *at_leader, outdated](const http::Handler& handler) {
      return inner([handler, outdated](http::Request request, http::Responder to) {
        // Most requests need no look at all agents.
        const bool is_gated = !operations::why_wait_for_release(request, "?").empty();
        const std::string why =
            is_gated ? operations::why_wait_for_release(request, outdated()) : "";
        why.empty() ? handler(std::move(request), std::move(to))
                    : to.respond(http::error_response(409, why));
      });
    };
  }
  for (const auto& make_one : options.extensions) {
    all_.push_back(make_one(host));
  }
}

std::vector<Notice> Extensions::notices(const NoticeFacts& facts) const {
  std::vector<Notice> notices;
  if (facts.picture == nullptr) {
    return notices;
  }
  for (const auto& extension : all_) {
    for (const Extension::Warning& one : extension->warnings()) {
      notices.push_back({one.id, one.text, one.step});
    }
  }
  return notices;
}

std::vector<Problem> Extensions::problems() const {
  std::vector<Problem> problems;
  for (const auto& extension : all_) {
    const std::vector<Problem> some = extension->problems();
    problems.insert(problems.end(), some.begin(), some.end());
  }
  return problems;
}

std::string Extensions::metrics() const {
  std::string text;
  for (const auto& extension : all_) {
    text += extension->metrics();
  }
  return text;
}

void Extensions::await(Exchange exchange, std::function<void(Answer)> done) {
  awaited_.emplace(exchange, std::move(done));
}

bool Extensions::take(const Answer& answer) {
  const auto awaited = awaited_.extract(answer.exchange);
  if (awaited) {
    awaited.mapped()(answer);
  }
  return !awaited.empty();
}

}  // namespace synod::master
