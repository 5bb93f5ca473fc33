// /synod/v1/ingress: the setting of `synod ingress enable`.
#pragma once

#include "orchestration/controllers/duties/core/ingress_plan.h"
#include "orchestration/controllers/duties/duty.h"

namespace synod::duties {

class IngressDuty final : public Duty {
 public:
  IngressDuty(const master::ExtensionHost& host, const master::Options& options,
              const nodes::Controller& nodes);

  std::vector<master::Problem> problems() const override;

 private:
  json::Value advance(const nodes::NodeRound& round) override;
  json::Value order_for(const std::string& host) const override;
  json::Value document(const nodes::NodeRound& round, const access::Pass& pass) const override;
  Result<json::Value> enable(const json::Value& stored, const json::Value& body,
                             const nodes::NodeRound& round);
  bool awaits_reports(const IngressSetting& setting);
  Status check_unused(const IngressSetting& setting, const nodes::NodeRound& round);
  IngressNodes nodes_of(const nodes::NodeRound& round) const;

  // Of a new address, while its request waits.
  struct Probe {
    IngressSetting setting;
    std::string id;
    Instant needed_at;
  };
  std::optional<Probe> probe_;
  std::optional<Instant> reports_awaited_since_;
  std::string problem_;
  Instant problem_since_;
};

}  // namespace synod::duties
