// What directories say of their files, for who must not be led out of one by links.
//
// Threads  any.
#pragma once

#include <string>
#include <vector>

#include "platform/ports/host.h"

namespace synod::machine {

// As Host::list_beneath.
Result<std::vector<ports::FileFacts>> list_beneath(const std::string& directory,
                                                   const std::string& relative);

}  // namespace synod::machine
