// An image's HEALTHCHECK as a health check of Mesos.
//
// Source  The Dockerfile reference, "HEALTHCHECK": forms and defaults.
// Purity  A function of its arguments.
#pragma once

#include "orchestration/mesos/task_setup.h"
#include "platform/json/value.h"

namespace mesos::v1 {
class HealthCheck;
}

namespace synod::containerizer {

// `config`: the member "config" of the image's configuration. For an image without a check the
// result has no type, and passes after its delay.
Result<::mesos::v1::HealthCheck> image_health_check(const json::Value& config,
                                                    const mesos::ImageCheck& overrides);

}  // namespace synod::containerizer
