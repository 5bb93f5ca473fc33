#include "orchestration/rights/open_requests.h"

#include <algorithm>
#include <utility>

#include "platform/http/exchanges.h"

namespace synod::rights {
namespace {

constexpr Duration check_interval = Duration::seconds(1);

}  // namespace

void OpenRequests::watch(const http::ExchangeRef& exchange, Check check) {
  if (exchange.connection.expired()) {
    return;
  }
  if (entries_.empty()) {
    lane_.after(check_interval, scope_.wrap([this] { check_all(); }));
  }
  entries_.push_back({exchange, std::move(check)});
}

void OpenRequests::replace(const http::ExchangeRef& exchange, Check check) {
  const auto connection = exchange.connection.lock();
  const auto it = std::find_if(entries_.rbegin(), entries_.rend(), [&](const Entry& entry) {
    return entry.exchange.id == exchange.id && entry.exchange.connection.lock() == connection;
  });
  if (it != entries_.rend()) {
    it->check = std::move(check);
  }
}

void OpenRequests::check_all() {
  // A check or a cut may run handlers, which may admit further requests.
  for (Entry& entry : std::exchange(entries_, {})) {
    const auto connection = entry.exchange.connection.lock();
    if (connection == nullptr || !connection->serves(entry.exchange.id)) {
      continue;
    }
    if (entry.failed) {
      lane_.log().info("rights", "closed an open request: {}", *entry.failed);
      connection->cut(entry.exchange.id);
      continue;
    }
    auto failed = entry.check();
    watch(entry.exchange, std::move(entry.check));
    entries_.back().failed = std::move(failed);
  }
}

}  // namespace synod::rights
