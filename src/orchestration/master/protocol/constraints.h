// Offer constraints of frameworks, as the allocator asks them.
//
// Source  Mesos 1.11: `OfferConstraints` in scheduler.proto; patterns are RE2's there as well.
#pragma once

#include <memory>

#include "orchestration/allocator/places.h"
#include "platform/base/result.h"

namespace mesos::v1::scheduler {
class OfferConstraints;
}

namespace synod::master {

// nullptr if there are none. Error: invalid_argument, for a group of which Mesos can make no sense.
Result<std::shared_ptr<const allocator::Constraints>> constraints_of(
    const ::mesos::v1::scheduler::OfferConstraints& message);

}  // namespace synod::master
