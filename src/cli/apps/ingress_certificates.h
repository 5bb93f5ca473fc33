// `synod ingress certificates` and `synod ingress retry`.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

int list_ingress_certificates(Session& session, const Target& target, bool as_json);
int retry_certificate_order(Session& session, const Target& target, const std::string& host);

}  // namespace synod::cli
