// The way back into a cluster whose rights are on, where no token is left: whoever has the
// credentials of the masters' registry may write its records.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

// Opens the rights, to whom `local` says, if anything (cli/client/local_users.h). `zk`: what --zk
// said, if anything; without credentials in it those count that this machine's masters have.
// permission_denied if there are none.
Status open_rights_record(Session& session, const Target& target, const std::string& zk,
                          const std::string& local);

}  // namespace synod::cli
