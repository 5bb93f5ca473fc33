#include "cli/apps/ingress_certificates.h"

#include <fmt/format.h>

#include "cli/apps/change.h"
#include "cli/apps/names.h"
#include "platform/base/text/utc.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/session/cluster_view.h"

namespace synod::cli {

int list_ingress_certificates(Session& session, const Target& target, bool as_json) {
  const auto all = ask_names(session, target, "certificates");
  if (!all) {
    return fail("ingress", all.error());
  }
  if (as_json) {
    print_json(*all);
    return exit_success;
  }
  const auto time_of = [](const json::Value& millis) {
    return millis.is_null() ? "-" : text::utc_seconds({millis.as_int()});
  };
  std::vector<std::vector<std::string>> rows{{"HOST", "SOURCE", "EXPIRES", "STATE"}};
  std::string warnings;
  for (const json::Value& one : (*all)["certificates"].items()) {
    const std::string_view problem = one["problem"].as_string();
    const bool is_named = one["source"].as_string() == "secret" && one["secret"] != json::Value("");
    rows.push_back({std::string(one["host"].as_string()),
                    std::string(one[is_named ? "secret" : "source"].as_string()),
                    time_of(one["expires_at_ms"]),
                    !one["ordering"].as_bool() ? problem.empty() ? "ready" : "expiring"
                    : problem.empty()
                        ? "ordering"
                        : "failed; next attempt " + time_of(one["next_attempt_at_ms"])});
    if (!problem.empty()) {
      warnings += fmt::format(" warning: {}: {}\n", one["host"].as_string(), problem);
    }
  }
  for (const json::Value& one : (*all)["unused"].items()) {
    warnings += fmt::format(" warning: the secret {} is not used: {}\n", one["secret"].as_string(),
                            one["problem"].as_string());
  }
  if (const std::string_view problem = (*all)["problem"].as_string(); !problem.empty()) {
    warnings += fmt::format(" warning: {}\n", problem);
  }
  stdio::print("{}{}", rows.size() == 1 ? " no host has a certificate\n" : table(rows), warnings);
  return exit_success;
}

int retry_certificate_order(Session& session, const Target& target, const std::string& host) {
  http::Request request;
  request.method = "POST";
  request.target = "/synod/v1/certificates/" + http::percent_encode(host) + "/retry";
  const auto response = call_services(session, target, std::move(request));
  if (!response || response->status != 204) {
    return fail(
        "ingress",
        response ? Error{code_of_rejection(*response), message_of(*response)} : response.error(),
        "synod ingress certificates");
  }
  stdio::println(" {} is ordered again; see: synod ingress certificates", host);
  return exit_success;
}

}  // namespace synod::cli
