#include "network/dataplane/worker_pool.h"

#include <algorithm>
#include <numeric>

namespace synod::dataplane {

WorkerPool::WorkerPool(ports::Lane& lane, names::Directory& directory, std::vector<Worker*> workers,
                       names::calls::Sink& counts)
    : directory_(directory), workers_(std::move(workers)), connections_(workers_.size()) {
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    Worker::Handler handler;
    handler.on_closed = [&lane, closed = scope_.wrap([this, i] { --connections_[i]; })] {
      lane.post(closed);
    };
    auto count = scope_.wrap([&counts](const names::calls::Tally& tally) {
      for (const auto& [key, numbers] : tally) {
        counts.add(key, numbers);
      }
    });
    handler.on_counted = [&lane, count](names::calls::Tally tally) {
      lane.post([count = count, tally = std::move(tally)]() mutable { count(tally); });
    };
    auto share = scope_.wrap([this, i](const proxy::Outcome& outcome) {
      for (Worker* other : workers_) {
        if (other != workers_[i]) {
          other->lane().post([other, outcome] { other->note(outcome); });
        }
      }
    });
    handler.on_outcome = [&lane, share](const proxy::Outcome& outcome) {
      lane.post([share = share, outcome]() mutable { share(outcome); });
    };
    workers_[i]->lane().post([worker = workers_[i], handler] { worker->start(handler); });
  }
  directory_.add(*this);
  if (directory_.is_known()) {
    on_replaced();
  }
}

void WorkerPool::serve(std::unique_ptr<ports::Stream> caller, proxy::Destination to,
                       std::string from) {
  const auto least = std::ranges::min_element(connections_);
  ++*least;
  Worker* const worker = workers_[static_cast<std::size_t>(least - connections_.begin())];
  worker->lane().post(
      [worker, caller = std::move(caller), to = std::move(to), from = std::move(from)]() mutable {
        worker->serve(std::move(caller), to, from);
      });
}

std::size_t WorkerPool::connections() const {
  return std::accumulate(connections_.begin(), connections_.end(), std::size_t{0});
}

void WorkerPool::drain() {
  for (Worker* worker : workers_) {
    worker->lane().post([worker] { worker->drain(); });
  }
}

void WorkerPool::on_change(const names::core::Change& change) {
  const auto shared = std::make_shared<const names::core::Change>(change);
  for (Worker* worker : workers_) {
    worker->lane().post([worker, shared] { worker->apply(*shared); });
  }
}

void WorkerPool::on_replaced() {
  const auto table = std::make_shared<const names::core::Table>(directory_.table());
  for (Worker* worker : workers_) {
    worker->lane().post(
        [worker, table, cluster = directory_.cluster()] { worker->replace(*table, cluster); });
  }
}

}  // namespace synod::dataplane
