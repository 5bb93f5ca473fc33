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
http::Response explain_request(const Registry& registry, const http::Request& request);

// Its parents, and those of its backends that get requests.
std::set<std::string> apps_of(const routing::HttpRoute& route);
// Those that do not exist: {"route", "app"} each.
json::Value missing_apps(const Registry& registry, const access::Pass& pass);

}  // namespace synod::routes
