#include "orchestration/controllers/certificates/routed_hosts.h"

#include <algorithm>
#include <utility>

#include "network/routing/rule_list.h"

namespace synod::certificates {

RoutedHosts::RoutedHosts(names::Directory& directory) : directory_(directory) {
  directory_.add(*this);
  on_replaced();
}

void RoutedHosts::on_replaced() {
  by_row_.clear();
  has_changed_ = true;
  for (const auto& [name, row] : directory_.table().rows()) {
    read_row(name);
  }
}

void RoutedHosts::on_change(const names::core::Change& change) {
  for (const names::core::AppChange& one : change.apps) {
    if (one.is_gone || one.app) {
      read_row(one.name);
    }
  }
}

void RoutedHosts::read_row(const std::string& name) {
  std::map<std::string, bool> hosts;
  const names::core::Row* row = directory_.table().find(name);
  if (row != nullptr && name.starts_with(routing::route_row_prefix)) {
    for (const routing::HttpRoute& route : routing::routes_in(row->app)) {
      const bool has_root =
          std::ranges::contains(routing::entries_of(route), "/", &routing::Entry::path);
      for (const std::string& host : route.hosts) {
        hosts[host] |= has_root;
      }
    }
  } else if (row != nullptr && !names::core::is_other(name)) {
    for (const names::core::Route& route : names::core::exposure_of(row->app).routes) {
      hosts[route.host] |= route.path == "/";
    }
  }
  has_changed_ = has_changed_ || name == names::core::host_owners_row || by_row_[name] != hosts;
  if (hosts.empty()) {
    by_row_.erase(name);
  } else {
    by_row_[name] = std::move(hosts);
  }
}

bool RoutedHosts::update(View* view) {
  if (!std::exchange(has_changed_, false)) {
    return false;
  }
  const names::core::Row* owners = directory_.table().find(names::core::host_owners_row);
  view->owners =
      owners == nullptr ? names::core::HostOwners() : names::core::owners_of_row(owners->app);
  view->routed.clear();
  view->roots.clear();
  for (const auto& [row, hosts] : by_row_) {
    const std::string app =
        row.substr(names::core::is_other(row) ? routing::route_row_prefix.size() : 0);
    for (const auto& [host, has_root] : hosts) {
      if (names::core::may_serve(view->owners, host, app)) {
        view->routed[host].insert(app);
        if (has_root) {
          view->roots[host].insert(app);
        }
      }
    }
  }
  return true;
}

}  // namespace synod::certificates
