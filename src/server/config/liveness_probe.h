// Tells a slow server from a dead one while a request is waiting for its response.
//
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <utility>

#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::cli {

class LivenessProbe {
 public:
  // Calls `probe` after half of `silence_max`, and `on_silence` after the other half.
  LivenessProbe(ports::Lane& lane, Duration silence_max, std::function<void()> probe,
                std::function<void()> on_silence)
      : lane_(lane),
        half_(silence_max / 2),
        probe_(std::move(probe)),
        on_silence_(std::move(on_silence)) {}

  // When the request is sent, and whenever the server has responded to a probe.
  void restart() {
    scope_.reset();
    lane_.after(half_, scope_.wrap([this] {
      // From now, so that a pause of this process does not count against the server.
      lane_.after(half_, scope_.wrap([this] { on_silence_(); }));
      probe_();
    }));
  }

 private:
  ports::Lane& lane_;
  Duration half_;
  std::function<void()> probe_;
  std::function<void()> on_silence_;
  ports::Scope scope_;
};

}  // namespace synod::cli
