// `synod names`: by which names apps are called, and who answers there.
#include "cli/apps/names.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <memory>
#include <optional>

#include "cli/apps/calls.h"
#include "cli/client/named.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr std::string_view zone = ".synod";

struct Tally {
  int serving = 0;
  int starting = 0;
  int unhealthy = 0;
  int draining = 0;
  int replicas = 0;
  int without_address = 0;
};

Tally tally_of(const Json& app) {
  Tally tally;
  for (const Json& instance : app["instances"].items()) {
    const std::string_view state = instance["state"].as_string();
    const bool is_reached = !instance["address"].as_string().empty();
    tally.serving += state == "healthy" && is_reached ? 1 : 0;
    tally.without_address += state == "healthy" && !is_reached ? 1 : 0;
    tally.starting += state == "starting" ? 1 : 0;
    tally.unhealthy += state == "unhealthy" ? 1 : 0;
    tally.replicas += state == "replica" ? 1 : 0;
    tally.draining += state == "draining" ? 1 : 0;
  }
  return tally;
}

std::string whole_name(const Json& app) {
  return std::string(app["name"].as_string()) + std::string(zone);
}

// "5432, 8080"; "-" without any.
std::string ports_called(const Json& app) {
  std::string text;
  for (const Json& port : app["ports"].items()) {
    text += (text.empty() ? "" : ", ") + std::to_string(port["number"].as_int());
  }
  return text.empty() ? "-" : text;
}

// "10.0.0.1:31005, 10.0.0.2:31007, and 3 more"
std::string answered_by(const Json& app) {
  constexpr int most = 3;
  std::string text;
  int told = 0;
  for (const Json& instance : app["instances"].items()) {
    if (instance["state"].as_string() != "healthy") {
      continue;
    }
    if (++told > most) {
      continue;
    }
    const auto& ports = instance["ports"].items();
    text += (text.empty() ? "" : ", ") + std::string(instance["address"].as_string()) +
            (ports.empty() ? "" : ":" + std::to_string(ports.front().as_int()));
  }
  return text.empty() ? "none"
                      : text + (told <= most ? "" : fmt::format(" and {} more", told - most));
}

int list_names(const Json& names, const std::vector<std::string>& wanted) {
  std::vector<std::vector<std::string>> rows{{"NAME", "PORT", "APP", "ENDPOINTS"}};
  for (const std::string& name : wanted) {
    if (app_of_name(names, name).empty()) {
      return fail("names", Error{ErrorCode::not_found, "no app has the name " + name},
                  "synod names");
    }
  }
  for (const Json& app : names["apps"].items()) {
    const bool is_wanted =
        wanted.empty() || std::any_of(wanted.begin(), wanted.end(), [&](const std::string& name) {
          return app_of_name(names, name) == app["app"].as_string();
        });
    if (is_wanted) {
      rows.push_back({whole_name(app), ports_called(app), std::string(app["app"].as_string()),
                      answered_by(app)});
    }
  }
  if (rows.size() == 1) {
    stdio::println(" no apps yet: {}", as_typed("synod run --name web --port 8080 -- COMMAND"));
    return exit_success;
  }
  stdio::print("{}", table(rows));
  return exit_success;
}

// nullopt: somebody listens there.
std::optional<ErrorCode> why_not_reached(Session& session, const ports::Address& at) {
  constexpr Duration patience = Duration::millis(500);
  constexpr Duration pause = Duration::millis(5);
  bool is_over = false;
  std::optional<ErrorCode> why;
  const auto dial = session.machine().network().dial(
      session.lane(), at, {.timeout = patience},
      [&](const Result<std::unique_ptr<ports::Stream>>& made) {
        is_over = true;
        why = made ? std::nullopt : std::optional(made.error().code);
      });
  while (!is_over && session.wait(pause)) {
  }
  return is_over ? why : ErrorCode::timed_out;
}

// "127.98.3.4:5432", which leads to the app on this machine whatever moves; "" if nobody listens.
std::string fixed_address(Session& session, const Target& target, const std::string& name) {
  const auto names = ask_names(session, target);
  const std::string wanted = names ? app_of_name(*names, name) : "";
  for (const Json& app : wanted.empty() ? Json::Array() : (*names)["apps"].items()) {
    const auto place = static_cast<std::uint32_t>(app["place"].as_unsigned());
    if (app["app"].as_string() != wanted || place == 0 || app["ports"].items().empty()) {
      continue;
    }
    const auto port = static_cast<std::uint16_t>(app["ports"].items().front()["number"].as_int());
    const ports::Address at{
        fmt::format("127.{}.{}.{}", 96 + (place >> 16), place >> 8 & 255, place & 255), port};
    return why_not_reached(session, at) ? "" : ports::to_string(at);
  }
  return "";
}

}  // namespace

Result<Json> ask_names(Session& session, const Target& target, const std::string& list) {
  http::Request request;
  request.method = "GET";
  request.target = "/synod/v1/" + list;
  SYNOD_TRY_ASSIGN(const http::Response response,
                   call_services(session, target, std::move(request)));
  if (response.status != 200) {
    return Error{response.status == 503 ? ErrorCode::unreachable : ErrorCode::internal,
                 message_of(response)};
  }
  return json::parse(response.body);
}

std::string app_of_name(const Json& names, const std::string& name) {
  for (const Json& app : names["apps"].items()) {
    if (name == whole_name(app) || name == app["name"].as_string() ||
        name == app["app"].as_string() || "/" + name == app["app"].as_string()) {
      return std::string(app["app"].as_string());
    }
  }
  return "";
}

std::string name_in_words(const Json& app) {
  const Tally tally = tally_of(app);
  if (tally.serving > 0) {
    return app["ports"].items().empty()
               ? fmt::format(
                     "{} resolves to {} of its machines; it has no service port: add one with "
                     "--port",
                     whole_name(app), tally.serving)
               : fmt::format("{} is served by {}, port {}", whole_name(app), answered_by(app),
                             ports_called(app));
  }
  std::string why = tally.replicas > 0    ? "no instance passes its primary check"
                    : tally.starting > 0  ? "its instances are starting"
                    : tally.unhealthy > 0 ? "the health checks of all its instances fail"
                    : tally.draining > 0  ? "its instances are stopping"
                    : tally.without_address > 0
                        ? "no master has reported the addresses of its machines"
                        : "no instance is running";
  return fmt::format("{} has no address: {}", whole_name(app), why);
}

std::string who_does_not_listen(Session& session, const Json& app) {
  int left = 3;  // one program is like the others
  for (const Json& instance : app["instances"].items()) {
    const auto& ports = instance["ports"].items();
    if (instance["state"].as_string() != "healthy" || ports.empty() || left-- <= 0) {
      continue;
    }
    const ports::Address at{std::string(instance["address"].as_string()),
                            static_cast<std::uint16_t>(ports.front().as_int())};
    // A secure cluster's network policy would refuse this machine, unless it is a node.
    const bool is_admitted = !session.tls().enabled() ||
                             std::ranges::contains(session.machine().network().local_addresses(),
                                                   at.host, &ports::Address::host);
    if (is_admitted && why_not_reached(session, at) == ErrorCode::refused) {
      return fmt::format(
          "nothing is listening on {}: the process must listen on the port in $PORT0",
          ports::to_string(at));
    }
  }
  return "";
}

std::string why_not_found_here(Session& session, const Target& target, const std::string& name) {
  constexpr int tries = 40;
  constexpr Duration pause = Duration::millis(50);
  const auto found = std::make_shared<std::optional<bool>>();  // the answer may come too late
  session.machine().network().resolve(
      session.lane(), {name, 0}, [found](const Result<std::vector<ports::Address>>& addresses) {
        *found = addresses.has_value();
      });
  for (int i = 0; i < tries && !*found; ++i) {
    session.wait(pause);
  }
  if (found->value_or(false)) {
    return "";
  }
  const std::string flag = "--dns_port=";
  std::string port = "8600";
  const ClusterProcess* agent = target.file ? target.file->find("a1") : nullptr;
  for (const std::string& word : agent == nullptr ? std::vector<std::string>() : agent->command) {
    port = word.starts_with(flag) ? word.substr(flag.size()) : port;
  }
  struct stat process = {};
  const bool is_known = agent != nullptr &&
                        ::stat(fmt::format("/proc/{}", agent->process.pid).c_str(), &process) == 0;
  const std::string setting = fmt::format(
      "configure this machine's resolver to ask 127.0.0.1:{} for \"synod\" "
      "(docs/service-discovery.md)",
      port);
  const std::string fixed = fixed_address(session, target, name);
  const std::string besides = fixed.empty() ? "" : fmt::format(". Without that, use {}", fixed);
  if (!is_known) {
    return "tasks resolve this name if their agent runs as root. For all other processes, " +
           setting + besides;
  }
  return (process.st_uid == 0
              ? "tasks resolve this name automatically. For other processes, "
              : "tasks cannot resolve this name, because their agent does not run as root: ") +
         setting + besides;
}

int names_main(const std::vector<std::string>& arguments) {
  TargetOptions options;
  std::vector<std::string> wanted;
  Flags flags("names");
  add_target_flags(flags, &options);
  bool wants_calls = false;
  flags.toggle("calls", &wants_calls,
               "show the traffic metrics of the last minute: requests, errors and latency");
  flags.rest("NAME", &wanted, "an app (shop/web) or its name (web.shop.synod) (default: all)");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  Session session;
  const auto target = find_target_of(session, options, wanted);
  if (!target) {
    return fail("names", target.error());
  }
  const auto names = ask_names(session, *target);
  if (!names) {
    return fail("names", names.error());
  }
  if (wants_calls) {
    return list_calls(session, *target, *names, wanted, options.output == "json");
  }
  if (options.output == "json") {
    stdio::println("{}", json::to_pretty_string(*names));
    return exit_success;
  }
  return list_names(*names, wanted);
}

}  // namespace synod::cli
