// /synod/v1/quotas: what folders may want, and what is wanted there.
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/api.h"

namespace synod::services {

void Api::quotas(const http::Request& request, http::Responder responder) {
  const auto number = [](std::int64_t milli) { return static_cast<double>(milli) / 1000; };
  json::Value all = json::Value::array();
  for (const auto& [name, folder] : core_.quotas().folders()) {
    if (!request.pass.may(access::Right::see, "/" + name)) {
      continue;
    }
    json::Value limits = json::Value::object();
    for (const auto& [what, limit] : folder.limits) {
      limits.append_member(what, number(limit));
    }
    json::Value wanted = json::Value::object();
    json::Value used = json::Value::object();
    for (std::size_t i = 0; i < core::Quotas::names.size(); ++i) {
      wanted.append_member(core::Quotas::names[i], number(folder.wanted[i]));
      if (folder.of_frameworks[i] != 0) {
        used.append_member(core::Quotas::names[i], number(folder.of_frameworks[i]));
      }
    }
    all.push(json::Value::object(
        {{"folder", "/" + name}, {"limits", limits}, {"wanted", wanted}, {"frameworks", used}}));
  }
  responder.respond(answer(200, json::Value::object({{"quotas", all}})));
}

}  // namespace synod::services
