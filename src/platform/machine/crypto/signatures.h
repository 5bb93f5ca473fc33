// Signatures of tokens, by Debian's cjose. The library is loaded at the first call: few clusters
// let people log in elsewhere.
#pragma once

#include <memory>

#include "platform/base/result.h"
#include "platform/ports/signatures.h"

namespace synod::machine {

// not_found, with the package to install, where the library is missing.
Result<std::unique_ptr<ports::Signatures>> make_signatures();

}  // namespace synod::machine
