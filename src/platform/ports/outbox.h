// What one part has to say to another and must not lose to a queue that is full just now: it waits
// here and goes in order.
//
//   outbox_.send(Message{...});
//
// Threads  Confined to the Lane of the sender.
// Memory   What found no room yet; a message is moved all the way, never copied.
#pragma once

#include <deque>
#include <memory>
#include <utility>

#include "platform/ports/lane.h"
#include "platform/ports/scope.h"
#include "platform/ports/sender.h"

namespace synod::ports {

template <typename T>
class Outbox {
 public:
  Outbox(Lane& lane, Sender<T> to) : lane_(lane), to_(std::move(to)) {}

  void send(T message) {
    waiting_.push_back(std::make_shared<T>(std::move(message)));
    if (!retrying_) {
      flush();
    }
  }

 private:
  void flush() {
    retrying_ = false;
    while (!waiting_.empty()) {
      if (!to_.try_send(waiting_.front())) {
        retrying_ = true;
        lane_.after(Duration::millis(1), scope_.wrap([this] { flush(); }));
        return;
      }
      waiting_.pop_front();
    }
  }

  Lane& lane_;
  Sender<T> to_;
  std::deque<std::shared_ptr<T>> waiting_;
  bool retrying_ = false;
  Scope scope_;
};

}  // namespace synod::ports
