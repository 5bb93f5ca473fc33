// `synod audit`: who did what at a place, as all servers of the cluster wrote it down.
#include <algorithm>
#include <set>

#include "platform/access/rights.h"
#include "platform/http/message.h"
#include "platform/http/printable.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/session/cluster_view.h"
#include "server/session/locate.h"
#include "server/session/proof.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// Of one server.
Result<std::vector<Json>> lines_of(Session& session, const std::string& server,
                                   const std::string& place) {
  http::Request request;
  request.target = "/synod/v1/audit?place=" + http::percent_encode(place);
  SYNOD_TRY_ASSIGN(const http::Response answer,
                   session.call(server, std::move(request), Duration::seconds(10)));
  if (answer.status != 200) {
    return Error{ErrorCode::internal, sentence_of(answer)};
  }
  SYNOD_TRY_ASSIGN(const Json json, json::parse(answer.body));
  return json["lines"].items();
}

// What was asked of agents themselves; who may not read that hears nothing of it.
std::vector<Json> lines_of_agents(Session& session, const Target& target,
                                  const std::string& place) {
  std::vector<Json> lines;
  const auto view = ask_master(session, target, "/synod/v1/cluster");
  for (const Json& agent : view ? (*view)["agents"].items() : Json::Array()) {
    const auto answer = ask_master(session, target,
                                   "/synod/v1/agents/" + std::string(agent["id"].as_string()) +
                                       "/synod/v1/audit?place=" + http::percent_encode(place));
    for (const Json& line : answer ? (*answer)["lines"].items() : Json::Array()) {
      lines.push_back(line);
    }
  }
  return lines;
}

std::vector<std::string> servers_of(Session& session, const Target& target) {
  std::set<std::string> all(target.masters.begin(), target.masters.end());
  all.insert(target.services.begin(), target.services.end());
  if (const auto view = ask_master(session, target, "/synod/v1/cluster"); view) {
    for (const char* role : {"masters", "schedulers"}) {
      for (const Json& server : (*view)[role].items()) {
        all.emplace(server["address"].as_string());
      }
    }
  }
  // The master may not list the leader yet.
  if (const auto leader = leading_services(session, target); leader) {
    all.insert(*leader);
  }
  all.erase("");
  return {all.begin(), all.end()};
}

std::vector<std::string> row_of(const Json& line) {
  // Servers of earlier releases kept what callers sent as it was.
  const auto text = [&line](const char* name) { return http::printable(line[name].as_string()); };
  const std::int64_t times = line["times"].as_int(1);
  const std::string why = text("why");
  return {text("time"),
          text("who").empty() ? "?" : text("who"),
          text("did") + (text("subject").empty() ? "" : " " + text("subject")),
          text("at"),
          text("result") + (times > 1 ? " " + std::to_string(times) + " times" : "") +
              (why.empty() ? "" : ": " + why),
          text("from"),
          text("server")};
}

}  // namespace

int audit_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::vector<std::string> words;
  Flags flags("audit");
  add_target_flags(flags, &options);
  flags.rest("PATH", &words, "such as /shop (default: all paths)");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (words.size() > 1) {
    return fail("audit", Error{ErrorCode::invalid_argument, "give one path at a time"},
                "synod audit /shop");
  }
  const std::string place = access::place_of_app(words.empty() ? "/" : words.front());
  Session session;
  session.display_as(options.output);
  const auto target = find_target(session, options);
  if (!target) {
    return fail("audit", target.error());
  }
  std::vector<Json> lines = lines_of_agents(session, *target, place);
  int code = exit_success;
  for (const std::string& server : servers_of(session, *target)) {
    auto of_one = lines_of(session, server, place);
    if (!of_one) {
      code = fail("audit", with_context(server, of_one.error()));
      continue;
    }
    lines.append_range(*of_one);
  }
  std::stable_sort(lines.begin(), lines.end(), [](const Json& a, const Json& b) {
    return a["time"].as_string() < b["time"].as_string();
  });
  if (options.output == "json") {
    for (const Json& line : lines) {
      print_json(line);
    }
    return code;
  }
  std::vector<std::vector<std::string>> rows = {
      {"time", "who", "did", "at", "result", "from", "server"}};
  for (const Json& line : lines) {
    rows.push_back(row_of(line));
  }
  stdio::print("{}", table(rows));
  return code;
}

}  // namespace synod::cli
