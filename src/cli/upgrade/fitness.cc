#include "cli/upgrade/fitness.h"

#include <fmt/format.h>

#include "orchestration/operations/gated_features.h"
#include "orchestration/operations/release_gate.h"
#include "server/config/escaped_output.h"
#include "server/processes/join_start.h"
#include "server/session/own_socket.h"

namespace synod::cli {
namespace {

constexpr char staged_program[] = "/var/lib/synod/upgrade/synod";
constexpr char run_staged_preinst[] =
    "sh -c \"$(dpkg-deb --info /var/lib/synod/upgrade/new.deb preinst)\" preinst upgrade "
    "\"$(dpkg-query --show -f '${Version}' synod)\"";

}  // namespace

Status check_node_releases(Session& session, const Target& target) {
  const auto is_too_old = [](const json::Value& release) {
    return !release.as_string().empty() &&
           operations::is_earlier_release(release.as_string(), previous_release);
  };
  const json::Value lowest =
      ask_master(session, target, std::string(operations::release_route) + "?all=true")
          .value_or({});
  if (!is_too_old(lowest["release"])) {
    return {};
  }
  std::string names;
  const json::Value cluster = ask_master(session, target, "/synod/v1/cluster").value_or({});
  for (const json::Value& agent : cluster["agents"].items()) {
    if (is_too_old(agent["version"])) {
      names += fmt::format("{}{} has {}", names.empty() ? "" : ", ", agent["name"].as_string(),
                           agent["version"].as_string());
    }
  }
  // That list has no version of an agent that is not connected.
  return Error{ErrorCode::refused, fmt::format("all nodes need {} first: {}", previous_release,
                                               names.empty() ? lowest["outdated"].as_string()
                                                             : std::string_view(names))};
}

bool staged_package_fits() {
  if (own_path() != staged_program) {
    return true;
  }
  Session session;
  if (!run_program(session, {"/bin/sh", "-c", run_staged_preinst})) {
    return false;
  }
  const auto target = find_target_or_socket(session, {});
  const Status nodes = target ? check_node_releases(session, *target) : Status();
  if (!nodes) {
    stdio::println(stderr, "synod: {}", nodes.error().message);
  }
  return nodes.has_value();
}

}  // namespace synod::cli
