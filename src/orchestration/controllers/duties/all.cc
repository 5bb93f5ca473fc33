#include "orchestration/controllers/duties/all.h"

#include "orchestration/controllers/duties/backup_duty.h"
#include "orchestration/controllers/duties/ingress_duty.h"

namespace synod::duties {

Duties::Duties(const master::ExtensionHost& host, const master::Options& options,
               nodes::Controller& nodes)
    : clocks_(host.lane, nodes) {
  nodes.extensions.push_back(&clocks_);
  all_.push_back(std::make_unique<IngressDuty>(host, options, nodes));
  all_.push_back(std::make_unique<BackupDuty>(host, options, nodes));
  for (const auto& duty : all_) {
    nodes.other_operations.push_back(duty.get());
    nodes.extensions.push_back(duty.get());
  }
}

json::Value Duties::exchange(const std::string& host, const json::Value& reports) {
  if (const json::Value* now = reports.find("now_ms")) {
    clocks_.note(host, WallTime{now->as_int()});
  }
  json::Value orders;
  for (const auto& duty : all_) {
    orders.set(duty->name(), duty->exchange(host, reports[duty->name()]));
  }
  return orders;
}

}  // namespace synod::duties
