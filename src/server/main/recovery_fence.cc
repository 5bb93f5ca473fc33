#include "server/main/recovery_fence.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "coordination/coordinator/journal/owner.h"
#include "orchestration/master/model/extension.h"
#include "server/config/content.h"
#include "server/config/installed.h"
#include "server/node/node_file.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

constexpr char recoveries_route[] = "/synod/v1/recoveries";
constexpr std::uint16_t joined_master_port = 5050;
constexpr Duration fence_timeout = Duration::seconds(2);

// Empty if it is not known.
std::string ensemble_id(ports::Disk& disk, const std::string& snapshots) {
  const auto owner = coordinator::read_owner(disk, snapshots).value_or(std::nullopt);
  return owner && owner->cluster != ClusterId() ? fmt::format("{:016x}", owner->cluster.value())
                                                : "";
}

json::Value replaced_ensembles(ports::Disk& disk, const std::string& data) {
  json::Value ids = json::Value::array();
  for (const std::string& name : disk.list(data).value_or({})) {
    if (name.starts_with("snapshots.before-recover-")) {
      const std::string id = ensemble_id(disk, fmt::format("{}/{}", data, name));
      if (!id.empty() && id != ensemble_id(disk, data + "/snapshots")) {  // else it was undone
        ids.push(id);
      }
    }
  }
  return json::Value::object({{"replaced", std::move(ids)}});
}

class RecoveryRoute final : public master::Extension {
 public:
  RecoveryRoute(http::Router& router, ports::Disk& disk, const std::string& data) {
    router.add(
        "GET", recoveries_route, {access::Right::see, access::Where::open},
        [&disk, data](const http::Request&, http::Responder to) {
          to.respond(http::json_response(200, json::to_string(replaced_ensembles(disk, data))));
        });
  }
  std::vector<Warning> warnings() const override { return {}; }
  std::string metrics() const override { return ""; }
};

// The host on which the ensemble was replaced; empty if none says so.
std::string find_successor(Session& session, const Target& target, const std::string& id) {
  // Our certificate may be revoked, but a master may also demand one.
  ports::Tls anonymous = session.tls();
  anonymous.certificate_path.clear();
  http::Client with(session.lane(), session.machine().network(), {.tls = session.tls()});
  http::Client without(session.lane(), session.machine().network(), {.tls = anonymous});
  std::string successor;
  std::size_t ended = 0;
  std::vector<std::unique_ptr<http::Call>> calls;
  http::Request request;
  request.target = recoveries_route;
  for (const std::string& server : target.coordinators) {
    const std::string host = ports::parse_host_port(server, 0).value_or({}).host;
    const auto take = [&, host](const Result<http::Response>& answer) {
      const json::Value body = json::parse(answer.ok() ? answer->body : "").value_or({});
      if (std::ranges::count(body["replaced"].items(), json::Value(id)) != 0) {
        successor = host;
      }
      ++ended;
    };
    for (http::Client* client : {&with, &without}) {
      calls.push_back(
          client->request({host, joined_master_port}, request, {.timeout = fence_timeout}, take));
    }
  }
  while (successor.empty() && ended < calls.size() && session.wait(Duration::millis(5))) {
  }
  return successor;
}

}  // namespace

void add_recovery_route(ports::Disk& disk, const std::string& work_dir, master::Options* options) {
  const NodePaths paths(std::ranges::count(installed_work_dirs(), work_dir) != 0
                            ? ""
                            : std::filesystem::path(work_dir).parent_path().string());
  options->extensions.emplace_back([&disk, data = paths.data](const master::ExtensionHost& host) {
    return std::make_unique<RecoveryRoute>(host.router, disk, data);
  });
}

Status check_not_replaced(const std::string& zoo_config) {
  const NodePaths paths(
      zoo_config == joined_zoo_config_path
          ? ""
          : std::filesystem::path(zoo_config).parent_path().parent_path().string());
  if (zoo_config != paths.zoo_config ||
      !read_content(zoo_config).value_or("").starts_with("# Written by `synod join`")) {
    return {};
  }
  Session session(LogLevel::error, machine::Others::nothing);
  ports::Disk& disk = session.machine().disk();
  const std::string id = ensemble_id(disk, paths.data + "/snapshots");
  // The successor may not answer at the next start.
  const std::string marker = paths.data + "/replaced-" + id;
  std::string successor = read_content(marker).value_or("");
  if (successor.empty() && !id.empty()) {
    TargetOptions options;
    options.directory = paths.directory;
    successor = find_successor(session, find_target(session, options).value_or({}), id);
    SYNOD_TRY(successor.empty() ? Status() : ports::write_file_atomically(disk, marker, successor));
  }
  if (successor.empty()) {
    return session.interrupted() ? Error{ErrorCode::closed, "interrupted"} : Status();
  }
  return Error{ErrorCode::refused,
               fmt::format("`synod cluster recover` on {0} has replaced this ensemble. Wipe this "
                           "node and join it again; or, to give up the recovered cluster, stop "
                           "its nodes and delete {1}",
                           successor, marker)};
}

}  // namespace synod::cli
