#include "cli/auth/rights_record.h"

#include <fmt/format.h>

#include <memory>
#include <optional>

#include "coordination/election/election.h"
#include "coordination/zkclient/connect_string.h"
#include "orchestration/rights/api.h"
#include "orchestration/rights/keeper.h"
#include "orchestration/rights/plans.h"
#include "server/calls/zk_connection.h"
#include "server/config/content.h"
#include "server/config/secret_file.h"

namespace synod::cli {
namespace {

constexpr Duration record_patience = Duration::seconds(10);
constexpr char masters_path[] = "/mesos";

// As this machine's masters were told it; it may name a file.
std::string zk_of_masters(const Target& target) {
  constexpr std::string_view flag = "--zk=";
  constexpr std::string_view scheme = "file://";
  for (const ClusterProcess* master :
       target.file ? target.file->of_role("master") : std::vector<const ClusterProcess*>()) {
    for (const std::string& word : master->command) {
      if (word.starts_with(flag)) {
        const std::string value = word.substr(flag.size());
        return value.starts_with(scheme) ? read_secret(value.substr(scheme.size())) : value;
      }
    }
  }
  return "";
}

// "user:password"; empty if this user has none.
Result<zkclient::ConnectString> with_credentials(const Target& target, const std::string& typed) {
  for (const std::string& text : {typed, zk_of_masters(target), target.zk}) {
    auto connect = zkclient::parse_connect_string(text);
    if (connect && take_login(&*connect) && !connect->digest.empty()) {
      return connect;
    }
  }
  return Error{ErrorCode::permission_denied,
               "the credentials for the cluster state were not found. Run this as root on a "
               "machine with a master, or pass them: --zk 'zk://USER:PASSWORD@HOST:2181/mesos'"};
}

}  // namespace

Status open_rights_record(Session& session, const Target& target, const std::string& zk,
                          const std::string& local) {
  SYNOD_TRY_ASSIGN(const zkclient::ConnectString connect, with_credentials(target, zk));
  const std::string path =
      (connect.path.empty() ? masters_path : connect.path) + std::string(rights::records_path);
  ZkConnection connection(
      session, target,
      {record_patience, "digest:" + connect.digest, /*keep=*/false, /*quiet=*/true});
  if (auto error = connection.connect()) {
    return *std::move(error);
  }
  std::optional<Status> done;
  connection.client().get_data(path + "/" + rights::nodes_record, nullptr,
                               [&done](const zkclient::Answer<zkclient::Data>& nodes) {
                                 done = nodes ? rights::may_turn_off(nodes->data)
                                              : Status();  // else the write says why
                               });
  connection.turn_until([&done] { return done.has_value(); }, record_patience);
  if (const Status allowed = std::exchange(done, std::nullopt)
                                 .value_or(Error{ErrorCode::timed_out, "no coordinator answers"});
      !allowed) {
    connection.leave();
    return allowed;
  }
  rights::Keeper keeper(session.lane(), connection.client(), path,
                        election::private_acl_for(connect), [](const auto&) {});
  keeper.start();
  rights::Asker owner;
  owner.is_open = true;  // the registry itself judges
  owner.now_ms = session.lane().wall().millis;
  keeper.change(rights::to_state(access::State::open, "", "", 0, owner, local),
                [&done](const Status& status) { done = status; });
  connection.turn_until([&done] { return done.has_value(); }, record_patience);
  connection.leave();
  return done.value_or(
      Error{ErrorCode::permission_denied,
            fmt::format(
                "cannot write below {}: check that these are the credentials for the cluster state",
                path)});
}

}  // namespace synod::cli
