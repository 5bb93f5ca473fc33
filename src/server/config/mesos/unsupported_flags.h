// Flags of Mesos that decide where tasks run or who may reach them, and that Synod cannot honor. A
// server starts only if they are absent or have Mesos' default.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/config/flags.h"

namespace synod::cli {

enum class MesosServer { master, agent };

void add_unsupported_flags(MesosServer server, Flags& flags);

// A sentence for each that keeps the server from starting. `given` is Flags::given(): values by
// names without dashes.
std::vector<std::string> unsupported_flags_in(MesosServer server,
                                              const std::map<std::string, std::string>& given);

// Prints those sentences. False if there are any.
bool check_unsupported_flags(MesosServer server, const Flags& flags);

}  // namespace synod::cli
