// Files of variables: .env, and those that `env_file` and `label_file` name.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "orchestration/compose/interpolate.h"

namespace synod::compose {

// A variable in a value is looked up in `lookup` first, then in the lines above. `name` begins
// error messages. Reading stops once there are more than `most` variables.
Result<Variables> parse_env_file(std::string_view text, const std::string& name,
                                 const Lookup& lookup, Interpolator* interpolator,
                                 std::size_t most = SIZE_MAX);

// `format: raw`: a value is the rest of its line, as it is.
Variables parse_raw_env_file(std::string_view text, const Lookup& lookup,
                             std::size_t most = SIZE_MAX);

}  // namespace synod::compose
