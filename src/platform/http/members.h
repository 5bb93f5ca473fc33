// How servers ask access/ about their callers, and how they listen where these show certificates.
//
// Browsers and mistaken programs are told what is missing, so certificates are looked for behind
// the handshake, and clear text is taken, too.
#pragma once

#include <optional>

#include "platform/access/access.h"
#include "platform/access/seal.h"
#include "platform/http/message.h"
#include "platform/http/router.h"
#include "platform/ports/tls.h"

namespace synod::http {

// How to listen where `Rules::by_certificate` holds. Without files: plain TCP.
ports::Tls tls_for_members(ports::Tls tls);

// What the request shows of who sent it. Valid as long as the request.
access::Caller caller_of(const Request& request);

// What shows that the caller is a user and no machine of the cluster: "certificate CN=ann",
// "Unix user ann". "": it is a machine, or nothing can be told, as of clear text from elsewhere.
std::string user_credential_of(const Request& request);

// 403 and why, if the caller lacks the right.
std::optional<Response> refuse(const access::Rules& rules, const Request& request,
                               access::Right right);
// Who has the right by these rules has it everywhere.
Router::Guard guard_by(access::Rules rules);

// Adds for whom a server asks another one of its cluster, if `vouch` says it.
void sign(Headers* headers, const access::Voucher& vouch, const access::Who& who);

// How the URL of a server begins that listens so: "https://".
const char* scheme_of(const ports::Tls& tls);

}  // namespace synod::http
