#include "server/calls/services_client.h"

#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "orchestration/services/marathon/author.h"
#include "platform/base/text/strings.h"
#include "server/calls/refusal.h"
#include "server/calls/repetition.h"
#include "server/config/escaped_output.h"
#include "server/session/locate.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// "ann@desk": what versions of an app say of who made them.
std::string author(Session& session) {
  const char* before_sudo = std::getenv("SUDO_USER");
  const passwd* entry = before_sudo == nullptr ? ::getpwuid(::getuid()) : nullptr;
  const std::string user = before_sudo != nullptr ? before_sudo
                           : entry != nullptr     ? entry->pw_name
                                                  : std::to_string(::getuid());
  return user + "@" + session.machine().host().name();
}

Result<http::Response> accepted(Session& session, Result<http::Response> response) {
  if (!response) {
    return response;
  }
  for (const auto& [name, value] : response->headers) {
    if (text::equals_ignoring_case(name, "Warning")) {
      print_warning_field(value);
    }
  }
  auto denial = denial_of(*response, session.proof());
  return denial ? Result<http::Response>(std::move(*denial)) : response;
}

}  // namespace

void print_warning_field(std::string_view value) {
  if (const std::size_t first = value.find('"') + 1; first != 0 && first < value.size()) {
    stdio::println(stderr, " warning: {}", value.substr(first, value.size() - 1 - first));
  }
}

Result<http::Response> call_services(Session& session, const Target& target, http::Request request,
                                     Duration timeout) {
  request.headers.set(services::author_header, author(session));
  allow_repetition(session, &request);
  Repetition repetition(request);
  // A change of leader answers nothing, or 503, for a moment: worth a little patience.
  constexpr Duration patience = Duration::seconds(5);
  constexpr Duration pause = Duration::millis(50);
  std::optional<Deadline> deadline = session.deadline(patience);
  Error last{ErrorCode::unreachable, "no app scheduler is running in this cluster"};
  const bool known = !target.services.empty() || (target.file.has_value() && !target.joined);
  do {
    std::vector<std::string> services = target.services;
    if (!known) {
      if (target.found->services.empty()) {
        SYNOD_TRY_ASSIGN(target.found->services, leading_services(session, target));
      }
      services = {target.found->services};
    }
    put_responsive_first(session, "/ping", services, target.found->services);
    for (const std::string& address : services) {
      auto response = session.call(address, request, timeout);
      if (response && response->status == 307) {
        const auto url = http::parse_url(std::string(response->headers.get("location")));
        if (url) {
          response = session.call(ports::to_string(url->endpoint), request, timeout);
        }
      }
      if (!response && session.interrupted()) {
        return response;
      }
      const bool had_timed_out = repetition.timeout().has_value();
      if (auto outcome = repetition.judge(response)) {
        return accepted(session, *std::move(outcome));
      }
      if (!had_timed_out && repetition.timeout()) {
        deadline.emplace(session.deadline(patience));
      }
      last = response ? Error{ErrorCode::unreachable,
                              "scheduler " + address + ": " + sentence_of(*response)}
                      : Error{ErrorCode::unreachable,
                              "scheduler " + address + ": " + response.error().message};
    }
    target.found->services.clear();  // another one may lead now
  } while ((!known || !target.services.empty()) && !deadline->has_passed() &&
           (!target.file || may_recover(session, target)) && session.wait(pause));
  if (target.file && !may_recover(session, target)) {
    last.message = not_running(target, last.message).message;
  }
  return repetition.timeout().value_or(last);
}

static Result<Json> get_services(Session& session, const Target& target, const std::string& query) {
  http::Request request;
  request.target = "/synod/v1/services" + query;
  SYNOD_TRY_ASSIGN(const http::Response response,
                   call_services(session, target, std::move(request)));
  if (response.status != 200) {
    return Error{ErrorCode::unreachable, "the scheduler returned " +
                                             std::to_string(response.status) + ": " +
                                             response.body.substr(0, 200)};
  }
  return json::parse(response.body, {.size_bytes_max = 64 << 20, .values_max = SIZE_MAX});
}

Result<Json> ask_services(Session& session, const Target& target, const std::string& app) {
  return get_services(session, target, app.empty() ? "" : "?app=" + http::percent_encode(app));
}

Result<Json> ask_app_summaries(Session& session, const Target& target) {
  return get_services(session, target, "?instances=false");
}

Result<Json> find_app(Session& session, const Target& target, const std::string& name) {
  SYNOD_TRY_ASSIGN(const Json all, ask_services(session, target, name));
  for (const Json& app : all["apps"].items()) {
    if (app["name"].as_string() == name) {
      Json found = app;
      found.set("now_at_ms", session.lane().wall().millis);
      return found;
    }
  }
  return Error{ErrorCode::not_found, "there is no app \"" + name + "\""};
}

Result<Json> read_app_version(Session& session, const Target& target, const std::string& name,
                              std::string_view version) {
  http::Request request;
  request.method = "GET";
  request.target =
      "/v2/apps/" + http::percent_encode(name) + "/versions/" + http::percent_encode(version);
  SYNOD_TRY_ASSIGN(const http::Response response,
                   call_services(session, target, std::move(request)));
  if (response.status != 200) {
    return Error{response.status == 404 ? ErrorCode::not_found : ErrorCode::internal,
                 message_of(response)};
  }
  return json::parse(response.body);
}

std::int64_t count_of_tasks(const Json& app) {
  const auto& tasks = app["tasks"].items();
  return std::count_if(tasks.begin(), tasks.end(),
                       [](const Json& task) { return task["phase"].as_string() != "resting"; });
}

std::string message_of(const http::Response& response, const Json& sent) {
  const auto answer = json::parse(response.body);
  const std::string text = answer ? refusal_in_words(*answer, sent) : "";
  return text.empty() ? sentence_of(response) : text;
}

namespace {

Result<Json> ask_scheduler_route(Session& session, const Target& target, const char* method,
                                 const std::string& path, const Json& body) {
  http::Request request;
  request.method = method;
  request.target = path;
  if (!body.is_null()) {
    request.headers.set("content-type", "application/json");
    request.body = json::to_string(body);
  }
  SYNOD_TRY_ASSIGN(const http::Response answer, call_services(session, target, std::move(request)));
  if (answer.status != 200) {
    return Error{ErrorCode::io, message_of(answer)};
  }
  return json::parse(answer.body, {.size_bytes_max = answer.body.size(), .values_max = SIZE_MAX});
}

}  // namespace

Result<Json> ask_about_loss(Session& session, const Target& target, const std::string& lost) {
  const std::string query = lost.empty() ? "" : "?of=" + http::percent_encode(lost);
  return ask_scheduler_route(session, target, "GET", "/synod/v1/plan/loss" + query, {});
}

Result<Json> ask_rebalancer(Session& session, const Target& target, const char* method,
                            const std::string& query, const Json& body) {
  return ask_scheduler_route(session, target, method, "/synod/v1/rebalance" + query, body);
}

std::string why_waiting(Session& session, const Target& target, const Json& app) {
  const auto& tasks = app["tasks"].items();
  const bool waits = std::any_of(tasks.begin(), tasks.end(), [](const Json& task) {
    return task["phase"].as_string() == "waiting";
  });
  if (!waits) {
    return "";
  }
  if (const Json* why = app.find("why"); why != nullptr) {
    return std::string((*why)["text"].as_string());
  }
  const std::string misfits(app["misfits"].as_string());
  if (!misfits.empty()) {
    return misfits;
  }
  const auto answer = ask_master(
      session, target,
      fmt::format("/synod/v1/explain?cpus={}&mem={}&disk={}&ports={}", app["cpus"].as_double(),
                  app["mem"].as_double(), app["disk"].as_double(), app["ports"].as_int()));
  return answer ? std::string((*answer)["text"].as_string()) : answer.error().message;
}

}  // namespace synod::cli
