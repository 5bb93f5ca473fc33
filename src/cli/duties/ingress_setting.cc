#include "cli/duties/ingress_setting.h"

#include <cstdio>

#include "cli/client/waiting.h"
#include "cli/duties/duty_client.h"
#include "server/calls/rights_client.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

// Two reports of each node: a second holder shows only later than the first.
constexpr Duration ingress_steady_time = Duration::seconds(4);

void print_ingress(const json::Value& setting) {
  const std::string address(setting["address"].as_string());
  stdio::println(" the ingress is {}{}", setting["enabled"].as_bool() ? "enabled" : "not enabled",
                 address.empty() ? "" : (" at " + address).c_str());
  std::vector<std::vector<std::string>> rows = {{"NODE", "HOST", "INGRESS", "HOLDS"}};
  for (const json::Value& node : setting["nodes"].items()) {
    rows.push_back({std::string(node["name"].as_string()), std::string(node["host"].as_string()),
                    std::string(node["state"].as_string()),
                    node["holds_address"].as_bool() ? address : "-"});
  }
  stdio::print("{}", rows.size() == 1 ? "" : table(rows).c_str());
  if (setting["enabled"].as_bool() && setting["keys"].is_string()) {
    stdio::println(
        "{}",
        setting["keys"].as_string() == "chosen"
            ? " only these nodes get the keys of certificates"
            : " any node can fetch the keys of certificates; --keys=chosen limits that to these");
  }
}

Result<json::Value> enable_ingress(Session& session, const Target& target, const json::Value& body,
                                   Duration limit) {
  SYNOD_TRY_ASSIGN(json::Value setting, ask_duty(session, target, "PUT", "ingress", body));
  Waiting waiting(session, limit);
  for (Duration troubled;
       waiting.elapsed() - troubled < ingress_steady_time && waiting.goes_on();) {
    SYNOD_TRY_ASSIGN(setting, ask_duty(session, target, "GET", "ingress"));
    troubled = setting["problem"].as_string().empty() ? troubled : waiting.elapsed();
  }
  return setting;
}

}  // namespace

std::optional<int> ingress_setting_main(const std::vector<std::string>& arguments) {
  const std::string verb = arguments.empty() ? "" : arguments.front();
  if (verb != "enable" && verb != "disable" && verb != "status") {
    return std::nullopt;
  }
  TargetOptions options;
  std::vector<std::string> words;
  std::map<std::string, std::string> fields;
  Duration limit = Duration::seconds(40);
  Flags flags("ingress");
  add_target_flags(flags, &options);
  flags.rest("VERB", &words, "");
  if (verb == "enable") {
    flags.text("address=IP", &fields["address"],
               "enable: an unused IPv4 address that one of the nodes holds at a time, or none");
    flags.text("attribute=NAME:VALUE", &fields["attribute"],
               "enable: use the nodes with this attribute; none: the control plane");
    flags.text("keys=all|chosen", &fields["keys"],
               "enable: which nodes may fetch the keys of certificates");
    add_timeout_flag(flags, &limit);
  }
  if (const auto exit = flags.parse(arguments)) {
    return exit;
  }
  json::Value body = json::Value::object();
  for (const auto& [name, value] : fields) {
    if (!value.empty()) {
      body.set(name, value == "none" ? "" : value);
    }
  }
  Session session;
  session.display_as(options.output);
  const auto target = find_target(session, options);
  const auto setting =
      !target ? target.error()
      : verb == "enable"
          ? enable_ingress(session, *target, body, limit)
          : ask_duty(session, *target, verb == "status" ? "GET" : "DELETE", "ingress");
  if (!setting) {
    return fail("ingress", setting.error());
  }
  options.output == "json" ? print_json(*setting) : print_ingress(*setting);
  std::fflush(stdout);
  const std::string problem((*setting)["problem"].as_string());
  return problem.empty() || verb == "disable" ? exit_success
                                              : fail("ingress", {ErrorCode::io, problem});
}

}  // namespace synod::cli
