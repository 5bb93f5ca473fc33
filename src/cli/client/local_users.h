// To whom of its machines' users a cluster is open until rights are on: root and who runs it, and
// besides them "owner" (nobody), "everyone", or a Unix group.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

// Opens it to them alone from now on, unless it is so already.
Status open_to(Session& session, const Target& target, const std::string& local);

// Fails if the kernel cannot say whose a connection is: a cluster without TLS then obeys nobody.
Status check_local_users_are_known();

// "open to root and who runs its servers".
std::string open_to_in_words(const std::string& local);

// For `synod status`: a line if every user of the machines may do everything; else empty.
std::string open_line(Session& session, const Target& target);

}  // namespace synod::cli
