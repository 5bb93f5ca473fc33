#include "cli/secure/cluster_secure.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>

#include "cli/client/json_summary.h"
#include "cli/client/namespace_users.h"
#include "cli/nodes/join.h"
#include "orchestration/controllers/nodes/join_token.h"
#include "server/calls/ensemble.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/secret_file.h"
#include "server/config/zoo_config_file.h"
#include "server/node/certified_names.h"
#include "server/node/securing.h"
#include "server/processes/join_start.h"
#include "server/roles/conversion.h"
#include "server/roles/root_ca.h"
#include "server/roles/secure_setup.h"

namespace synod::cli {
namespace {

constexpr Duration report_timeout = Duration::seconds(30);
constexpr Duration switch_timeout = Duration::seconds(180);
constexpr Duration report_poll = Duration::millis(200);

using Agents = std::map<std::string, std::string>;  // host:port, by host

void print_progress(const std::string& line) {
  stdio::println(" {}", line);
  std::fflush(stdout);
}

Error not_convertible(const std::string& why) {
  return {ErrorCode::internal, why + ". Nothing was changed"};
}

Result<Agents> connected_agents(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const json::Value view, ask_master(session, target, "/synod/v1/cluster"));
  Agents agents;
  for (const json::Value& one : view["agents"].items()) {
    const std::string address(one["address"].as_string());
    const std::string_view state = one["state"].as_string();
    if (state != "active" && state != "draining" && state != "deactivated") {
      return Error{ErrorCode::unreachable, fmt::format("{} is {}", one["name"].as_string(), state)};
    }
    SYNOD_TRY_ASSIGN(const ports::HostPort at, ports::parse_host_port(address, 0));
    if (!agents.emplace(at.host, address).second) {
      return Error{ErrorCode::unsupported, at.host + " has several agents"};
    }
  }
  return agents;
}

// The first phase. Its znodes are ephemeral, so the nodes give up if the command ends.
class Proposal {
 public:
  Proposal(Session& session, const Target& target, const NodePaths& paths, std::string host)
      : session_(session),
        target_(target),
        paths_(paths),
        host_(std::move(host)),
        path_(zkclient::parse_connect_string(target.zk).value_or({}).path),
        ensemble_(session, target.zk, "digest:" + read_secret(paths.super)) {}

  Status run(bool commits) {
    SYNOD_TRY(ensemble_.connect());
    Status done = propose();
    if (done && commits) {
      done = commit();
    }
    ensemble_.leave();
    return done;
  }

 private:
  zkwire::MultiPart create(const std::string& host, const std::string& data,
                           zkclient::CreateMode mode = zkclient::CreateMode::ephemeral) const {
    return zkclient::create_part(conversion_znode(path_, host), data, mode,
                                 {{zkwire::perm::read, {"world", "anyone"}}});
  }

  Result<std::string> read_nodes() {
    auto agents = connected_agents(session_, target_);
    if (!agents) {
      return not_convertible("every node must take part, or be removed: " + agents.error().message);
    }
    agents_ = *std::move(agents);
    SYNOD_TRY_ASSIGN(std::string text, ensemble_.read("/zookeeper/config"));
    SYNOD_TRY_ASSIGN(const coordinator::ZooConfig members, members_with_tls(text));
    for (const coordinator::ServerLine& server : members.servers) {
      if (!agents_.contains(server.peer.host)) {
        return not_convertible("the coordinator's machine " + server.peer.host + " has no agent");
      }
      control_plane_.insert(server.peer.host);
    }
    return text;
  }

  Status propose() {
    SYNOD_TRY(ensemble_.check_right());
    SYNOD_TRY(ensemble_.check_reconfig_enabled());
    SYNOD_TRY_ASSIGN(const std::string members, read_nodes());
    SYNOD_TRY_ASSIGN(const json::Value rights,
                     ask_rights(session_, target_, "GET", "/synod/v1/rights"));
    const bool has_users = rights["state"].as_string() == "on";
    json::Value nodes = json::Value::array();
    for (const auto& [host, address] : agents_) {
      nodes.push(host);
    }
    plan_ = json::Value::object({{"id", id_},
                                 {"first", host_},
                                 {"path", path_},
                                 {"members", members},
                                 {"nodes", nodes},
                                 {"has_users", has_users}});
    if (const Status created = ensemble_.write({create("", json::to_string(plan_))}); !created) {
      return ensemble_.read(conversion_znode(path_))
                 ? not_convertible("another `synod cluster secure` is running")
                 : created;
    }
    SYNOD_TRY(collect_reports("public_key"));
    print_clients();
    return has_users ? Status() : check_apps();
  }

  // Until each has this field.
  Status collect_reports(const char* field) {
    Agents pending = agents_;
    for (Deadline deadline = session_.deadline(report_timeout);;) {
      for (const auto& [host, address] : Agents(pending)) {
        SYNOD_TRY_ASSIGN(const json::Value report, report_of(host, address));
        if (!report[field].is_null()) {
          reports_[host] = report;
          pending.erase(host);
        }
      }
      if (pending.empty()) {
        return {};
      }
      if (deadline.has_passed() || !session_.wait(report_poll)) {
        return not_convertible(pending.begin()->first + " is not ready; see its agent's log");
      }
    }
  }

  Result<json::Value> report_of(const std::string& host, const std::string& address) {
    http::Request request;
    request.method = "POST";
    request.target = securing_route;
    const auto answer = session_.call(address, request, Duration::seconds(10));
    if (!answer || answer->status != 200) {
      return not_convertible(
          host + (answer ? " needs an agent of `synod join`" : ": " + answer.error().message));
    }
    const json::Value report = json::parse(answer->body).value_or({});
    if (report["id"].as_string() != id_) {
      return json::Value();
    }
    const std::string problem(report["problem"].as_string());
    return problem.empty() ? Result<json::Value>(report) : not_convertible(host + ": " + problem);
  }

  void print_clients() const {
    std::set<std::string> clients;
    for (const auto& [host, report] : reports_) {
      for (const json::Value& one : report["clients"].items()) {
        clients.emplace(one.as_string());
      }
    }
    add_to_summary("plaintext_clients", json::Value::Array(clients.begin(), clients.end()));
    print_progress(clients.empty()
                       ? "no plaintext client is connected now"
                       : fmt::format("these plaintext clients will be locked out:\n   {}",
                                     fmt::join(clients, "\n   ")));
    print_progress(
        "clients that connect only at times, such as scripts, also need TLS and credentials");
  }

  Status check_apps() {
    http::Request request;
    request.target = "/synod/v1/rights/beyond";
    SYNOD_TRY_ASSIGN(const http::Response answer, call_services(session_, target_, request));
    if (answer.status != 200) {
      return not_convertible("the apps cannot be checked: " + answer.body);
    }
    SYNOD_TRY_ASSIGN(const json::Value body, json::parse(answer.body));
    for (const json::Value& one : body["beyond"].items()) {
      print_progress(fmt::format("{}: {}", one["place"].as_string(), one["why"].as_string()));
    }
    return body["beyond"].items().empty()
               ? Status()
               : not_convertible(
                     "with access control, the apps and jobs above could not start: allow what "
                     "they need with `synod acl limit`, on the leading master's machine");
  }

  Status issue_certificates() {
    // A command that has stalled must not set aside the CA of one that has finished meanwhile.
    SYNOD_TRY_ASSIGN(const std::string proposed, ensemble_.read(conversion_znode(path_)));
    if (proposed != json::to_string(plan_)) {
      return not_convertible("another `synod cluster secure` has taken over");
    }
    SYNOD_TRY_ASSIGN(const machine::Identity root,
                     root_ca_for_new_cluster(session_.machine().disk(), paths_));
    for (const auto& [host, report] : std::as_const(reports_)) {
      const std::string name = nodes::node_certificate_name(control_plane_.contains(host), host);
      SYNOD_TRY_ASSIGN(const machine::Identity model,
                       machine::make_certificate(
                           root, {.name = name, .hosts = CertifiedNames().hosts(name, host)}));
      SYNOD_TRY_ASSIGN(const std::string issued,
                       machine::renew_certificate(
                           root, model.certificate, std::string(report["public_key"].as_string()),
                           first_certificate_days * 86'400L, session_.lane().wall()));
      SYNOD_TRY(ensemble_.write({create(host, issued + root.certificate)}));
    }
    return {};
  }

  Status commit() {
    std::vector<std::string> backup = {own_path(), "cluster", "backup", paths_.backups + "/",
                                       "--auth=file://" + paths_.super};
    if (!paths_.has_units()) {
      backup.push_back("--dir=" + paths_.directory);
    }
    SYNOD_TRY(run_program(session_, backup));
    SYNOD_TRY(issue_certificates());
    SYNOD_TRY(collect_reports("staged"));
    const Agents prepared = agents_;
    SYNOD_TRY_ASSIGN(const std::string members, read_nodes());
    if (agents_ != prepared || members != std::as_const(plan_)["members"].as_string()) {
      return not_convertible("a node has joined or left meanwhile");
    }
    if (!std::as_const(plan_)["has_users"].as_bool()) {
      SYNOD_TRY(keep_namespace_users(session_, target_));
    }
    const Status written =
        ensemble_.write({zkclient::remove_part(conversion_znode(path_), -1),
                         create("", json::to_string(plan_.set("committed", true)),
                                zkclient::CreateMode::persistent)});
    if (!written) {
      return with_context("run the command again: the commit is in doubt", written.error());
    }
    print_progress("all servers now restart with TLS; this continues without the command");
    return {};
  }

  Session& session_;
  const Target& target_;
  const NodePaths& paths_;
  const std::string host_;
  const std::string path_;
  const std::string id_ = to_string(session_.lane().entropy().uuid());
  Ensemble ensemble_;
  Agents agents_;
  std::set<std::string> control_plane_;
  std::map<std::string, json::Value> reports_;
  json::Value plan_;
};

// Why the conversion has not ended; empty if it has.
std::string what_remains(Session& session, const Target& own, const json::Value& state) {
  if (!state["done"].as_bool()) {
    return state["problem"].is_null() ? "the servers are restarting"
                                      : std::string(state["problem"].as_string());
  }
  const auto agents = connected_agents(session, own);
  return agents ? "" : agents.error().message;
}

Status follow_conversion(Session& session, const Target& own, const NodePaths& paths,
                         const std::string& host) {
  std::string remains;
  Deadline deadline = session.deadline(switch_timeout);
  do {
    remains = what_remains(session, own, read_securing_file(paths));
  } while (!remains.empty() && !deadline.has_passed() && session.wait(report_poll));
  if (const json::Value state = read_securing_file(paths); state["done"].as_bool()) {
    SYNOD_TRY(SecureSetup(session, paths, host)
                  .tell("secured  the cluster has TLS, access control and hourly backups",
                        std::string(state["token"].as_string())));
    SYNOD_TRY(session.machine().disk().remove(securing_file(paths)));
  }
  return remains.empty()
             ? Status()
             : Error{ErrorCode::timed_out, remains + "; the nodes continue by themselves"};
}

Result<int> secure_from_here(Session& session, const TargetOptions& options, bool yes) {
  ports::Disk& disk = session.machine().disk();
  const NodePaths paths = node_paths(disk, options.directory);
  const json::Value state = read_securing_file(paths);
  const bool resumes = state["committed"].as_bool();
  if (!resumes && disk.exists(paths.node_file).value_or(false)) {
    print_progress("this cluster is secure already");
    return exit_success;
  }
  const auto config = coordinator::parse_zoo_config(read_content(paths.zoo_config).value_or(""));
  const coordinator::ServerLine* line =
      config && config->my_id ? config->find_server(*config->my_id) : nullptr;
  if (line == nullptr || read_secret(paths.super).empty()) {
    return Error{
        ErrorCode::not_found,
        "run this as root on a control plane node of `synod join`, with super:PASSWORD in " +
            paths.super};
  }
  if (resumes && state["plan"]["first"].as_string() != line->peer.host) {
    return Error{ErrorCode::busy, fmt::format("it is under way; follow it on {}",
                                              state["plan"]["first"].as_string())};
  }
  Target own;
  own.masters = {paths.master_socket};
  if (!resumes) {
    SYNOD_TRY_ASSIGN(const Target found, find_target(session, options));
    if (!found.tls.empty()) {
      return Error{ErrorCode::unsupported,
                   "a cluster with your own certificates cannot be converted"};
    }
    session.show({});
    Target target = own;
    target.zk = found.zk;
    SYNOD_TRY(Proposal(session, target, paths, line->peer.host).run(yes));
    if (!yes) {
      print_progress("Nothing was changed. Pass --yes to proceed.");
      return exit_usage;
    }
  }
  SYNOD_TRY(follow_conversion(session, own, paths, line->peer.host));
  return exit_success;
}

}  // namespace

int secure_cluster(const TargetOptions& options, bool yes) {
  summarize_as(options.output);
  Session session;
  const Result<int> code = secure_from_here(session, options, yes);
  return code ? *code : fail("cluster", code.error());
}

}  // namespace synod::cli
