// One stored setting that nodes carry out, as the subject of a runner of the leading master.
//
// Invariant  Orders follow only from the durable record.
// Source     docs/formats/operations.md.
// Threads    Confined to the Lane of the master's HTTP server.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "orchestration/controllers/nodes/node_controller.h"
#include "orchestration/master/model/extension.h"

namespace synod::duties {

class Duty : public operations::Controller, public master::Extension {
 public:
  // Serves GET /synod/v1/NAME.
  Duty(const master::ExtensionHost& host, const master::Options& options,
       const nodes::Controller& nodes, std::string name);

  const std::string& name() const { return name_; }
  // Takes a node's report, and returns its order: null while the record is not known.
  json::Value exchange(const std::string& host, const json::Value& report);

  std::vector<operations::Summary> summaries() const override { return {}; }
  std::vector<Warning> warnings() const override { return {}; }
  std::string metrics() const override { return ""; }

 protected:
  // Returns the new record. ErrorCode::busy: not yet; it is called again in the next round.
  using Change = std::function<Result<json::Value>(
      const json::Value& record, const json::Value& body, const nodes::NodeRound& round)>;

  // For administrators. `shape` has a value of the right type for each field of the body. The
  // answer is the document, once the change is stored.
  void add_route(const char* method, const json::Value& shape, const Change& change);
  // The same at /synod/v1/NAME`suffix`, for a change that depends on its caller.
  void add_route(const char* method, const std::string& suffix, access::Need need,
                 const json::Value& shape,
                 const std::function<Change(const access::Pass&)>& change_by);

  // The next record. Called every second once there is one.
  virtual json::Value advance(const nodes::NodeRound& round) = 0;
  virtual json::Value order_for(const std::string& host) const = 0;
  virtual json::Value document(const nodes::NodeRound& round, const access::Pass& pass) const = 0;

  ports::Lane& lane() const { return host_.lane; }
  const json::Value& record() const { return record_; }
  // Null unless it is recent.
  json::Value report_of(const std::string& host) const;
  // However old it is; null if this leader has none.
  json::Value last_report_of(const std::string& host) const;

 private:
  using Reply = nodes::Controller::Reply;
  struct Request {
    Change change;
    json::Value body;
    access::Pass pass;
    Reply reply;
    Status outcome = {};
  };

  void observe(const std::string& subject, ports::Scope& scope,
               const std::function<void(Status)>& done) override;
  operations::Decision decide(const std::string& subject,
                              const operations::Progress& progress) override;
  void on_failure(const std::string& subject, const Error& error) override;
  http::Response show(const access::Pass& pass) const;

  const master::ExtensionHost host_;
  const nodes::Controller& nodes_;
  const std::string name_;
  json::Value record_;
  bool is_known_ = false;
  std::optional<std::int32_t> version_;
  std::map<std::string, std::pair<Instant, json::Value>> reports_;  // by host
  std::vector<Request> waiting_;
  std::vector<Request> taken_;  // by the round under way
  operations::ZnodeStore store_;
  operations::Runner runner_;
};

// The node's name, or else its host.
std::string name_at(const nodes::NodeRound& round, const std::string& host);

}  // namespace synod::duties
