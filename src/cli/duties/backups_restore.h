// The verbs of `synod backups` that read the repository from this machine.
#pragma once

#include <string>
#include <vector>

#include "server/session/session.h"

namespace synod::cli {

struct RestoreChoice {
  TargetOptions target;
  std::string before;  // the beginning of a time in UTC; empty: the newest
  std::string ip;
  std::vector<std::string> apps;  // empty: all
  bool yes = false;
};

// `access`: as for Repository::open.
Status list_backups(Session& session, const json::Value& access, const RestoreChoice& choice);
Status restore_cluster_from(Session& session, const json::Value& access,
                            const RestoreChoice& choice);
// May be repeated: without `yes`, only volumes whose node is gone are restored.
Status restore_volumes_from(Session& session, const json::Value& access,
                            const RestoreChoice& choice);

}  // namespace synod::cli
