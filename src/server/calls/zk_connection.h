// The connection of one `synod zk` command: the session that the command before it left, or a new
// one. What is worth a word on standard error about getting it is said here.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "coordination/zkclient/client.h"
#include "server/calls/zk_session.h"
#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {

struct ZkConnectionOptions {
  Duration timeout;
  std::string auth;  // scheme:text; empty: none
  // The session may serve the next command too: it has no ephemeral nodes, watches or identities
  // that are this command's alone.
  bool keep = false;
  bool quiet = false;                 // says nothing of how long it took to connect
  ports::Network* network = nullptr;  // nullptr: the machine's
};

class ZkConnection {
 public:
  ZkConnection(Session& session, const Target& target, ZkConnectionOptions options)
      : session_(session), target_(target), options_(std::move(options)) {}

  // Before anything else. unreachable, invalid_argument.
  std::optional<Error> connect();
  // Closes the session, or keeps it for the next command.
  void leave();

  // Precondition: connect() gave no error.
  zkclient::Client& client() { return *client_; }
  ports::Network& network() {
    return options_.network != nullptr ? *options_.network : session_.machine().network();
  }
  // Turns until `done` holds; false after the timeout or Ctrl-C.
  bool turn_until(const std::function<bool()>& done, Duration timeout);

 private:
  std::optional<Error> open(const std::string& servers, zkclient::ClientOptions options);
  void tell();

  Session& session_;
  const Target& target_;
  ZkConnectionOptions options_;
  std::unique_ptr<zkclient::Client> client_;
  std::optional<KeptSession> kept_;  // by an earlier command
  Duration took_;
  bool told_ = false;
};

}  // namespace synod::cli
