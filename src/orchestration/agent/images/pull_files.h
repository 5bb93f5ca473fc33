// The files of a pull, in its directory.
//
//   login/      credentials, closed to others
//   layout/     an OCI layout; layers/, what mending has brought of its layers so far
//   rootfs, config.json   what stays
//
// Threads  The journal Lane's business.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "platform/base/result.h"
#include "platform/ports/disk.h"

namespace synod::agent {

inline constexpr char credentials_file[] = "login/auth.json";

// The first of the files where docker and skopeo keep them that has any for the registry; empty:
// none has.
std::string usual_credentials(ports::Disk& disk,
                              const std::map<std::string, std::string>& environment,
                              const std::string& registry);

Status write_credentials(ports::Disk& disk, const std::string& directory, const std::string& file,
                         const std::string& registry);

// Of its layers, unfinished ones too.
std::uint64_t arrived_bytes(ports::Disk& disk, const std::string& directory);

// Leaves rootfs and config.json, and nothing else; gives the image's id.
Result<std::string> settle_files(ports::Disk& disk, const std::string& directory,
                                 const std::string& original_config);

}  // namespace synod::agent
