// Posts conditions to a stored URL as they begin and end.
//
// Invariant  What the receiver was told is stored only after it has accepted that. So a failover
//            may repeat a notification, and loses none whose condition still differs.
// Source     docs/conditions.md.
// Threads    Confined to the Lane of the master's HTTP server.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "orchestration/controllers/health/receiver.h"
#include "orchestration/master/model/extension.h"
#include "orchestration/master/model/options.h"
#include "orchestration/operations/runner.h"

namespace synod::health {

class Webhook final : public operations::Controller {
 public:
  Webhook(const master::ExtensionHost& host, ports::Network& network,
          const master::Options& options);

  // Of the last delivery; empty if it was accepted.
  const std::string& failure() const { return receiver_.failure(); }
  std::vector<operations::Summary> summaries() const override { return {}; }

 private:
  using Record = WebhookRecord;
  struct Request {
    std::optional<Record> wanted;
    std::function<void(http::Response)> reply;
  };

  void serve(const http::Request& request, http::Responder to);
  void observe(const std::string& subject, ports::Scope& scope,
               const std::function<void(Status)>& done) override;
  operations::Decision decide(const std::string& subject,
                              const operations::Progress& progress) override;
  void on_failure(const std::string& subject, const Error& error) override;
  void notify();

  const master::ExtensionHost host_;
  Receiver receiver_;
  Record record_;
  std::optional<std::int32_t> version_;
  std::optional<conditions::Debouncer::Observed> observed_;
  conditions::Debouncer debouncer_;
  std::optional<conditions::Alerts> accepted_;  // from this leader
  std::vector<Request> waiting_;
  std::vector<Request> taken_;  // by the round under way
  operations::ZnodeStore store_;
  operations::Runner runner_;
};

}  // namespace synod::health
