// Certificates by which apps know each other: masters sign them with an authority that each of them
// makes of the key of secrets.
//
// Source   docs/service-mesh.md; SPIFFE, "X.509-SVID".
#pragma once

#include <functional>
#include <string>

#include "orchestration/master/model/options.h"
#include "platform/access/secrets.h"

namespace synod::cli {

// For master::Options::certify_app. `keys` is asked each time: the file may have changed.
master::Options::CertifyApp certifier(std::function<Result<access::SecretKeys>()> keys);

}  // namespace synod::cli
