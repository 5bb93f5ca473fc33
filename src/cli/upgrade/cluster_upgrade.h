// `synod cluster upgrade`.
#pragma once

#include <cstdint>
#include <string>

#include "server/session/session.h"

namespace synod::cli {

struct UpgradeFlags {
  std::string file;        // empty: follow the last upgrade
  std::int64_t batch = 0;  // 0: the master chooses
  bool check = false;
  bool cancel = false;
  bool rollback = false;
  bool canary = false;
  bool detach = false;
  Duration limit;
};

void add_upgrade_flags(Flags& flags, UpgradeFlags* upgrade);

// The exit code; nullopt if `words` begin with another verb, and no flag of this one is given.
std::optional<int> upgrade_cluster(const Flags& parsed, const std::vector<std::string>& words,
                                   const TargetOptions& options, UpgradeFlags flags);

}  // namespace synod::cli
