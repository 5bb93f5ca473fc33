#include "network/names/calls/reporter.h"

#include "network/names/calls/report_json.h"
#include "platform/http/members.h"

namespace synod::names::calls {
namespace {

constexpr std::size_t keys_max = 50'000;

}  // namespace

Reporter::Reporter(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
                   Scheduler scheduler, Pace pace)
    : lane_(lane),
      // Its connection lasts from one report to the next.
      client_(lane, network, {.tls = tls, .idle_timeout = pace.usual * 3}),
      scheduler_(std::move(scheduler)),
      pace_(pace) {}

Reporter::~Reporter() { lane_.cancel(timer_); }

void Reporter::add(const Key& key, const Numbers& numbers) {
  if (gathered_.size() < keys_max || gathered_.contains(key)) {
    gathered_[key] += numbers;
  }
  send_within(key.trial == 0 ? pace_.usual : pace_.in_trial);
}

void Reporter::send_within(Duration time) {
  if (lane_.now() + time >= due_) {
    return;
  }
  due_ = lane_.now() + time;
  lane_.cancel(timer_);
  timer_ = lane_.after(time, scope_.wrap([this] {
    due_ = Instant::max();
    if (call_ != nullptr) {
      return send_within(pace_.in_trial);
    }
    leaving_ = std::exchange(gathered_, {});
    send();
  }));
}

void Reporter::send() {
  const auto to = leaving_.empty() ? std::nullopt : scheduler_();
  if (!to) {
    leaving_.clear();
    return;
  }
  http::Request request;
  request.method = "POST";
  request.target = calls_path;
  request.headers = {{"Content-Type", "application/json"}};
  request.body = take_report(&leaving_);
  http::sign(&request.headers, vouch_, access::of_the_cluster());
  call_ = client_.request(*to, std::move(request), {.timeout = pace_.usual + Duration::seconds(1)},
                          scope_.wrap([this](const Result<http::Response>& answer) {
                            call_.reset();
                            if (!answer || answer->status != 204) {
                              leaving_.clear();
                            }
                            send();
                          }));
}

}  // namespace synod::names::calls
