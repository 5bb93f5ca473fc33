#include "server/calls/ensemble.h"

#include <algorithm>

namespace synod::cli {
namespace {

constexpr Duration ensemble_patience = Duration::seconds(10);

Target ensemble_at(const std::string& zk) {
  Target target;
  target.zk = zk;
  if (const auto connect = zkclient::parse_connect_string(zk); connect) {
    for (const ports::HostPort& server : connect->servers) {
      target.coordinators.push_back(ports::to_string(server));
    }
  }
  return target;
}

}  // namespace

Ensemble::Ensemble(Session& session, const std::string& zk, const std::string& auth)
    : target_(ensemble_at(zk)),
      has_login_(!auth.empty()),
      connection_(session, target_, {ensemble_patience, auth, false, true}) {}

Error Ensemble::no_right() const {
  return Error{
      ErrorCode::permission_denied,
      has_login_
          ? "this is not the password of its super user; the first machine keeps "
            "it in /etc/synod/joined.super, or with --dir in DIR/super"
          : "only its super user may add or remove a coordinator: --auth digest:super:PASSWORD"};
}

Status Ensemble::connect() {
  const auto error = connection_.connect();
  return error ? Status(*error) : Status();
}

template <typename T>
Ensemble::Answered<T> Ensemble::ask(const std::function<void(zkclient::Done<T>)>& request) {
  auto answer = std::make_shared<std::optional<zkclient::Answer<T>>>();
  request([answer](zkclient::Answer<T> a) { answer->emplace(std::move(a)); });
  connection_.turn_until([&] { return answer->has_value(); }, ensemble_patience);
  return answer;
}

namespace {

template <typename T>
Result<T> result_of(const std::optional<zkclient::Answer<T>>& answer) {
  if (!answer.has_value()) {
    return Error{ErrorCode::timed_out, "the coordinator does not respond"};
  }
  if (!answer->has_value()) {
    const zkclient::Failure& why = answer->error();
    return Error{why.code == zkwire::Code::no_node   ? ErrorCode::not_found
                 : why.code == zkwire::Code::no_auth ? ErrorCode::permission_denied
                                                     : ErrorCode::internal,
                 zkclient::to_string(why)};
  }
  return answer->value();
}

}  // namespace

Result<std::string> Ensemble::read(const std::string& path) {
  const auto answer = ask<zkclient::Data>(
      [&](auto done) { connection_.client().get_data(path, nullptr, std::move(done)); });
  SYNOD_TRY_ASSIGN(zkclient::Data node, result_of(*answer));
  return std::move(node.data);
}

Status Ensemble::check_right() {
  constexpr std::int32_t no_version = 1 << 30;
  const auto answer = ask<zkwire::Stat>([&](auto done) {
    connection_.client().set_data("/zookeeper/config", "", no_version, std::move(done));
  });
  const bool refused = answer->has_value() && !(*answer)->has_value() &&
                       (*answer)->error().code == zkwire::Code::no_auth;
  return refused ? Status(no_right()) : Status();
}

Status Ensemble::allow_changes_by(const std::string& identity) {
  using AclAndStat = std::pair<zkwire::AclList, zkwire::Stat>;
  constexpr char path[] = "/zookeeper/config";
  const auto read =
      ask<AclAndStat>([&](auto done) { connection_.client().get_acl(path, std::move(done)); });
  SYNOD_TRY_ASSIGN(AclAndStat now, result_of(*read));
  const zkwire::Acl entry{zkwire::perm::write, {"digest", identity}};
  if (std::ranges::contains(now.first, entry)) {
    return {};
  }
  now.first.push_back(entry);
  const auto written = ask<zkwire::Stat>([&](auto done) {
    connection_.client().set_acl(path, now.first, now.second.aversion, std::move(done));
  });
  SYNOD_TRY(result_of(*written));
  return {};
}

}  // namespace synod::cli
