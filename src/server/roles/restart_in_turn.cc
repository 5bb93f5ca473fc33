// `synod restart-in-turn`: restarts the package's servers. Machines with a voter take turns by an
// ephemeral znode, which coordinators of every release can hold.
#include <algorithm>
#include <cstdio>

#include "coordination/coordinator/config/zoo_config.h"
#include "server/calls/zk_connection.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/installed.h"
#include "server/config/secret_file.h"
#include "server/processes/join_start.h"
#include "server/session/word.h"

namespace synod::cli {
namespace {

constexpr Duration request_time = Duration::seconds(10);
constexpr Duration start_time = Duration::seconds(60);
constexpr Duration turn_time = Duration::seconds(600);

Status restart_servers(Session& session, bool with_coordinator) {
  std::vector<std::string> command = {"systemctl",      "try-restart", "synod-master",
                                      "synod-services", "synod-agent", "synod-ingress"};
  if (with_coordinator) {
    command.emplace_back("synod-coordinator");
  }
  return run_program(session, command);
}

class Turn {
 public:
  Turn(Session& session, zkclient::ConnectString connect)
      : session_(session), connect_(std::move(connect)) {}

  // Whether this machine has a voter that serves, in an ensemble that can survive its restart.
  bool is_needed() {
    std::string members;
    // Another machine's restart may be causing an election.
    within(request_time, [&] { return connect_to(connect_.servers) && read_members(&members); });
    const std::string config =
        read_content(installed_zoo_config(session_.machine().disk())).value_or("");
    const std::string set = setting_in(config, "myid");
    const std::string number =
        set.empty() ? read_secret(setting_in(config, "dataDir") + "/myid") : set;
    const auto servers = coordinator::parse_members(members).value_or({}).servers;
    for (const coordinator::ServerLine& server : servers) {
      const auto& client = connect_.tls.enabled() ? server.secure_client : server.client;
      ports::HostPort at = client.value_or(ports::HostPort{"::", connect_.servers.front().port});
      at.host = at.host == "::" || at.host == "0.0.0.0" ? server.peer.host : at.host;
      if (!server.observer) {
        (std::to_string(coordinator::number_of(server.id)) == number ? own_ : others_)
            .push_back(at);
      }
    }
    return others_.size() >= 2 && !own_.empty() &&
           within(request_time, [this] { return serving(own_) == 1; });
  }

  // False if the other voters are no quorum.
  bool take() {
    const auto is_quorum = [this] { return 2 * serving(others_) > others_.size() + 1; };
    return within(start_time, [this] { return connect_to(others_); }) &&
           within(turn_time, [this] { return lock(); }) && within(start_time, is_quorum);
  }

  void wait_for_own() {
    within(start_time, [this] { return serving(own_) == 1; });
  }

  void leave() {
    if (connection_ != nullptr) {
      std::exchange(connection_, nullptr)->leave();
    }
  }

 private:
  bool connect_to(const std::vector<ports::HostPort>& servers) {
    leave();
    zkclient::ConnectString connect = connect_;
    connect.servers = servers;
    target_.zk = zkclient::whole_text(connect);
    target_.coordinators.clear();
    for (const ports::HostPort& server : servers) {
      target_.coordinators.push_back(ports::to_string(server));
    }
    session_.reach_coordinators_as(target_.zk);
    const bool has_login = take_login(&connect) && !connect.digest.empty();
    connection_ = std::make_unique<ZkConnection>(
        session_, target_,
        ZkConnectionOptions{request_time, has_login ? "digest:" + connect.digest : "", false,
                            true});
    if (connection_->connect()) {
      connection_.reset();
    }
    return connection_ != nullptr;
  }

  template <typename T>
  std::optional<zkclient::Answer<T>> ask(const std::function<void(zkclient::Done<T>)>& request) {
    const auto answer = std::make_shared<std::optional<zkclient::Answer<T>>>();
    request([answer](zkclient::Answer<T> given) { answer->emplace(std::move(given)); });
    connection_->turn_until([&] { return answer->has_value(); }, request_time);
    return *answer;
  }

  bool read_members(std::string* members) {
    const auto read = ask<zkclient::Data>([this](const auto& done) {
      connection_->client().get_data("/zookeeper/config", nullptr, done);
    });
    if (!read || !read->has_value()) {
      return false;
    }
    *members = (*read)->data;
    return true;
  }

  zkwire::Code create(const std::string& path) {
    const auto made = ask<zkclient::Created>([&](const auto& done) {
      connection_->client().create(path, "", zkclient::CreateMode::ephemeral, done);
    });
    return !made               ? zkwire::Code::connection_loss
           : made->has_value() ? zkwire::Code::ok
                               : made->error().code;
  }

  bool lock() {
    if (connection_ == nullptr && !connect_to(others_)) {
      return false;
    }
    using zkwire::Code;
    // No client can create the first. Coordinators without masters lack its parent.
    Code code = create(connect_.path + ".rights/restart");
    code = code == Code::no_node ? create(connect_.path + ".restart") : code;
    if (code == Code::connection_loss || code == Code::session_expired) {
      leave();  // the znode may be ours
      return false;
    }
    return code != Code::node_exists;  // where it is forbidden, the check of the quorum remains
  }

  std::size_t serving(const std::vector<ports::HostPort>& servers) {
    return static_cast<std::size_t>(std::ranges::count_if(servers, [this](const auto& server) {
      const std::string fields = ask_word(session_, server, "srvr", request_time).value_or("");
      return fields.contains("\nMode: leader") || fields.contains("\nMode: follower");
    }));
  }

  bool within(Duration limit, const std::function<bool()>& holds) {
    const Instant until = session_.lane().now() + limit;
    while (!holds()) {
      if (session_.lane().now() >= until || !session_.wait(Duration::millis(200))) {
        return false;
      }
    }
    return true;
  }

  Session& session_;
  const zkclient::ConnectString connect_;
  Target target_;
  std::unique_ptr<ZkConnection> connection_;
  std::vector<ports::HostPort> own_;
  std::vector<ports::HostPort> others_;
};

}  // namespace

int restart_in_turn_main(const std::vector<std::string>& arguments) {
  Flags flags("restart-in-turn", "restart this machine's servers (internal; run by the package)");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  Session session;
  const auto connect = zkclient::parse_connect_string(installed_zk(session.machine().disk()));
  Turn turn(session, connect ? *connect : zkclient::ConnectString());
  const bool waits =
      connect && run_program(session, {"systemctl", "--quiet", "is-active", "synod-coordinator"}) &&
      turn.is_needed();
  const bool may_restart = !waits || turn.take();
  const Status restarted = restart_servers(session, may_restart);
  if (!may_restart) {
    stdio::println(
        stderr,
        "synod: the coordinator keeps running the old release, because the quorum needs it.\n"
        "       Once the others serve: systemctl restart synod-coordinator");
  } else if (waits) {
    turn.wait_for_own();
  }
  turn.leave();
  return restarted ? exit_success : fail("restart-in-turn", restarted.error());
}

}  // namespace synod::cli
