// The lines server.N, group.N and weight.N of a zoo.cfg, one by one; for zoo_config.cc.
#pragma once

#include <string>

#include "coordination/coordinator/config/properties.h"
#include "coordination/coordinator/config/zoo_config.h"

namespace synod::coordinator {

// False if the key is none of them. Errors: invalid_argument.
Result<bool> take_server_line(const Property& p, ZooConfig& config);

// ";0.0.0.0:2181;0.0.0.0:2281", or what there is of it.
std::string client_text(const ServerLine& line);

// participant or observer, in any case: true if it observes.
Result<bool> observes(const Property& p, std::string word);

}  // namespace synod::coordinator
