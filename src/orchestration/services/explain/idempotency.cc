#include "orchestration/services/explain/idempotency.h"

#include <fmt/format.h>

#include "platform/access/digest.h"

namespace synod::services {

std::string id_of_request(const http::Request& request) {
  const std::string_view key = request.headers.get(idempotency_header);
  if (key.empty() || request.method == "GET") {
    return "";
  }
  const access::Who& who = request.pass.who();
  std::string id = access::to_hex(access::sha256(
      fmt::format("{}\n{}\n{}\n{}\n{}", who.name, who.task_of, request.method, key, request.path)));
  id.resize(36);
  id[8] = id[13] = id[18] = id[23] = '-';
  return id;
}

Repeated find_repeated(const core::Core& core, const http::Request& request) {
  const std::string id = id_of_request(request);
  if (id.empty()) {
    return {};
  }
  for (const auto& [name, entry] : core.apps()) {
    for (const core::AppDeployment& deployment : entry.status.deployments) {
      if (deployment.id == id) {
        return {name, &deployment};
      }
    }
  }
  for (const auto& [name, deployment] : core.deleted_deployments()) {
    if (deployment.id == id) {
      return {name, &deployment};
    }
  }
  return {};
}

}  // namespace synod::services
