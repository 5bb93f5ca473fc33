// A coordinator that `synod join` has configured. Its zoo.cfg lists the servers of that time, so on
// an empty disk it could take itself for a new ensemble. Only `synod join --first` allows that.
#pragma once

#include <optional>
#include <string>

#include "server/node/node_file.h"

namespace synod::cli {

// Nothing for any other zoo.cfg.
std::optional<NodePaths> joined_paths(const std::string& zoo_config);

// The file that allows a bootstrap. It lies in the data directory, so that it is lost with the
// data.
std::string bootstrap_marker(const std::string& data_directory);

}  // namespace synod::cli
