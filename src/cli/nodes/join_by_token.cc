// `synod join HOST --token T`: the machine gets its certificate, and then its role.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "cli/nodes/join.h"
#include "cli/nodes/node_checks.h"
#include "orchestration/controllers/nodes/join_token.h"
#include "platform/access/digest.h"
#include "platform/machine/crypto/authority.h"
#include "platform/machine/crypto/certificate_facts.h"
#include "platform/machine/crypto/revocations.h"
#include "platform/machine/posix/socket_address.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/expiry.h"
#include "server/config/installed.h"
#include "server/config/secret_file.h"
#include "server/node/ca_record.h"
#include "server/node/host_names.h"
#include "server/processes/host_name.h"
#include "server/roles/moved_control_plane.h"
#include "server/roles/node_role.h"

namespace synod::cli {
namespace {

constexpr std::uint16_t joined_master_port = 5050;
// A master that loses the leadership exits and is started again.
constexpr Duration master_restart_timeout = Duration::seconds(10);
constexpr Duration role_timeout = Duration::seconds(120);
constexpr Duration expired_renewal_timeout = Duration::seconds(30);
constexpr Duration agent_probe_timeout = Duration::seconds(5);

class TokenJoin {
 public:
  TokenJoin(Session& session, const JoinFlags& flags, const NodePaths& paths)
      : session_(session), disk_(session.machine().disk()), flags_(flags), paths_(paths) {}

  Status run() {
    if (!flags_.token.empty()) {
      SYNOD_TRY_ASSIGN(token_, nodes::parse_join_token(flags_.token));
    }
    SYNOD_TRY(find_addresses());
    session_.show({});
    {
      SYNOD_TRY_ASSIGN(const auto lock, lock_node(session_, paths_));
      SYNOD_TRY(start());
    }
    SYNOD_TRY_ASSIGN(const json::Value role, await_role());
    stdio::println(" joined   {}, as a {}", host_,
                   role["number"].as_int() != 0 ? "control plane node"
                   : role["eligible"].as_bool() ? "worker and a spare for the control plane"
                                                : "worker");
    SYNOD_TRY_ASSIGN(const std::string why, probe_agent());
    if (!why.empty()) {
      stdio::println(stderr,
                     " warning: the master cannot reach {}:5051 ({}), so logs and exec will "
                     "fail. Open the ports of docs/production.md in its firewall",
                     host_, why);
    }
    return {};
  }

 private:
  Status find_addresses() {
    SYNOD_TRY_ASSIGN(const ports::HostPort named,
                     ports::parse_host_port(flags_.hosts.front(), joined_master_port));
    SYNOD_TRY_ASSIGN(const ports::Address other, resolve_host(session_, named));
    named_ = ports::to_string(ports::HostPort{named.host, joined_master_port});
    return use_master(other);
  }

  Status use_master(const ports::Address& other) {
    SYNOD_TRY_ASSIGN(host_, machine::own_address_towards(other));
    master_ = {other.host, joined_master_port};
    target_.masters = {ports::to_string(master_)};
    return {};
  }

  Result<json::Value> ask_self(const char* what) {
    return ask_controller(session_, target_, "self",
                          json::Value::object({{"host", host_}, {what, true}}));
  }

  // A repeated join restarts only servers whose settings are outdated, and needs no token.
  Status start() {
    const auto earlier = read_node_file(disk_, paths_.node_file);
    if (earlier && earlier->host == host_) {
      SYNOD_TRY(check_same_cluster());
      SYNOD_TRY(resume_node(session_, paths_));
      await_renewal();
      session_.reach_members_by(paths_.certificate);
      const bool is_valid =
          machine::verify_chain(own_certificates(), own_certificates()).has_value();
      const bool may_become_eligible = token_ && token_->is_control_plane &&
                                       !is_named(nodes::node_certificate_name(true, host_));
      if (is_valid && !may_become_eligible && is_accepted()) {
        SYNOD_TRY_ASSIGN(const json::Value role, ask_self("hello"));
        SYNOD_TRY_ASSIGN(const json::Value details, ask_self("details"));
        return role["subnet_conflict"].as_bool() ||
                       details["overlay"].as_string() != own_overlay(disk_, paths_)
                   ? start_servers()
                   : follow_moved_control_plane(session_, paths_, host_, details);
      }
    } else if (earlier) {
      SYNOD_TRY(check_same_cluster());
      stdio::println(" this machine had the address {}", earlier->host);
    } else {
      SYNOD_TRY(check_not_joined(disk_, paths_));
    }
    SYNOD_TRY(enroll());
    return start_servers();
  }

  Status start_servers() {
    SYNOD_TRY_ASSIGN(const json::Value role, ask_self("details"));
    SYNOD_TRY(check_overlay(session_, std::string(role["overlay"].as_string()), host_));
    return take_role(session_, paths_, host_, role, true);
  }

  // HOST may have left since the first join: this machine's own files name the others.
  bool is_accepted() {
    if (session_.get(target_.masters.front(), "/version")) {
      return ask_self("hello").has_value();
    }
    TargetOptions here;
    here.directory = paths_.directory;
    const Result<Target> own = find_target(session_, here);
    session_.show({});
    session_.reach_members_by(paths_.certificate);
    const Target named = std::exchange(target_, own ? *own : target_);
    const bool accepts = own && ask_self("hello");
    target_ = accepts ? target_ : named;
    return accepts;
  }

  std::string own_certificates() const {
    std::string pem;
    for (const auto& one : machine::read_certificates(paths_.certificate).value_or({})) {
      pem += one.pem;
    }
    return pem;
  }

  bool is_named(const std::string& name) const {
    const auto own = machine::certificates_in(own_certificates());
    return !own.empty() && own.front().name == name;
  }

  std::string pinned_root(const std::string& pem) const {
    for (const machine::CertificateFacts& one : machine::certificates_in(pem)) {
      if (token_ && one.is_root && one.key_id.starts_with(token_->ca)) {
        return one.pem;
      }
    }
    return "";
  }

  // After a rotation the first token names a CA that is no more: then the cluster is asked.
  Status check_same_cluster() {
    session_.reach_members_by(paths_.certificate);
    if (!token_ || own_certificates().empty() || !pinned_root(own_certificates()).empty() ||
        session_.get(target_.masters.front(), "/version")) {
      return {};
    }
    return Error{ErrorCode::already_exists,
                 "this machine belongs to another cluster, or has missed a rotation of the CA. "
                 "Run `synod leave` first; to join this cluster again, delete " +
                     paths_.certificate};
  }

  Result<http::Response> request_ca() {
    http::Client client(session_.lane(), session_.machine().network(),
                        {.tls = {.authority_path = "*"}});
    http::Request request;
    request.target = std::string(nodes::nodes_route) + "/ca";
    Result<http::Response> answer = Error{ErrorCode::closed, "interrupted"};
    const auto call = client.request(master_, request, {}, [&](Result<http::Response> result) {
      answer = std::move(result);
      session_.machine().stop();
    });
    session_.turn();
    return answer;
  }

  // Nothing secret is sent before the server has proved that the token's CA has signed for it.
  Result<std::string> fetch_root() {
    Deadline deadline = session_.deadline(master_restart_timeout);
    Result<http::Response> answer = request_ca();
    while (!answer && !deadline.has_passed() && session_.wait(Duration::millis(300))) {
      answer = request_ca();
    }
    if (!answer) {
      return Error{
          ErrorCode::unreachable,
          fmt::format("no master answers over TLS at {} ({}). HOST must be a control plane "
                      "node, with TCP ports 2181 and 5050 open to this machine",
                      target_.masters.front(), answer.error().message)};
    }
    if (answer->status != 200) {
      return Error{ErrorCode::refused,
                   "this cluster accepts no join tokens while access control "
                   "is off, or if `synod join` has not created it"};
    }
    std::string root = pinned_root(answer->body);
    if (root.empty()) {
      return Error{ErrorCode::permission_denied,
                   master_.host +
                       " does not have the CA that the token names: the token is of "
                       "another cluster, or older than a rotation of the CA"};
    }
    return root;
  }

  // The master must see this machine's own address. HOST stays if it is no certified name.
  Status bypass_load_balancer() {
    http::Request request;
    request.target = std::string(nodes::nodes_route) + "/ca";
    const auto answer = session_.call(named_, request, Duration::seconds(5));
    const std::string address(answer ? answer->headers.get(master_address_header) : "");
    return address.empty() ? Status() : use_master({address, joined_master_port});
  }

  // The agent does it, and needs no token for that.
  void await_renewal() {
    Deadline deadline = session_.deadline(expired_renewal_timeout);
    while (!check_unexpired(paths_.certificate, session_.lane().wall()) && !deadline.has_passed() &&
           session_.wait(Duration::millis(300))) {
    }
  }

  // Why the master cannot reach the agent, which may be restarting for a new role; empty if it can.
  Result<std::string> probe_agent() {
    Deadline deadline = session_.deadline(agent_probe_timeout);
    for (;;) {
      SYNOD_TRY_ASSIGN(const json::Value probed, ask_self("probe"));
      std::string why(probed["problem"].as_string());
      if (why.empty() || deadline.has_passed() || !session_.wait(Duration::millis(300))) {
        return why;
      }
    }
  }

  Result<json::Value> ask_for_certificate(const json::Value& request) {
    SYNOD_TRY_ASSIGN(json::Value answer, ask_controller(session_, target_, "join", request));
    const std::string pem(answer["certificates"].as_string());
    const auto chain = machine::certificates_in(pem);
    if (!chain.empty() && machine::is_revoked(machine::revocations_in(pem), chain.front())) {
      return Error{ErrorCode::refused,
                   "the master has issued a revoked certificate. Its clock may be wrong; repeat "
                   "the command"};
    }
    return answer;
  }

  Status enroll() {
    if (!token_) {
      return Error{ErrorCode::permission_denied,
                   "the cluster does not accept this machine's certificate: pass --token with a "
                   "token of `synod node token`"};
    }
    SYNOD_TRY_ASSIGN(const std::string root, fetch_root());
    const std::string root_file = paths_.certificate + ".ca";
    SYNOD_TRY(write_secret(root_file, root));
    session_.reach_members_by(root_file);
    SYNOD_TRY(bypass_load_balancer());
    const auto names = own_host_names(session_.machine().host(), host_);
    SYNOD_TRY_ASSIGN(const machine::KeyPair pair, machine::make_key());
    // A machine that had another address keeps its names by this.
    const std::string signature =
        machine::sign_text(read_content(paths_.certificate).value_or(""), pair.public_key)
            .value_or("");
    const auto answer = ask_for_certificate(
        json::Value::object({{"token", to_string(*token_)},
                             {"host", host_},
                             {"public_key", pair.public_key},
                             {"certificates", own_certificates()},
                             {"signature", access::to_base64url(signature)},
                             {"names", json::Value::Array(names.begin(), names.end())}}));
    SYNOD_TRY(disk_.remove(root_file));
    SYNOD_TRY(answer);
    SYNOD_TRY(write_secret(paths_.certificate,
                           pair.key + std::string((*answer)["certificates"].as_string()),
                           paths_.user()));
    session_.reach_members_by(paths_.certificate);
    const auto own = machine::certificates_in(own_certificates());
    if (!own.empty() && !std::ranges::contains(own.front().hosts, names.front())) {
      stdio::println(
          " note     its certificate lacks the host name {}, which is taken or not valid",
          names.front());
      const bool is_valid = CertifiedNames().claim(host_, {names.front()});
      SYNOD_TRY(choose_node_name(session_, is_valid && paths_.has_units(), host_));
    }
    return {};
  }

  Result<json::Value> await_role() {
    Deadline deadline = session_.deadline(role_timeout);
    for (;;) {
      SYNOD_TRY_ASSIGN(json::Value role, ask_self("hello"));
      const bool is_registered = role["registered"].as_bool();
      if (is_registered &&
          (role["number"].as_int() == 0 ? !role["needed"].as_bool() : role["works"].as_bool())) {
        // Until the votes are given, the loss of the first machine would end the cluster.
        if (!role["vote_due"].as_bool()) {
          return role;
        }
        if (deadline.has_passed()) {
          stdio::println(stderr, " warning: its coordinator does not vote yet; see `synod nodes`");
          return role;
        }
      } else if (deadline.has_passed()) {
        return Error{ErrorCode::timed_out,
                     is_registered ? "joined, but its control plane servers do not work yet; "
                                     "`synod nodes` in the cluster says why"
                                   : "started, but its agent has not registered; see its log. It "
                                     "needs TCP ports 2181 and 5050 of all control plane nodes"};
      }
      if (!session_.wait(Duration::millis(300))) {
        return Error{ErrorCode::closed, "interrupted; the servers keep joining"};
      }
    }
  }

  Session& session_;
  ports::Disk& disk_;
  const JoinFlags& flags_;
  const NodePaths& paths_;
  std::optional<nodes::JoinToken> token_;
  std::string host_;
  std::string named_;  // HOST, not resolved
  ports::HostPort master_;
  Target target_;
};

}  // namespace

Status join_by_token(Session& session, const JoinFlags& flags, const NodePaths& paths) {
  return TokenJoin(session, flags, paths).run();
}

}  // namespace synod::cli
