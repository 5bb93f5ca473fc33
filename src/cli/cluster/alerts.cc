// `synod alerts`: the webhook that is told of conditions.
#include <fmt/format.h>

#include "cli/cluster/condition_lines.h"
#include "server/calls/rights_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {

int alerts_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  Duration delay = Duration::seconds(30);
  std::vector<std::string> words;
  Flags flags("alerts");
  add_target_flags(flags, &options);
  flags.duration("delay", &delay, "enable: how long a condition must last, or be absent");
  flags.rest("VERB", &words, "");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  const std::string verb = words.empty() ? "status" : words.front();
  const bool enables = verb == "enable";
  if (enables ? words.size() != 2
              : words.size() > 1 || flags.given().contains("delay") ||
                    (verb != "status" && verb != "disable")) {
    return fail("alerts", {ErrorCode::invalid_argument,
                           "expected status, disable, or enable URL [--delay DURATION]"});
  }
  Session session;
  session.display_as(options.output);
  const auto target = find_target(session, options);
  const char* method = enables ? "PUT" : verb == "disable" ? "DELETE" : "GET";
  const json::Value body =
      enables ? json::Value::object({{"url", words.back()}, {"delay_s", delay.seconds()}})
              : json::Value();
  const auto answer =
      target ? ask_rights(session, *target, method, "/synod/v1/alerts", body) : target.error();
  if (!answer) {
    return fail("alerts", answer.error());
  }
  const json::Value& status = *answer;
  if (options.output == "json") {
    stdio::println("{}", json::to_pretty_string(status));
  } else if (status["url"].as_string().empty()) {
    stdio::println(" no webhook is set");
  } else {
    stdio::print(" webhook  {}, after {} s\n{}", status["url"].as_string(),
                 status["delay_s"].as_int(), condition_lines(status["firing"]));
    if (!status["failure"].as_string().empty()) {
      stdio::println(" failing  {}", status["failure"].as_string());
    }
  }
  return exit_success;
}

}  // namespace synod::cli
