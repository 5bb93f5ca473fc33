// `synod ingress enable --keys=chosen`: only the nodes of that setting get private keys.
//
// Source  docs/formats/operations.md, the record of the duty `ingress`.
#pragma once

#include "orchestration/rights/secrets.h"
#include "platform/http/router.h"

namespace synod::certificates {

// Reads the setting for each request; these are rare. `read` gives not_found if there is none.
http::Handler for_key_holders(rights::Secrets::Read read, http::Handler handler);

}  // namespace synod::certificates
