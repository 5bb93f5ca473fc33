// A directory of a file server, as the options of Docker's volume driver `local` name it.
//
// Source  docs.docker.com: "docker volume create"; nfs(5); mount.cifs(8).
// Purity  Functions of their arguments.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "platform/base/result.h"

namespace synod::containerizer {

struct Share {
  std::string type;    // nfs, nfs4 or cifs
  std::string server;  // that is contacted: a name or an address
  std::string prefix;  // of the device, before the path: ":", "nas:" or "//nas"
  std::string path;    // "/export/shop"
  std::vector<std::string> options;
  std::string password_file;  // a file of the task, by its path in the container
  std::string target;
  bool read_only = false;
  bool is_filled = true;  // Docker would copy the image's files into it
  // The directory that it must not leave, whatever links lie on its path; empty: any.
  std::string confined_to;

  // What the limits of a namespace call it, as autofs does: "/net/nas/export/shop".
  std::string host_path() const { return "/net/" + server + (path == "/" ? "" : path); }
};

// Of `type`, `o` and `device`. No error quotes an option's value, which may be a password.
Result<Share> share_from(std::map<std::string, std::string> driver_options);

}  // namespace synod::containerizer
