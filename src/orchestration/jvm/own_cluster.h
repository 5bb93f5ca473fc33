// The secure cluster that this process belongs to without being told: that of the task in which it
// runs, or of its user's `synod login`.
//
// Source   docs/formats/secrets.md; server/config/context_file.h and server/session/proof.h.
// Threads  Any.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/ports/address.h"
#include "platform/ports/tls.h"

namespace synod::jvm {

// Both functions read their files each time: the agent and `synod login` replace them.
struct OwnCluster {
  ports::Tls tls;
  std::function<std::vector<ports::HostPort>()> masters;
  std::function<std::string()> token;
};

// nullopt unless `named` is leader.master.synod, or a master of the login.
std::optional<OwnCluster> own_cluster(const ports::HostPort& named,
                                      const std::map<std::string, std::string>& environment);

}  // namespace synod::jvm
