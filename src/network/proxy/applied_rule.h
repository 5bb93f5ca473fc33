// A routing rule as it holds for one request: its filters, deadlines and retries.
//
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "network/proxy/context.h"

namespace synod::proxy {

class AppliedRule {
 public:
  using Callback = std::function<void()>;

  // Precondition: the entry has a rule. It need not last.
  AppliedRule(Context& context, const routing::Entry& entry)
      : context_(context), rule_(entry.rule), match_(*entry.match) {}
  ~AppliedRule() { stop(); }
  AppliedRule(const AppliedRule&) = delete;
  AppliedRule& operator=(const AppliedRule&) = delete;

  // Changes the request. The error is the response for the client.
  Result<Destination, http::Response> route(const Client& client, http::ProxiedRequest* request);
  bool changes_response() const { return !rule_->response_headers.empty(); }
  http::Response changed_response(http::Response head) const;

  // Whether the rule decides how long a response may take.
  bool has_deadline() const {
    return rule_->has_no_timeout || request_timer_ != ports::TimerId() ||
           attempt_timer_ != ports::TimerId();
  }
  void begin_request(Callback on_timeout);
  void begin_attempt(Callback on_timeout);
  // No callback follows.
  void stop();

  bool has_retries() const { return retries_left_ > 0; }
  // If true, `again` comes after the backoff. `status` 0: there was none.
  bool retry(const std::string& app, int status, Callback again);

 private:
  void cancel(ports::TimerId& timer);

  Context& context_;
  const std::shared_ptr<const routing::Rule> rule_;
  const routing::Match& match_;
  int retries_left_ = 0;
  ports::TimerId request_timer_;
  ports::TimerId attempt_timer_;  // or of the backoff
};

}  // namespace synod::proxy
