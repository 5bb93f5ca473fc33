#include "orchestration/executor/restarter.h"

#include <utility>

#include "platform/base/backoff.h"

namespace synod::executor {

void Restarter::on_exit(const mesos::LocalRestart& policy, Handler handler) {
  constexpr Duration recovered_after = Duration::seconds(60);
  if (lane_.now() - started_at_ >= recovered_after) {
    exits_in_a_row_ = 0;
  }
  not_before_ =
      lane_.now() + grown_timeout(policy.backoff_first, exits_in_a_row_++, policy.backoff_max);
  handler_ = std::move(handler);
  ask();
}

void Restarter::ask() {
  timeout_.reset();
  if (!handler_.ask()) {
    return give_up();
  }
  // The agent may hang, and never answer.
  lane_.after(mesos::master_absent_after + Duration::seconds(3),
              timeout_.wrap([this] { give_up(); }));
}

void Restarter::on_message(std::string_view data) {
  if (data == mesos::master_present) {
    return give_up();
  }
  if (data != mesos::master_absent || !handler_.restart) {
    return;
  }
  if (handler_.kill_leftovers() || lane_.now() < not_before_) {
    return ask();
  }
  timeout_.reset();
  started_at_ = lane_.now();
  ++restarts_;
  std::exchange(handler_, {}).restart();
}

void Restarter::give_up() {
  timeout_.reset();
  if (handler_.report) {
    std::exchange(handler_, {}).report();
  }
}

}  // namespace synod::executor
