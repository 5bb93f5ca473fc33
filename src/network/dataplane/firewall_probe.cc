#include "network/dataplane/firewall_probe.h"

#include "network/dataplane/probe_result.sh.h"

namespace synod::dataplane {

FirewallProbe::FirewallProbe(ports::Lane& lane, ports::Processes& processes,
                             const names::core::Table& table, IsLocal is_local)
    : lane_(lane), processes_(processes), table_(table), is_local_(std::move(is_local)) {
  probe();
}

void FirewallProbe::probe() {
  constexpr Duration interval = Duration::seconds(10);
  lane_.after(interval, scope_.wrap([this] { probe(); }));
  containers_.clear();
  for (const auto& [app, row] : table_.rows()) {
    for (const auto& [task, instance] : row.instances) {
      if (is_local_(instance)) {
        containers_[app] = instance.container_address.value_or("");
      }
    }
  }
  if (!containers_.empty()) {
    command_ = std::make_unique<Command>(
        lane_, processes_, std::vector<std::string>{"/bin/sh", "-c", probe_result_sh}, "",
        [this](const Status& status) {
          const std::string said = status ? "" : status.error().message;
          constexpr std::string_view key = "blocked=";
          reason_ = said.starts_with(key) ? said.substr(key.size()) : "";
        });
  }
}

std::vector<names::PortFailure> FirewallProbe::failures(std::size_t count_max) const {
  std::vector<names::PortFailure> all;
  for (const auto& [app, address] : containers_) {
    if (!reason_.empty() && all.size() < count_max) {
      all.push_back({app, {address, 0}, reason_, "", true});
    }
  }
  return all;
}

}  // namespace synod::dataplane
