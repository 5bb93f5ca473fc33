#include "cli/data/old_ensemble.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "coordination/coordinator/config/zoo_config.h"
#include "platform/base/input_limits.h"
#include "server/calls/zk_connection.h"

namespace synod::cli {
namespace {

constexpr Duration answer_timeout = Duration::seconds(5);
constexpr Duration ask_interval = Duration::millis(200);
constexpr char config_path[] = "/zookeeper/config";
constexpr char no_observers[] =
    " belongs to a standalone ZooKeeper, which cannot be mirrored: stop it, then run synod import";

bool is_wildcard(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

// `others`: hosts of its servers. One that names itself by no address is at one of them.
void take_servers(const coordinator::ZooConfig& config, const std::vector<std::string>& others,
                  OldEnsemble& ensemble) {
  for (const coordinator::ServerLine& server : config.servers) {
    if (!is_wildcard(server.peer.host)) {
      ensemble.quorum.push_back(server.peer);
      continue;
    }
    for (const std::string& host : others) {
      ensemble.quorum.push_back({host, server.peer.port});
    }
  }
}

}  // namespace

Result<OldEnsemble> ensemble_of_config(Session& session, const std::string& path) {
  SYNOD_TRY_ASSIGN(const Bytes text,
                   ports::read_file(session.machine().disk(), path, limits::zoo_cfg_size));
  SYNOD_TRY_ASSIGN(const coordinator::ZooConfig config, coordinator::parse_zoo_config(text));
  if (config.servers.empty()) {
    return Error{ErrorCode::invalid_argument, path + no_observers};
  }
  OldEnsemble ensemble;
  take_servers(config, {"127.0.0.1"}, ensemble);
  for (const coordinator::ServerLine& server : config.servers) {
    const std::string host = is_wildcard(server.peer.host) ? "127.0.0.1" : server.peer.host;
    const ports::HostPort client =
        server.client.value_or(ports::HostPort{host, config.client_port.value_or(0)});
    if (client.port != 0) {
      ensemble.clients.push_back({is_wildcard(client.host) ? host : client.host, client.port});
    }
  }
  if (config.peers_speak_tls) {
    const coordinator::peer::PeerTls tls = coordinator::peer_tls_of(config);
    ensemble.tls = tls.dial;
    ensemble.checks_hosts = tls.checks_dialled;
  }
  return ensemble;
}

Result<OldEnsemble> ensemble_of_servers(Session& session, const std::string& zk) {
  SYNOD_TRY_ASSIGN(const zkclient::ConnectString connect, zkclient::parse_connect_string(zk));
  session.reach_coordinators_as(zk);
  OldEnsemble ensemble;
  ensemble.clients = connect.servers;
  Target target;
  target.zk = zk;
  std::vector<std::string> hosts;
  for (const ports::HostPort& server : connect.servers) {
    target.coordinators.push_back(to_string(server));
    hosts.push_back(server.host);
  }
  ZkConnection connection(session, target, {answer_timeout, "", false});
  if (const auto error = connection.connect()) {
    return *error;
  }
  std::optional<Result<std::string>> text;
  connection.client().get_data(config_path, nullptr, [&](const auto& answer) {
    text = answer ? Result<std::string>(answer->data)
                  : Result<std::string>(
                        Error{ErrorCode::not_found,
                              std::string(config_path) +
                                  " cannot be read; pass a zoo.cfg of the ensemble with --config"});
  });
  connection.turn_until([&] { return text.has_value(); }, answer_timeout);
  connection.leave();
  if (!text.has_value()) {
    return Error{ErrorCode::unreachable, zk + " does not respond"};
  }
  SYNOD_TRY(*text);
  SYNOD_TRY_ASSIGN(const coordinator::ZooConfig members, coordinator::parse_members(**text));
  if (members.servers.empty()) {
    return Error{ErrorCode::invalid_argument, zk + no_observers};
  }
  take_servers(members, hosts, ensemble);
  return ensemble;
}

Modes ask_modes(Session& session, const std::vector<ports::HostPort>& clients) {
  Modes modes;
  for (const ports::HostPort& server : clients) {
    const auto answer = ask_word(session, server, "srvr", answer_timeout);
    const std::string text = answer ? *answer : answer.error().message;
    if (text.contains("Mode: leader")) {
      modes.leader = to_string(server);
    } else if (text.contains("Mode: follower")) {
      modes.followers.push_back(server);
    } else if (!text.contains("Mode: observer")) {
      modes.others += (modes.others.empty() ? "" : "; ") + to_string(server) + ": " +
                      text.substr(0, text.find('\n'));
    }
  }
  return modes;
}

FrozenWatch::FrozenWatch(Session& session, const std::vector<ports::HostPort>& servers)
    : session_(session), servers_(servers) {
  ask();
}

void FrozenWatch::ask() {
  questions_.clear();
  for (const ports::HostPort& server : servers_) {
    questions_.push_back(std::make_unique<WordQuestion>(session_, server, "srvr", answer_timeout));
  }
  since_ = session_.lane().now();
}

// One that is dead agrees to nothing either.
bool FrozenWatch::all_silent() {
  const bool silent = std::all_of(questions_.begin(), questions_.end(), [](const auto& question) {
    return !question->answer().has_value() || !question->answer()->has_value();
  });
  if (!silent && session_.lane().now() - since_ >= ask_interval) {
    ask();
  }
  return silent;
}

}  // namespace synod::cli
