// The files of a pull, in its directory.
//
//   login/      credentials, closed to others
//   download/   what a registry has sent (download.h); layers/, the blobs that are being resumed
//   layout/     an OCI layout that umoci can read
//   new/        the layers that it has unpacked
//   image/      what stays of the image itself
//
// Threads  The journal Lane's business.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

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

struct Described {
  std::string id;
  std::vector<std::string> layers;  // their names
  std::string architecture;
};

// Writes image/config.json and image/layers, and prepares the layout for unpacking. `digests`: of
// the layers in the registry; the layout has other ones where it compressed them anew.
Result<Described> describe_image(ports::Disk& disk, const std::string& directory,
                                 const std::string& original_config,
                                 std::vector<std::string> digests);

}  // namespace synod::agent
