// How coordinators prove to each other who they are.
#pragma once

#include "platform/ports/tls.h"

namespace synod::coordinator::peer {

struct PeerTls {
  ports::Tls listen = {};  // both: plain TCP if not enabled()
  ports::Tls dial = {};
  bool checks_dialled = true;   // a server's certificate must be for the host that was dialled
  bool checks_diallers = true;  // and that of who dials for the host of a member
};

}  // namespace synod::coordinator::peer
