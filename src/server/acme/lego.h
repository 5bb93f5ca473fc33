// One ACME order, by the program lego. Ingresses answer the challenge by themselves, so nobody
// serves the file that lego writes for it.
//
// Threads  Confined to the machine's main Lane.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "orchestration/controllers/certificates/tools.h"
#include "platform/machine/machine.h"

namespace synod::cli {

struct LegoOrder {
  routing::Issuer issuer;
  std::string account_key;
  std::string host;
  std::string directory;  // in a private one; it is made, and removed at the end
};

Result<std::unique_ptr<certificates::Tools::Running>> start_lego(
    machine::Machine& machine, LegoOrder order, std::function<void(Result<Bytes>)> done);

}  // namespace synod::cli
