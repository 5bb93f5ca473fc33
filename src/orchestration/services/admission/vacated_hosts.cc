#include "orchestration/services/admission/vacated_hosts.h"

#include <utility>

#include "network/routing/rule_list.h"

namespace synod::services {

VacatedHosts::VacatedHosts(names::Directory& directory, std::function<void(Vacated)> report)
    : directory_(directory), report_(std::move(report)) {
  directory_.add(*this);
  on_replaced();
}

void VacatedHosts::on_replaced() {
  hosts_of_row_.clear();
  rows_with_host_.clear();
  Vacated none;
  for (const auto& [name, row] : directory_.table().rows()) {
    read_row(name, &none);
  }
}

void VacatedHosts::on_change(const names::core::Change& change) {
  Vacated vacated;
  for (const names::core::AppChange& one : change.apps) {
    if (one.is_gone || one.app) {
      read_row(one.name, &vacated);
    }
  }
  std::erase_if(vacated, [this](const auto& one) { return rows_with_host_.contains(one.first); });
  if (!vacated.empty()) {
    report_(std::move(vacated));
  }
}

void VacatedHosts::read_row(const std::string& name, Vacated* vacated) {
  const bool of_rules = name.starts_with(routing::route_row_prefix);
  const names::core::Row* row = directory_.table().find(name);
  std::set<std::string> hosts;
  if (row != nullptr && of_rules) {
    for (const routing::HttpRoute& route : routing::routes_in(row->app)) {
      hosts.insert(route.hosts.begin(), route.hosts.end());
    }
  } else if (row != nullptr && !names::core::is_other(name)) {
    for (const names::core::Route& route : names::core::exposure_of(row->app).routes) {
      hosts.insert(route.host);
    }
  }
  for (const std::string& host : hosts) {
    ++rows_with_host_[host];
  }
  for (const std::string& host : hosts_of_row_[name]) {
    if (--rows_with_host_[host] == 0) {
      rows_with_host_.erase(host);
      (*vacated)[host] = name.substr(of_rules ? routing::route_row_prefix.size() : 0);
    }
  }
  if (hosts.empty()) {
    hosts_of_row_.erase(name);
  } else {
    hosts_of_row_[name] = std::move(hosts);
  }
}

}  // namespace synod::services
