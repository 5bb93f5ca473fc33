#include "cli/apps/calls.h"

#include <fmt/format.h>

#include <set>

#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

std::string call_time_text(const json::Value& ms) {
  return ms.is_null() ? "-" : fmt::format("{} ms", ms.as_double());
}

std::vector<std::string> call_row(const json::Value& pair) {
  const std::string_view from = pair["from"].as_string();
  return {std::string(from.empty() ? "others" : from),
          std::string(pair["to"].as_string()),
          std::string(pair["kind"].as_string()),
          std::to_string(pair["count"].as_int()),
          std::to_string(pair["failed"].as_int()),
          fmt::format("{}", pair["per_second"].as_double()),
          call_time_text(pair["mean_ms"]),
          call_time_text(pair["p99_ms"])};
}

}  // namespace

int list_calls(Session& session, const Target& target, const json::Value& names,
               const std::vector<std::string>& wanted, bool as_json) {
  std::set<std::string, std::less<>> apps;
  for (const std::string& name : wanted) {
    if (apps.insert(app_of_name(names, name)).first->empty()) {
      return fail("names", Error{ErrorCode::not_found, "no app has the name " + name},
                  "synod names");
    }
  }
  auto told = ask_names(session, target, apps.size() == 1 ? "calls?app=" + *apps.begin() : "calls");
  if (!told) {
    return fail("names", told.error());
  }
  json::Value pairs = json::Value::array();
  std::vector<std::vector<std::string>> rows{
      {"FROM", "TO", "KIND", "COUNT", "FAILED", "PER SECOND", "MEAN", "P99"}};
  for (const json::Value& pair : (*told)["calls"].items()) {
    if (apps.empty() || apps.contains(pair["from"].as_string()) ||
        apps.contains(pair["to"].as_string())) {
      pairs.push(pair);
      rows.push_back(call_row(pair));
    }
  }
  const auto seconds = static_cast<long long>((*told)["seconds"].as_int());
  if (as_json) {
    stdio::println("{}", json::to_pretty_string(told->set("calls", pairs)));
  } else if (rows.size() == 1) {
    stdio::println(
        " No requests were counted in the last {} seconds. Counted are those to an app's virtual "
        "IP,\n through `synod ingress`, or by gRPC or Envoy.",
        seconds);
  } else {
    stdio::println("{} in the last {} seconds", table(rows), seconds);
  }
  return exit_success;
}

}  // namespace synod::cli
