// The quotas of roles, as the masters' registry holds them: they count for folders of the same
// name. The registry is read, and not a master asked, so that they count while none leads.
//
// Threads  Confined to its Lane.
// Memory   Borrows the client.
#pragma once

#include <functional>
#include <string>

#include "coordination/zkclient/client.h"
#include "orchestration/services/core/core.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services {

class QuotaKeeper {
 public:
  using Told = std::function<void(core::SetQuotas)>;  // its limits and guarantees

  // `registry`: the path of the masters' records. `told` comes whenever they have changed.
  QuotaKeeper(ports::Lane& lane, zkclient::Client& client, const std::string& registry, Told told);

  void start() { look(); }

 private:
  void look();
  void read();
  void look_later();

  ports::Lane& lane_;
  zkclient::Client& client_;
  const std::string path_;
  Told told_;
  ports::Scope scope_;
};

}  // namespace synod::services
