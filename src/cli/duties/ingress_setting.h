// `synod ingress enable`, `disable` and `status`.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace synod::cli {

// nullopt for other verbs.
std::optional<int> ingress_setting_main(const std::vector<std::string>& arguments);

}  // namespace synod::cli
