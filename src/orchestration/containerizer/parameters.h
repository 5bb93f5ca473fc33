// Docker's own options, as frameworks pass them in DockerInfo.parameters ("key", "value").
//
// Source  docs.docker.com: docker run. Which of them frameworks use: the packages of DC/OS.
#pragma once

#include <string>

#include "platform/base/result.h"

namespace synod::containerizer {

struct Container;

// unsupported names the option; invalid_argument its value.
Status apply_parameter(const std::string& key, const std::string& value, Container& container);

// invalid_argument, with what the value should have been.
Error wrong_parameter(const std::string& key, const std::string& value, const std::string& wanted);

}  // namespace synod::containerizer
