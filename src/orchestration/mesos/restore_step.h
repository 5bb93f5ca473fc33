// How the executor recognizes the init step of `backup.restore-command`.
//
// Source  docs/formats/backup-repository.md.
#pragma once

#include <string_view>

namespace synod::mesos {

// The step is: /bin/sh -c SCRIPT synod-restore MARKER COMMAND HAS_IMAGE VOLUME...
inline constexpr char restore_script_name[] = "synod-restore";
inline constexpr int restore_name_index = 3;
inline constexpr int restore_marker_index = 4;
inline constexpr int restore_volumes_index = 7;

inline constexpr std::string_view restore_marker_prefix = ".synod-restore-";

}  // namespace synod::mesos
