#include "network/names/port_reports.h"

#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::names {

PortReports::PortReports(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
                         Failures failures, std::string machine)
    : lane_(lane),
      client_(lane, network, {.tls = tls}),
      failures_(std::move(failures)),
      machine_(std::move(machine)),
      reporter_(to_string(lane.entropy().uuid())) {
  look();
}

void PortReports::send_to(std::vector<ports::HostPort> schedulers) {
  schedulers_ = std::move(schedulers);
  repeat_at_ = lane_.now();
}

void PortReports::look() {
  timer_ = lane_.after(Duration::seconds(1), scope_.wrap([this] { look(); }));
  std::vector<PortFailure> failures = failures_(port_failures_max);
  if (failures == sent_ && (failures.empty() || lane_.now() < repeat_at_)) {
    return;
  }
  json::Value list = json::Value::array();
  for (const PortFailure& one : failures) {
    const std::string address = one.at.port == 0 ? one.at.host : ports::to_string(one.at);
    list.push(json::Value::object({{"app", "/" + one.app},
                                   {"address", address},
                                   {"reason", one.reason},
                                   {"firewall", one.is_by_firewall},
                                   {"tunnel", one.tunnel},
                                   {"denial", one.is_denial},
                                   {"overlay_peer", one.overlay_peer}}));
  }
  http::Request request;
  request.method = "POST";
  request.target = port_reports_path;
  request.headers = {{"Content-Type", "application/json"}};
  request.body = json::to_string(
      json::Value::object({{"reporter", reporter_}, {"machine", machine_}, {"failures", list}}));
  calls_.clear();
  for (const ports::HostPort& scheduler : schedulers_) {
    // One that is lost is repeated, or expires.
    calls_.push_back(client_.request(scheduler, request, {}, [](const Result<http::Response>&) {}));
  }
  sent_ = std::move(failures);
  repeat_at_ = lane_.now() + port_report_interval;
}

}  // namespace synod::names
