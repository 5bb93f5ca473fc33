// How a client proves who it is once it has a session: by an auth request, or by a SASL login.
#include <algorithm>

#include "coordination/coordinator/messages/task_peer.h"
#include "coordination/coordinator/zookeeper/authentication.h"
#include "coordination/coordinator/zookeeper/connection.h"
#include "coordination/coordinator/zookeeper/digest_md5.h"
#include "coordination/coordinator/zookeeper/rights.h"
#include "platform/ports/entropy.h"

namespace synod::coordinator {
namespace {

// Bounds what one connection can make every write of its carry.
constexpr std::size_t identities_max = 64;

}  // namespace

// At once, so that what was sent behind it has them; the reply keeps its place.
bool EdgeConnection::add_identities(std::vector<zkwire::Id> ids) {
  if (identities_.size() + ids.size() > identities_max) {
    return false;
  }
  for (zkwire::Id& id : ids) {
    if (!std::ranges::contains(identities_, id)) {
      identities_.push_back(std::move(id));
    }
  }
  return true;
}

// Its token was verified when the connection was admitted.
void EdgeConnection::log_in_as_task() {
  const ports::Peer& peer = stream_->peer();
  const RightsLogin login{"", std::string(task_of(peer)),
                          std::int64_t{peer.certificate_expires_s} * 1000};
  static_cast<void>(add_identities(ids_of_task(login.task_of)));
  door_.rights_logins()[id_].push_back(login);
}

// The connection stays, and with it the session and its ephemeral nodes: a client that connects
// again with a revoked token would be told AuthFailed, which ends its session.
void EdgeConnection::drop_revoked_identities() {
  std::vector<zkwire::Id> valid;
  edge().with_state([&](const znode::State& state) {
    std::erase_if(door_.rights_logins()[id_], [&](const RightsLogin& login) {
      const auto ids = rights_identities(state.tree(), edge().options().auth.rights, login,
                                         edge().lane().wall());
      if (ids) {
        valid.append_range(*ids);
      }
      return !ids;
    });
  });
  std::erase_if(identities_, [&valid](const zkwire::Id& id) {
    return id.scheme == "synod" && !std::ranges::contains(valid, id);
  });
}

// The answer has the request's xid: -4 from most clients, a number of its own from go-zookeeper.
void EdgeConnection::take_auth(const zkwire::RequestHeader& header, ByteView body) {
  const Result<zkwire::Request> request = zkwire::decode_request_body(zkwire::OpCode::auth, body);
  std::optional<std::vector<zkwire::Id>> ids;
  const auto* asked = request ? &std::get<zkwire::AuthRequest>(request.value()) : nullptr;
  if (const std::string& rights = edge().options().auth.rights;
      asked != nullptr && asked->scheme == "synod" && !rights.empty()) {
    RightsLogin login;
    edge().with_state([&](const znode::State& state) {
      login = rights_login(state.tree(), rights, asked->auth.value_or(""), edge().lane().wall());
      ids = rights_identities(state.tree(), rights, login, edge().lane().wall());
    });
    if (phase_ != Phase::open) {
      return;
    }
    std::vector<RightsLogin>& logins = door_.rights_logins()[id_];
    std::erase(logins, login);
    if (logins.size() >= identities_max) {
      ids.reset();
    } else if (ids) {
      logins.push_back(std::move(login));
    }
  } else if (asked != nullptr) {
    ids = authenticate(*asked, address_identity(address().host).id,
                       {edge().options().digest_enabled, edge().options().super_digest,
                        edge().options().auth.digest_algorithm});
  }
  const bool added = ids.has_value() && add_identities(*std::move(ids));
  edge().stats().auth_failed += added ? 0 : 1;
  push_ready(header, 0, added ? zkwire::Code::ok : zkwire::Code::auth_failed, zkwire::EmptyReply{},
             !added);
}

// An empty token asks for a challenge, the next one answers it.
void EdgeConnection::take_sasl(const zkwire::RequestHeader& header, ByteView body) {
  const ClientAuth& auth = edge().options().auth;
  const Result<zkwire::Request> request = zkwire::decode_request_body(zkwire::OpCode::sasl, body);
  const Bytes token =
      request ? std::get<zkwire::SaslRequest>(request.value()).token.value_or("") : "";
  if (request && edge().options().kerberos != nullptr) {
    take_kerberos(header, token);
    return;
  }
  if (request && token.empty() && !auth.logins.empty()) {
    push_ready(header, 0, zkwire::Code::ok,
               zkwire::SaslReply{digest_challenge(edge().open_challenge(id_))}, false);
    return;
  }
  const std::string nonce = edge().close_challenge(id_);
  const auto login = nonce.empty() ? std::nullopt : check_digest(token, nonce, auth.logins);
  if (login.has_value() && add_identities(login_identities(login->user, auth))) {
    push_ready(header, 0, zkwire::Code::ok, zkwire::SaslReply{login->proof}, false);
    return;
  }
  refuse_login(header, "");
}

// What the client says is worked on elsewhere; nothing that stands behind it is read meanwhile.
void EdgeConnection::take_kerberos(const zkwire::RequestHeader& header, Bytes token) {
  work_->logs_in = true;
  edge().kerberos_login(id_).hear(std::move(token),
                                  [this, header](Result<ports::KerberosStep> step) {
                                    answer_kerberos(header, std::move(step));
                                  });
}

void EdgeConnection::answer_kerberos(const zkwire::RequestHeader& header,
                                     Result<ports::KerberosStep> step) {
  if (phase_ != Phase::open || work_ == nullptr) {
    return;
  }
  work_->logs_in = false;
  edge().make_ready(id_);
  if (step && step->principal.empty()) {
    push_ready(header, 0, zkwire::Code::ok, zkwire::SaslReply{std::move(step->token)}, false);
  } else {
    const ClientAuth& auth = edge().options().auth;
    const auto ended = edge().end_kerberos_login(id_);
    const auto user =
        !step ? std::nullopt
              : kerberos_user(step->principal, edge().options().kerberos->default_realm(), auth);
    if (user.has_value() && add_identities(login_identities(*user, auth))) {
      push_ready(header, 0, zkwire::Code::ok, zkwire::SaslReply{}, false);  // by none it knows
    } else {
      refuse_login(header, step ? ": " + step->principal + " belongs to another realm"
                                : ": " + step.error().message);
    }
  }
  edge().wake();
}

void EdgeConnection::refuse_login(const zkwire::RequestHeader& header, const std::string& why) {
  const ClientAuth& auth = edge().options().auth;
  ++edge().stats().auth_failed;
  edge().lane().log().warning("edge", "{} failed to log in by SASL{}", ports::to_string(address()),
                              why);
  const bool required = auth.required.contains("sasl");
  if (auth.keeps_failed_sasl && !required) {
    push_ready(header, 0, zkwire::Code::ok, zkwire::SaslReply{}, false);
    return;
  }
  push_ready(header, 0,
             required ? zkwire::Code::session_closed_require_sasl_auth : zkwire::Code::auth_failed,
             zkwire::SaslReply{}, true);
}

}  // namespace synod::coordinator
