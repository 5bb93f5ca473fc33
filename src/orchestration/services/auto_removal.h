// Deletes the apps of `synod run -i` that have ended, in case their client has not.
//
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <utility>

#include "orchestration/services/core/core.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services {

class AutoRemoval {
 public:
  using Submit = std::function<void(const core::Event&)>;

  AutoRemoval(ports::Lane& lane, const core::Core& core, Submit submit)
      : lane_(lane), core_(core), submit_(std::move(submit)) {}

  void lead();

 private:
  void remove_ended();

  ports::Lane& lane_;
  const core::Core& core_;
  const Submit submit_;
  ports::Scope scope_;
};

}  // namespace synod::services
