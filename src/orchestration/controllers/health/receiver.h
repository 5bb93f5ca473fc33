// The webhook's setting, and the server at its URL.
//
// Format   docs/formats/operations.md, "Alerts".
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "orchestration/conditions/alerts.h"
#include "platform/http/client.h"
#include "platform/ports/lane.h"

namespace synod::health {

inline constexpr char alerts_node[] = "alerts";

struct WebhookRecord {
  std::string url;  // empty: disabled
  std::int64_t delay_s = 0;
  conditions::Alerts told = {};

  static WebhookRecord from(const json::Value& json);
  json::Value json() const;
};

class Receiver {
 public:
  Receiver(ports::Lane& lane, ports::Network& network) : lane_(lane), network_(network) {}

  // No request is under way, and none has just failed.
  bool is_ready() const { return call_ == nullptr && lane_.now() >= retry_at_; }
  void post(const std::string& url, const json::Value& body, std::function<void()> accepted);
  // Of the last request; empty if it was accepted.
  const std::string& failure() const { return failure_; }
  // For another URL.
  void reset();

 private:
  ports::Lane& lane_;
  ports::Network& network_;
  std::string failure_;
  Instant retry_at_;
  std::unique_ptr<http::Client> client_;
  std::unique_ptr<http::Call> call_;
};

}  // namespace synod::health
