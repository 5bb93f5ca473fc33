#include "server/node/joined_coordinator.h"

#include <filesystem>

#include "server/config/content.h"
#include "server/config/installed.h"

namespace synod::cli {

std::optional<NodePaths> joined_paths(const std::string& zoo_config) {
  const NodePaths paths(
      zoo_config == joined_zoo_config_path
          ? ""
          : std::filesystem::path(zoo_config).parent_path().parent_path().string());
  const bool is_joined =
      zoo_config == paths.zoo_config &&
      read_content(zoo_config).value_or("").starts_with("# Written by `synod join`");
  return is_joined ? std::optional(paths) : std::nullopt;
}

std::string bootstrap_marker(const std::string& data_directory) {
  return data_directory + "/bootstrap";
}

}  // namespace synod::cli
