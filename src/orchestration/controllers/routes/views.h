// What the API says about routes. It names no app that the caller may not see.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "orchestration/controllers/routes/registry.h"
#include "platform/access/pass.h"
#include "platform/http/message.h"

namespace synod::routes {

// `coming`: apps that are about to be deployed.
std::vector<std::string> warnings_of(const routing::HttpRoute& route,
                                     const names::core::Table& table, const access::Pass& pass,
                                     const std::set<std::string>& coming = {});

json::Value summary_of(const Record& record, const names::core::Table& table,
                       const access::Pass& pass);

// The rule or label that a request would get. The query has `url`, `method` and any `header`.
http::Response explain_request(const names::core::Table& table, const http::Request& request);

}  // namespace synod::routes
