#include "orchestration/services/marathon/patience.h"

#include "orchestration/services/marathon/answers.h"

namespace synod::services {
namespace {

constexpr Duration held_look_interval = Duration::millis(20);
// A request after such a pause begins to wait anew.
constexpr Duration between_requests_max = Duration::seconds(1);
// More than these are turned away at once: each may hold a body.
constexpr std::size_t held_max = 1000;

}  // namespace

http::Handler Patience::around(http::Handler inner) {
  inner_ = std::move(inner);
  return [this](http::Request request, http::Responder responder) {
    take(std::move(request), std::move(responder));
  };
}

void Patience::take(http::Request request, http::Responder responder) {
  const std::string why = why_not_(request);
  if (why.empty()) {
    inner_(std::move(request), std::move(responder));
    return;
  }
  const Instant now = lane_.now();
  if (!since_ || now - last_ > between_requests_max) {
    since_ = now;
  }
  last_ = now;
  if (now - *since_ >= patience_max || held_.size() >= held_max) {
    responder.respond(refusal(503, why));
    return;
  }
  held_.push_back({std::move(request), std::move(responder)});
  if (held_.size() == 1) {
    timer_ = lane_.after(held_look_interval, scope_.wrap([this] { look(); }));
  }
}

// All that waited are looked at anew, in their order. Large requests would together take long
// enough to cost the leadership, so after a slow one the rest waits for the next look.
void Patience::look() {
  std::deque<Held> held = std::exchange(held_, {});
  const Instant began = lane_.now();
  const bool over = since_ && began - *since_ >= patience_max;
  bool answered = false;
  bool is_blocked = false;
  for (Held& one : held) {
    const bool must_yield = answered && lane_.now() - began > held_look_interval;
    const std::string why = must_yield ? "" : why_not_(one.request);
    if (why.empty() && !must_yield) {
      answered = true;
      inner_(std::move(one.request), std::move(one.responder));
    } else if (over && !must_yield) {
      one.responder.respond(refusal(503, why));
    } else if (one.responder.is_open()) {
      is_blocked = is_blocked || !must_yield;
      held_.push_back(std::move(one));
    }
  }
  last_ = lane_.now();
  if (answered && !is_blocked) {
    since_ = held_.empty() ? std::nullopt : std::optional(last_);
  }
  if (!held_.empty()) {
    timer_ = lane_.after(held_look_interval, scope_.wrap([this] { look(); }));
  }
}

}  // namespace synod::services
