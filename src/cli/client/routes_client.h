// HTTPRoutes, which commands name as route:NAMESPACE/NAME, and the issuer:NAME.
#pragma once

#include <string>
#include <vector>

#include "server/session/session.h"

namespace synod::cli {

// No app's name has a colon.
inline bool names_route(const std::string& word) {
  return word.starts_with("route:") || word.starts_with("issuer:");
}
inline bool names_url(const std::string& word) {
  return word.starts_with("http://") || word.starts_with("https://");
}

Result<json::Value> route_definition(Session& session, const Target& target,
                                     const std::string& typed);
// Returns the exit code.
int delete_route(Session& session, const Target& target, const std::string& typed);

Result<json::Value> list_routes(Session& session, const Target& target);
std::string route_table(const json::Value& routes);

struct ExplainedRequest {
  std::string method = "GET";
  std::vector<std::string> headers;
};
// Returns the exit code.
int explain_url(Session& session, const Target& target, const std::string& url,
                const ExplainedRequest& request, bool as_json);

}  // namespace synod::cli
