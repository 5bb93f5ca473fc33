#include "cli/upgrade/preflight.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/client/state_quotas.h"
#include "cli/upgrade/changed_defaults.h"
#include "cli/upgrade/namespace_limits.h"
#include "cli/upgrade/seen_callers.h"
#include "cli/upgrade/team_boundaries.h"
#include "cli/upgrade/tunnel_ports.h"
#include "orchestration/operations/gated_features.h"
#include "orchestration/operations/release_gate.h"
#include "server/calls/services_client.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/installed.h"
#include "server/config/secret_file.h"
#include "server/config/zoo_config_file.h"
#include "server/node/node_file.h"
#include "server/processes/join_start.h"
#include "server/session/own_socket.h"

namespace synod::cli {
namespace {

constexpr char staged_program[] = "/var/lib/synod/upgrade/synod";
constexpr char run_staged_preinst[] =
    "sh -c \"$(dpkg-deb --info /var/lib/synod/upgrade/new.deb preinst)\" preinst upgrade "
    "\"$(dpkg-query --show -f '${Version}' synod)\"";

constexpr char settings_path[] = "/etc/synod/synod.conf";
// The changes that this node has last reported.
constexpr char reported_path[] = "/var/lib/synod/preflight.txt";

Result<json::Value> ask_scheduler(Session& session, const Target& target, http::Request request) {
  SYNOD_TRY_ASSIGN(const http::Response answer,
                   call_services(session, target, std::move(request), Duration::seconds(20)));
  if (answer.status / 100 != 2) {
    return Error{ErrorCode::refused, message_of(answer)};
  }
  return json::parse(answer.body, {.size_bytes_max = answer.body.size(), .values_max = SIZE_MAX});
}

// Nodes that 0.7.0 or earlier set up may lack these protections.
std::vector<DefaultChange> changes_for_old_nodes(Session& session, const Target& target) {
  std::vector<DefaultChange> changes;
  const json::Value open = ask_master(session, target, "/synod/v1/notices").value_or({});
  for (const json::Value& notice : open["notices"].items()) {
    if (notice["id"].as_string() == "task_hardening") {
      changes.push_back({fmt::format(
          "{}. From their next start on they will be hardened (docs/task-isolation.md)",
          notice["text"].as_string())});
    }
  }
  const json::Value cluster = ask_master(session, target, "/synod/v1/cluster").value_or({});
  for (const json::Value& agent : cluster["agents"].items()) {
    const auto node =
        session.get(std::string(cluster["leader"]["address"].as_string()),
                    fmt::format("/synod/v1/agents/{}/synod/v1/node", agent["id"].as_string()));
    if (node && !(*node)["disk_guard"].as_bool()) {
      changes.push_back({fmt::format(
          "{}, like all other nodes, will get the disk guard: with access control it stops a "
          "namespace that fills the disk, and tasks have no io_uring (docs/quotas.md)",
          agent["name"].as_string())});
      break;
    }
  }
  return changes;
}

Result<AllowedCallers> callers_to_allow(Session& session, const Target& target,
                                        const json::Value& apps) {
  http::Request request;
  request.target = "/synod/v1/calls?format=prometheus";
  SYNOD_TRY_ASSIGN(const http::Response answer,
                   call_services(session, target, std::move(request), Duration::seconds(20)));
  if (answer.status != 200) {
    return Error{ErrorCode::refused, message_of(answer)};
  }
  AllowedCallers callers = seen_callers(answer.body, apps);
  SYNOD_TRY(add_listed_callers(read_content(allowed_callers_path).value_or(""), &callers));
  return callers;
}

// None once every node has this release.
Result<std::vector<DefaultChange>> changed_defaults(Session& session, const Target& target,
                                                    AllowedCallers* callers) {
  SYNOD_TRY_ASSIGN(
      const json::Value lowest,
      ask_master(session, target, std::string(operations::release_route) + "?all=true"));
  std::vector<DefaultChange> changes;
  if (const std::string_view release = lowest["release"].as_string();
      release.empty() || !operations::is_earlier_release(release, gated_release)) {
    return changes;
  }
  http::Request request;
  request.target = "/v2/apps";
  SYNOD_TRY_ASSIGN(const json::Value apps, ask_scheduler(session, target, request));
  for (const json::Value& app : apps["apps"].items()) {
    changes.append_range(changes_for_app(app));
  }
  changes.append_range(changes_for_images(apps["apps"]));
  changes.append_range(changes_for_networks(apps["apps"]));
  SYNOD_TRY_ASSIGN(*callers, callers_to_allow(session, target, apps["apps"]));
  changes.append_range(changes_for_callers(*callers, apps["apps"]));
  changes.append_range(changes_for_temporary_paths(apps["apps"]));
  const json::Value quotas = read_state_quotas(session, target);
  changes.append_range(changes_for_coordinators(quotas));
  changes.append_range(changes_for_default_quotas(quotas));
  changes.append_range(changes_for_old_nodes(session, target));
  request.target = "/synod/v1/certificates";
  SYNOD_TRY_ASSIGN(const json::Value certificates, ask_scheduler(session, target, request));
  changes.append_range(changes_for_certificates(certificates));
  request.target = "/v1/jobs?embed=schedules";
  SYNOD_TRY_ASSIGN(const json::Value jobs, ask_scheduler(session, target, request));
  for (const json::Value& job : jobs.items()) {
    changes.append_range(changes_for_job(job));
  }
  SYNOD_TRY_ASSIGN(const json::Value rights, ask_master(session, target, "/synod/v1/rights"));
  changes.append_range(changes_for_limits(rights, apps["apps"], jobs));
  return changes;
}

// An earlier release shows only the end of a failed check, in 300 bytes. So the upgrade stops once
// for each new list, and whoever repeats it accepts that list.
Status settle_changed_defaults(Session& session, const Target& target) {
  AllowedCallers callers;
  SYNOD_TRY_ASSIGN(const auto changes, changed_defaults(session, target, &callers));
  const std::string reported = "\n" + read_content(reported_path).value_or("");
  std::string list;
  for (const DefaultChange& one : changes) {
    list += one.text + "\n";
  }
  if (!std::ranges::all_of(changes, [&reported](const DefaultChange& one) {
        return reported.contains("\n" + one.text + "\n");
      })) {
    SYNOD_TRY(write_secret(reported_path, list));
    return Error{ErrorCode::refused,
                 fmt::format("read {} on this node: it lists what the new release changes for this "
                             "cluster ({}). To accept that, run the upgrade again",
                             reported_path, changes.size())};
  }
  for (const DefaultChange& one : changes) {
    SYNOD_TRY(one.explicit_setting ? ask_scheduler(session, target, *one.explicit_setting)
                                   : json::Value());
  }
  return store_allowed_callers(session, target, callers);
}

bool has_leading_master(Session& session, const Target& target) {
  const auto node = read_node_file(session.machine().disk(), NodePaths("").node_file);
  if (!node || node->number == 0) {
    return false;
  }
  const json::Value cluster = ask_master(session, target, "/synod/v1/cluster").value_or({});
  const auto leader =
      ports::parse_host_port(std::string(cluster["leader"]["address"].as_string()), 0);
  return leader && leader->host == node->host;
}

// Its servers would not start again.
Status check_own_settings(ports::Disk& disk) {
  if (const auto problems = rejected_settings(read_content(settings_path).value_or(""));
      !problems.empty()) {
    return Error{ErrorCode::refused, fmt::format("{}: {}", settings_path, problems.front())};
  }
  const std::string config = installed_zoo_config(disk);
  if (disk.exists(config).value_or(false)) {
    SYNOD_TRY(read_zoo_config(disk, config));
  }
  return {};
}

Status run_preflight(Session& session) {
  SYNOD_TRY(check_own_settings(session.machine().disk()));
  const auto target = find_target_or_socket(session, {});
  SYNOD_TRY(target ? check_node_releases(session, *target) : Status());
  return target && has_leading_master(session, *target) ? settle_changed_defaults(session, *target)
                                                        : Status();
}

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

Status print_changed_defaults(Session& session, const Target& target) {
  SYNOD_TRY(check_node_releases(session, target));
  AllowedCallers callers;
  SYNOD_TRY_ASSIGN(const auto changes, changed_defaults(session, target, &callers));
  for (const DefaultChange& one : changes) {
    stdio::println(" {}", one.text);
  }
  if (changes.empty()) {
    stdio::println(" {} changes nothing for these apps and jobs", gated_release);
  }
  return {};
}

bool staged_package_fits() {
  if (own_path() != staged_program) {
    return true;
  }
  Session session;
  if (!run_program(session, {"/bin/sh", "-c", run_staged_preinst}) ||
      !tunnel_ports_are_open(session)) {
    return false;
  }
  const Status passed = run_preflight(session);
  if (!passed) {
    stdio::println(stderr, "synod: {}", passed.error().message);
  }
  return passed.has_value();
}

}  // namespace synod::cli
