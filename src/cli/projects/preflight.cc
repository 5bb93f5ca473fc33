#include "cli/projects/preflight.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/projects/published_ports.h"
#include "orchestration/compose/scalars.h"
#include "platform/base/text/strings.h"
#include "platform/machine/datagrams.h"
#include "platform/machine/server_ports.h"

namespace synod::cli {
namespace {

// Of the app's mappings, the one that publishes this port; nullptr if there is none.
const json::Value* mapping_with(const json::Value& app, const compose::PublishedPort& port) {
  for (const json::Value& mapping : app["container"]["portMappings"].items()) {
    const std::int64_t number =
        mapping[mapping["hostPort"].as_int() != 0 ? "hostPort" : "servicePort"].as_int();
    if (mapping["publish"].as_bool() && number == port.port &&
        mapping["protocol"].as_string().contains(port.protocol)) {
      return &mapping;
    }
  }
  return nullptr;
}

bool is_bound(Session& session, const ports::Address& at, const std::string& protocol) {
  if (protocol == "udp") {
    const auto network = machine::make_datagram_network();
    const auto socket = network->open(session.lane(), at, [](const ports::Address&, ByteView) {});
    return !socket && socket.error().code == ErrorCode::already_exists;
  }
  const auto listener = session.machine().network().listen(session.lane(), at, {},
                                                           [](std::unique_ptr<ports::Stream>) {});
  return !listener && listener.error().code == ErrorCode::already_exists;
}

std::optional<std::string> server_at(const compose::PublishedPort& port) {
  for (const auto& [at, role] : machine::ServerPortsReader().read()) {
    if (at.port == port.port) {
      return "Synod's " + role;
    }
  }
  return std::nullopt;
}

// Who has the port; "" if nobody is known to.
std::string holder_of(Session& session, const OpenProject& open, const Survey& survey,
                      const compose::Site& site, const compose::PublishedPort& port) {
  std::string other = "another program of this machine";
  for (const json::Value& app : survey.apps) {
    const json::Value* mapping = mapping_with(app, port);
    if (mapping != nullptr && is_of_project(app, open)) {
      return "";
    }
    if (mapping != nullptr) {
      other = "the app " + std::string(app["id"].as_string());
      if (port.is_on_all_nodes || (*mapping)["hostPort"].as_int() == 0) {
        return other;
      }
    }
  }
  const auto pin = site.placement.agent_of(port.service);
  for (const compose::Agent& agent : survey.agents) {
    const bool runs_there = port.is_on_all_nodes || pin == agent.pin;
    for (const std::string& host : port.address.empty()
                                       ? std::vector<std::string>{"127.0.0.1", agent.machine}
                                       : std::vector{port.address}) {
      if (agent.is_local && runs_there &&
          is_bound(session, {host, static_cast<std::uint16_t>(port.port)}, port.protocol)) {
        return server_at(port).value_or(other);
      }
    }
  }
  return "";
}

const json::Value& deployed_app(const Survey& survey, std::string_view id) {
  static const json::Value none;
  const auto found = std::ranges::find(
      survey.apps, id, [](const json::Value& app) { return app["id"].as_string(); });
  return found == survey.apps.end() ? none : *found;
}

bool is_ailing(const json::Value& app) {
  const char* good = app["healthChecks"].items().empty() ? "tasksRunning" : "tasksHealthy";
  return app["instances"].as_int() != 0 &&
         (app[good].as_int() == 0 || app["tasksUnhealthy"].as_int() != 0);
}

}  // namespace

Result<std::map<int, int>> moved_ports(const OpenProject& open, const Survey& survey) {
  std::string all;
  for (const json::Value& app : survey.apps) {
    all.append(is_of_project(app, open) ? app["labels"][compose::moved_ports_label].as_string()
                                        : "") += ",";
  }
  all += fmt::format("{}", fmt::join(open.flags.moved_ports, ","));
  std::map<int, int> moved;
  for (const std::string_view move : text::fields(all, ",")) {
    const auto sides = text::split(move, '=');
    const std::int64_t from = compose::read_integer(sides.front()).value_or(0);
    const std::int64_t to = compose::read_integer(sides.back()).value_or(0);
    if (sides.size() != 2 || std::min(from, to) < 1 || std::max(from, to) > UINT16_MAX) {
      return Error{ErrorCode::invalid_argument, "--move-port takes two ports, as in 80=10080"};
    }
    moved[static_cast<int>(from)] = static_cast<int>(to);
  }
  std::erase_if(moved, [](const auto& one) { return one.first == one.second; });
  return moved;
}

Status check_published_ports(Session& session, const OpenProject& open, const Survey& survey,
                             const compose::Site& site, const compose::Translation& translation) {
  for (const compose::PublishedPort& port : translation.ports) {
    if (const std::string holder = holder_of(session, open, survey, site, port); !holder.empty()) {
      return Error{
          ErrorCode::already_exists,
          fmt::format("{}: services.{}.ports: port {}/{} is in use by {}. {}",
                      open.project.model["services"][port.service]["ports"].where, port.service,
                      port.port, port.protocol, holder, move_port_advice(port.port))};
    }
  }
  return {};
}

Status check_room_to_restart(const json::Value& planned, const Survey& survey,
                             const std::set<std::string>& ids) {
  std::map<std::string, std::int64_t> running;
  for (const json::Value& app : survey.apps) {
    running[std::string(app["id"].as_string())] = app["tasksRunning"].as_int();
  }
  for (const json::Value& app : planned["apps"].items()) {
    const std::string name(app["name"].as_string());
    const std::int64_t unplaced = app["where"]["unplaced"].as_int();
    if (ids.contains("/" + name) && unplaced != 0 &&
        app["instances"]["after"].as_int() - unplaced < running["/" + name]) {
      return Error{ErrorCode::busy,
                   fmt::format("{} is not stopped, because it could not start again: {}. Nothing "
                               "was changed",
                               name, app["where"]["text"].as_string())};
    }
  }
  return {};
}

Status check_dependencies_are_healthy(const compose::Translation& translation, const Survey& survey,
                                      const std::set<std::string>& ids,
                                      const std::set<std::string>& rerun) {
  for (const compose::ServiceApp& one : translation.apps) {
    const std::string id(one.app["id"].as_string());
    if (!ids.contains(id) || deployed_app(survey, id)["tasksRunning"].as_int() == 0) {
      continue;
    }
    for (const json::Value& need : one.app["dependencies"].items()) {
      const json::Value& other = deployed_app(survey, need["id"].as_string());
      const std::string name(other["labels"][compose::service_label].as_string());
      if (need["condition"].as_string() == "healthy" && is_ailing(other) && !rerun.contains(name)) {
        return Error{ErrorCode::busy,
                     fmt::format("{0} is not stopped, because it could not start again: {1} is not "
                                 "healthy. Nothing was changed; repair {1} first, or run: synod "
                                 "compose up -d --no-deps {0}",
                                 one.service, name)};
      }
    }
  }
  return {};
}

}  // namespace synod::cli
