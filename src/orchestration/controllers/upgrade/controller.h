// The cluster's upgrade, as a subject of a runner of the leading master.
//
// Threads  Confined to the Lane of the master's HTTP server.
// Memory   Holds the package until all nodes have it. A new leader needs it uploaded again.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "orchestration/controllers/nodes/node_controller.h"
#include "orchestration/controllers/upgrade/record.h"

namespace synod::upgrade {

class Controller final : public operations::Controller, public master::Extension {
 public:
  using Reply = nodes::Controller::Reply;

  Controller(const master::ExtensionHost& host, const master::Options& options,
             const nodes::Controller& nodes);

  // Each replies with the upgrade, once that is stored. All may be repeated.
  void show(const Reply& reply);
  void begin(const Upgrade& wanted, const Reply& reply);
  void cancel(const std::string& by, const Reply& reply);

  http::Response add_piece(std::string_view id, std::size_t offset, std::string_view piece);
  http::Response piece_at(std::string_view id, std::size_t offset) const;

  // Takes a node's report, and returns its order: null while the record is not known.
  json::Value exchange(const std::string& host, const json::Value& report);
  bool wants_backup_at(const std::string& host) const;

  std::vector<operations::Summary> summaries() const override;
  std::vector<master::Problem> problems() const override;
  std::vector<Warning> warnings() const override { return {}; }
  std::string metrics() const override { return ""; }

 private:
  using Observed = std::function<void(Status)>;
  struct Request {
    std::function<Status(Upgrade&)> change;
    Reply reply;
    Status outcome = {};
  };

  void submit(Request request);
  Status check_start(const Upgrade& wanted, Upgrade& upgrade) const;
  void observe(const std::string& subject, ports::Scope& scope, const Observed& done) override;
  void observe_conditions(const master::Moment& moment);
  void observe_nodes(const nodes::NodeRound& round);
  operations::Decision decide(const std::string& subject,
                              const operations::Progress& progress) override;
  void on_failure(const std::string& subject, const Error& error) override;
  bool has_package() const { return std::ssize(package_) == stored_.size; }
  http::Response document() const;

  const master::ExtensionHost host_;
  const nodes::Controller& nodes_;
  const std::string ip_;
  Upgrade stored_;
  bool is_known_ = false;
  std::optional<std::int32_t> version_;
  View view_;
  std::map<std::string, std::string> names_;    // by host
  std::map<std::string, json::Value> reports_;  // by host
  Timers timers_;
  std::string waits_for_;
  Bytes package_;
  std::vector<Request> waiting_;
  std::vector<Request> taken_;  // by the round under way
  operations::ZnodeStore store_;
  operations::Runner runner_;
  ports::Scope scope_;
};

}  // namespace synod::upgrade
