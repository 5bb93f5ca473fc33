// Finds the servers that lead, where no cluster.json names them: the master by its election in the
// coordinators, the scheduler of apps by what it told the leading master.
//
// Threads  The main thread only: they block, as all of Session does.
#pragma once

#include <string>
#include <vector>

#include "server/session/session.h"

namespace synod::cli {

// "--master" as people type it: HOST, HOST:PORT, http://HOST:PORT/ -> "HOST:PORT"; 5050 where no
// port is given.
Result<std::string> master_address(const std::string& typed);

// host:port of the leading master, by "zk://host:port,.../mesos"; "/mesos" where there is no path.
// unreachable if no coordinator answers, or none leads within a few seconds.
Result<std::string> leading_master(Session& session, const std::string& zk);

// host:port of the scheduler behind `synod run`, as the leading master knows it.
Result<std::string> leading_services(Session& session, const Target& target);

// Moves `responsive` to the front of the servers; if it is empty, first finds one that answers a
// GET of `path` at once. A request that cannot be repeated must not go to a frozen or lost server.
void put_responsive_first(Session& session, const char* path, std::vector<std::string>& servers,
                          std::string& responsive);

}  // namespace synod::cli
