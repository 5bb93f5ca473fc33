// What a task's messages ask for and nothing on an agent would act on.
//
// Purity  A function of its argument.
#pragma once

#include <optional>
#include <string>

namespace synod::containerizer {

struct Request;

// The first such field, by name.
std::optional<std::string> ignored_field(const Request& request);

}  // namespace synod::containerizer
