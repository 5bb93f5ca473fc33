#include "orchestration/master/api/extensions.h"

#include <algorithm>

#include "orchestration/master/api/lowest_release.h"
#include "platform/json/value.h"

namespace synod::master {

void Extensions::make(const Options& options, const AgentReports& reports, ExtensionHost host) {
  const auto with_lowest = [look = host.look](std::function<void(operations::LowestRelease)> then) {
    look([then = std::move(then)](const std::shared_ptr<const Picture>& picture) {
      then(picture == nullptr ? operations::LowestRelease() : lowest_release(*picture->view));
    });
  };
  const auto tell = [with_lowest, &reports](const http::Request& request,
                                            http::Responder responder) {
    const auto answer = [to = std::make_shared<http::Responder>(std::move(responder))](
                            const operations::LowestRelease& lowest) {
      to->respond(http::json_response(
          200, json::to_string(json::Value::object(
                   {{"release", lowest.release}, {"outdated", lowest.outdated}}))));
    };
    const bool looks = request.query.contains("all") || reports.any_outdated() != nullptr;
    looks ? with_lowest(answer) : answer({});
  };
  host.router.add("GET", operations::release_route, {access::Right::see, access::Where::root},
                  host.on_leader(tell));
  for (auto* at_leader : {&host.on_leader, &host.relayed_to_leader}) {
    *at_leader = [inner = *at_leader, with_lowest](const http::Handler& handler) {
      return inner([handler, with_lowest](http::Request request, http::Responder responder) {
        // Most requests need no look at all agents.
        if (!operations::uses_gated_feature(request)) {
          return handler(std::move(request), std::move(responder));
        }
        with_lowest(
            [handler, request, to = std::make_shared<http::Responder>(std::move(responder))](
                const operations::LowestRelease& lowest) {
              const std::string why = operations::why_wait_for_release(request, lowest);
              why.empty() ? handler(request, std::move(*to))
                          : to->respond(http::error_response(409, why));
            });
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
    problems.append_range(some);
  }
  return problems;
}

const std::vector<Extension::Warning>& Extensions::warnings(Instant now) {
  if (now >= warnings_until_) {
    warnings_until_ = now + Duration::seconds(1);
    warnings_.clear();
    for (const auto& extension : all_) {
      std::ranges::move(extension->warnings(), std::back_inserter(warnings_));
    }
  }
  return warnings_;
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
