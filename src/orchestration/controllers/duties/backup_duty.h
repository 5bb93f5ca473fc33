// /synod/v1/backups: the schedule of `synod backups enable`.
//
// Invariant  The repository's credentials are stored encrypted, and go only to the control plane
//            nodes that have a run or a job.
#pragma once

#include "orchestration/controllers/duties/backup_record.h"
#include "orchestration/controllers/duties/duty.h"

namespace synod::duties {

class BackupDuty final : public Duty {
 public:
  BackupDuty(const master::ExtensionHost& host, const master::Options& options,
             const nodes::Controller& nodes);

  std::vector<operations::Summary> summaries() const override;
  std::vector<master::Problem> problems() const override;
  std::string metrics() const override;

 private:
  json::Value advance(const nodes::NodeRound& round) override;
  json::Value order_for(const std::string& host) const override;
  json::Value document(const nodes::NodeRound& round, const access::Pass& pass) const override;
  Result<json::Value> enable(json::Value stored, const json::Value& body,
                             const nodes::NodeRound& round) const;
  Result<json::Value> request_job(const access::Pass& pass, const json::Value& stored,
                                  const json::Value& body, const nodes::NodeRound& round) const;
  Status set_repository(json::Value& stored, const json::Value& body) const;
  BackupView view_of(const nodes::NodeRound& round) const;
  void observe_jobs(const BackupSchedule& schedule, BackupView* view);
  json::Value requested_jobs(const BackupSchedule& schedule, const access::Pass& pass) const;

  const Bytes key_;
  Duration lease_ = BackupView().lease;
  std::map<std::string, Instant> heard_at_;      // by the hosts of jobs
  std::map<std::int64_t, json::Value> results_;  // of requested jobs; too large for the record
  std::optional<Instant> waits_since_;
  mutable std::vector<master::Problem> problems_;
  mutable Instant problems_until_;
};

}  // namespace synod::duties
