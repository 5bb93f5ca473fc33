// Restored data for a persistent volume that does not exist yet.
//
// The app scheduler names a volume INSTANCE.LAUNCH.PATH ("shop_db.1.5f3a-7.data") when it first
// launches the instance. A seed lies in the same directory, with "@seed" for LAUNCH, and the agent
// renames it instead of making that volume empty.
//
// Purity  Functions of their arguments.
#pragma once

#include <string>
#include <string_view>

namespace synod::containerizer {

// Below an agent's work directory.
inline constexpr std::string_view app_volumes_directory = "persistent/synod/";
inline constexpr std::string_view seed_mark = ".@seed.";
// Appended to a volume that another one has displaced. No task can mount such a named volume.
inline constexpr std::string_view set_aside_mark = "@set-aside-";

inline std::string seed_path(const std::string& instance, const std::string& path) {
  return std::string(app_volumes_directory) + instance + std::string(seed_mark) + path;
}

inline bool is_seed(std::string_view volume) {
  return volume.starts_with(app_volumes_directory) && volume.contains(seed_mark);
}

// Whether `volume` is the one that `seed` is meant for, or that seed itself. Both are names, or
// both are paths.
inline bool matches_seed(std::string_view volume, std::string_view seed) {
  const std::size_t mark = seed.find(seed_mark);
  if (mark == std::string_view::npos) {
    return false;
  }
  const std::string_view before = seed.substr(0, mark + 1);
  const std::string_view after = seed.substr(mark + seed_mark.size() - 1);
  return volume.size() > before.size() + after.size() && volume.starts_with(before) &&
         volume.find('.', before.size()) == volume.size() - after.size() && volume.ends_with(after);
}

}  // namespace synod::containerizer
