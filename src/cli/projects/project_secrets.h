// The secrets of a project, as the cluster has them. Values are compared by the master.
#pragma once

#include <string>

#include "cli/projects/survey.h"
#include "server/session/session.h"

namespace synod::cli {

struct StoredSecret {
  bool exists = false;
  std::string revision = {};  // "": it has another value, or none
};

Result<StoredSecret> compare_secret(Session& session, const Target& target, const std::string& path,
                                    const std::string& value);
// Returns its revision.
Result<std::string> store_secret(Session& session, const Target& target, const std::string& path,
                                 const std::string& value);

// The secret at `path`, or else one of that name in the nearest group above; `path` if none is
// found.
std::string nearest_secret(Session& session, const Target& target, const std::string& path);

}  // namespace synod::cli
