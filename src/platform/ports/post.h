// Superseded by Lane::post and submit.h.
#pragma once

#include <functional>
#include <utility>

#include "platform/ports/lane.h"

namespace synod::ports {

inline void post_surely(Lane& /*from*/, Lane& to, std::function<void()> task) {
  to.post(std::move(task));
}

}  // namespace synod::ports
