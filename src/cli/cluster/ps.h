// What `synod ps` shows of an instance.
#pragma once

#include <string>

#include "platform/json/value.h"

namespace synod::cli {

// `instance`: as the scheduler has it; `task`: as the master has it, which hears of an exit first.
std::string phase_of(const json::Value& instance, const json::Value& task);

}  // namespace synod::cli
