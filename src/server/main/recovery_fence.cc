#include "server/main/recovery_fence.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "coordination/coordinator/journal/owner.h"
#include "orchestration/master/model/extension.h"
#include "server/config/content.h"
#include "server/config/coordinators_file.h"
#include "server/config/installed.h"
#include "server/config/member_tls.h"
#include "server/node/node_file.h"
#include "server/node/standing.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

constexpr char recoveries_route[] = "/synod/v1/recoveries";
constexpr Duration fence_timeout = Duration::seconds(2);
constexpr Duration fence_interval = Duration::seconds(3);  // idle connections last longer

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
      const json::Value body = json::parse(answer ? answer->body : "").value_or({});
      if (std::ranges::contains(body["replaced"].items(), json::Value(id))) {
        successor = host;
      }
      ++ended;
    };
    for (http::Client* client : {&with, &without}) {
      calls.push_back(
          client->request({host, node_master_port}, request, {.timeout = fence_timeout}, take));
    }
  }
  while (successor.empty() && ended < calls.size() && session.wait(Duration::millis(5))) {
  }
  return successor;
}

std::string successor_marker(const NodePaths& paths, const std::string& id) {
  return paths.data + "/" + successor_marker_prefix + id;
}

class SuccessorWatch {
 public:
  SuccessorWatch(machine::Machine& machine, NodePaths paths)
      : machine_(machine), paths_(std::move(paths)) {
    ports::Disk& disk = machine.disk();
    const ClusterFile file =
        paths_.has_units() ? ClusterFile() : read_cluster_file(disk, paths_.directory).value_or({});
    zk_ = paths_.has_units() ? installed_zk(disk) : file.zk;
    const bool is_managed = disk.exists(paths_.certificate).value_or(false);
    ports::Tls tls = tls_of_file(is_managed           ? paths_.certificate
                                 : paths_.has_units() ? own_tls(disk)
                                                      : file.tls);
    // A former voter's address may be a worker's by now.
    tls.peer_host = is_managed ? control_plane_name : "";
    certified_ = std::make_unique<http::Client>(machine.main_lane(), machine.network(),
                                                http::ClientOptions{.tls = tls});
    tls.certificate_path.clear();
    anonymous_ = std::make_unique<http::Client>(machine.main_lane(), machine.network(),
                                                http::ClientOptions{.tls = tls});
    schedule();
  }
  ~SuccessorWatch() { machine_.main_lane().cancel(timer_); }
  SuccessorWatch(const SuccessorWatch&) = delete;
  SuccessorWatch& operator=(const SuccessorWatch&) = delete;

 private:
  void schedule() {
    timer_ = machine_.main_lane().after(fence_interval, [this] { ask_all(); });
  }

  void ask_all() {
    const auto directories =
        paths_.has_units() ? installed_work_dirs() : std::vector{paths_.directory + "/m1"};
    const auto known =
        zkclient::parse_connect_string(with_kept_coordinators(zk_, directories)).value_or({});
    for (const ports::HostPort& server : known.servers) {
      calls_.try_emplace(server.host);
    }
    for (const auto& [host, call] : calls_) {
      if (call == nullptr) {
        ask(host, *certified_);
      }
    }
    schedule();
  }

  void ask(const std::string& host, http::Client& client) {
    const auto take = [this, host, &client](const Result<http::Response>& answer) {
      const auto ended = std::move(calls_[host]);
      if (answer) {
        stop_if_replaced(host, json::parse(answer->body).value_or({}));
      } else if (&client == certified_.get()) {  // the successor may have revoked it
        ask(host, *anonymous_);
      }
    };
    http::Request request;
    request.target = recoveries_route;
    calls_[host] =
        client.request({host, node_master_port}, request, {.connect_timeout = fence_timeout}, take);
  }

  void stop_if_replaced(const std::string& host, const json::Value& answer) {
    const auto& replaced = answer["replaced"].items();
    const std::string id =
        replaced.empty() ? "" : ensemble_id(machine_.disk(), paths_.data + "/snapshots");
    if (id.empty() || !std::ranges::contains(replaced, json::Value(id))) {
      return;
    }
    machine_.log().error(
        "coordinator", "`synod cluster recover` on {} has replaced this ensemble: stopping", host);
    // Without the file, the next start asks again.
    static_cast<void>(
        ports::write_file_atomically(machine_.disk(), successor_marker(paths_, id), host)
            .has_value());
    machine_.stop();
  }

  machine::Machine& machine_;
  const NodePaths paths_;
  std::string zk_;
  std::unique_ptr<http::Client> certified_;
  std::unique_ptr<http::Client> anonymous_;
  // No host is forgotten: this side may replace the recovered node by a spare.
  std::map<std::string, std::unique_ptr<http::Call>> calls_;
  ports::TimerId timer_;
};

}  // namespace

void add_recovery_route(ports::Disk& disk, const std::string& work_dir, master::Options* options) {
  const NodePaths paths(std::ranges::contains(installed_work_dirs(), work_dir)
                            ? ""
                            : std::filesystem::path(work_dir).parent_path().string());
  options->extensions.emplace_back([&disk, data = paths.data](const master::ExtensionHost& host) {
    return std::make_unique<RecoveryRoute>(host.router, disk, data);
  });
}

std::shared_ptr<void> watch_for_successor(machine::Machine& machine,
                                          const std::string& zoo_config) {
  const std::optional<NodePaths> paths = joined_paths(zoo_config);
  return paths ? std::make_shared<SuccessorWatch>(machine, *paths) : nullptr;
}

Status check_not_replaced(const std::string& zoo_config) {
  const std::optional<NodePaths> joined = joined_paths(zoo_config);
  if (!joined) {
    return {};
  }
  const NodePaths& paths = *joined;
  Session session(LogLevel::error, machine::Others::nothing);
  ports::Disk& disk = session.machine().disk();
  const std::string id = ensemble_id(disk, paths.data + "/snapshots");
  // The successor may not answer at the next start.
  const std::string marker = successor_marker(paths, id);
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
