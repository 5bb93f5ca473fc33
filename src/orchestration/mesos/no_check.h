// The probe result (probe_labels.h) of a task whose only check is that of an image without a
// HEALTHCHECK. It counts as healthy, but nothing was checked.
#pragma once

namespace synod::mesos {

inline constexpr char no_check_result[] = "synod.no_check";

}  // namespace synod::mesos
