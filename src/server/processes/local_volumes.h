// The volumes in an agent's work directory that hold data, whoever made them and whether or not
// anything uses them now.
#pragma once

#include <string>
#include <vector>

namespace synod::cli {

// Their paths, sorted. What cannot be read counts as data.
std::vector<std::string> volumes_with_data(const std::string& work_dir);
// Without replicated ones: only the app scheduler knows whether their other copy is current.
std::vector<std::string> unreplicated_volumes(const std::string& work_dir);

}  // namespace synod::cli
