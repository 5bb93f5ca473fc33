// The real certificates::Tools.
#pragma once

#include <memory>
#include <string>

#include "orchestration/controllers/certificates/tools.h"
#include "platform/machine/machine.h"

namespace synod::cli {

// Orders run on the main Lane, in directories below `work_dir`. Borrows the machine.
std::unique_ptr<certificates::Tools> make_certificate_tools(machine::Machine& machine,
                                                            const std::string& work_dir,
                                                            const std::string& secrets_key);

// PEM as people save it, with the key, its certificate and the chain in any order.
Result<certificates::Tools::Parsed> parse_certificate(const Bytes& saved);

}  // namespace synod::cli
