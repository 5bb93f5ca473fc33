#include "orchestration/controllers/health/receiver.h"

#include <utility>

namespace synod::health {
namespace {

constexpr Duration retry_interval = Duration::seconds(10);

}  // namespace

WebhookRecord WebhookRecord::from(const json::Value& json) {
  WebhookRecord record{std::string(json["url"].as_string()), json["delay_s"].as_int()};
  for (const json::Value& one : json["firing"].items()) {
    const conditions::Condition condition = conditions::condition_from(one);
    record.told[condition.key()] = {condition, WallTime{one["since_at_ms"].as_int()}};
  }
  return record;
}

json::Value WebhookRecord::json() const {
  json::Value firing = json::Value::array();
  for (const auto& [key, alert] : told) {
    firing.push(to_json(alert.condition).set("since_at_ms", alert.since.millis));
  }
  return json::Value::object(
      {{"format", 1}, {"url", url}, {"delay_s", delay_s}, {"firing", firing}});
}

void Receiver::post(const std::string& url, const json::Value& body,
                    std::function<void()> accepted) {
  const auto to = http::parse_url(url);
  if (!to) {
    return;
  }
  http::Request request;
  request.method = "POST";
  request.target = to->target;
  request.headers.set("Content-Type", "application/json");
  request.body = json::to_string(body);
  http::ClientOptions options;
  options.tls.by_system = to->tls;
  options.tls.peer_host = to->tls ? to->endpoint.host : "";
  client_ = std::make_unique<http::Client>(lane_, network_, options);
  const auto take = [this, accepted = std::move(accepted)](const Result<http::Response>& answer) {
    const auto ended = std::move(call_);
    if (answer && answer->status / 100 == 2) {
      failure_.clear();
      return accepted();
    }
    failure_ = answer ? "HTTP status " + std::to_string(answer->status) : answer.error().message;
    retry_at_ = lane_.now() + retry_interval;
  };
  call_ = client_->request(to->endpoint, std::move(request), {}, take);
}

void Receiver::reset() {
  call_.reset();
  failure_.clear();
  retry_at_ = {};
}

}  // namespace synod::health
