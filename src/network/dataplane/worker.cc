#include "network/dataplane/worker.h"

namespace synod::dataplane {
namespace {

constexpr Duration counts_gathered_for = Duration::millis(100);

bool balances_each_request(const names::core::Row* row, std::size_t port) {
  return row != nullptr && port < row->app.ports.size() && routing::carries_http(row->app, port);
}

}  // namespace

Worker::Worker(ports::Lane& lane, ports::Network& network, std::string zone)
    : lane_(lane), network_(network), directory_(lane), balancer_(std::move(zone)) {
  proxy::Options options;
  options.reports = this;
  options.on_outcome = [this](const proxy::Outcome& outcome) { handler_.on_outcome(outcome); };
  http_ = std::make_unique<proxy::Proxy>(cluster(), options);
}

// Connections count themselves as they go.
Worker::~Worker() {
  relays_.clear();
  http_.reset();
}

void Worker::replace(names::core::Table table, const std::string& cluster) {
  std::vector<std::string> changed;
  for (const auto& [app, row] : directory_.table().rows()) {
    if (table.find(app) == nullptr) {
      balancer_.forget(app);
      changed.push_back(app);
    }
  }
  for (const auto& [app, row] : table.rows()) {
    if (const auto* before = directory_.table().find(app);
        before == nullptr || before->app != row.app) {
      changed.push_back(app);
    }
  }
  directory_.replace(std::move(table), cluster);
  for (const std::string& app : changed) {
    http_->refresh(app);
  }
}

void Worker::apply(const names::core::Change& change) {
  directory_.apply(change);
  for (const names::core::AppChange& one : change.apps) {
    if (one.is_gone) {
      balancer_.forget(one.name);
    }
    if (one.is_gone || one.app) {
      http_->refresh(one.name);
    }
  }
}

void Worker::note(const proxy::Outcome& outcome) {
  if (const names::core::Row* row = directory_.table().find(outcome.app)) {
    balancer_.outliers().note_outcome(*row, outcome.instance, outcome.is_bad, lane_.now());
  }
}

void Worker::serve(std::unique_ptr<ports::Stream> caller, const proxy::Destination& to,
                   const std::string& from) {
  if (balances_each_request(directory_.table().find(to.app), to.port)) {
    return http_->serve(std::move(caller), to, std::make_shared<const std::string>(from),
                        handler_.on_closed);
  }
  const std::uint64_t number = ++relays_made_;
  names::calls::Sink& counts = *this;
  relays_[number] = std::make_unique<TcpRelay>(cluster(), losses_, to, std::move(caller), from,
                                               counts, [this, number] {
                                                 lane_.post(scope_.wrap([this, number] {
                                                   relays_.erase(number);
                                                   handler_.on_closed();
                                                 }));
                                               });
}

void Worker::add(const names::calls::Key& key, const names::calls::Numbers& numbers) {
  if (counted_.empty()) {
    lane_.after(counts_gathered_for,
                scope_.wrap([this] { handler_.on_counted(std::exchange(counted_, {})); }));
  }
  counted_[key] += numbers;
}

}  // namespace synod::dataplane
