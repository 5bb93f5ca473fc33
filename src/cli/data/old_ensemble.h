// The ZooKeeper ensemble that `synod mirror` listens to: where its servers are, and which of them
// can still agree on anything.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "platform/base/result.h"
#include "platform/ports/address.h"
#include "platform/ports/tls.h"
#include "server/session/session.h"
#include "server/session/word.h"

namespace synod::cli {

struct OldEnsemble {
  std::vector<ports::HostPort> quorum;   // the first port of each server.N
  std::vector<ports::HostPort> clients;  // where clients are served
  ports::Tls tls;                        // between the servers
  bool checks_hosts = true;
};

// What a zoo.cfg of one of its servers says.
Result<OldEnsemble> ensemble_of_config(Session& session, const std::string& path);
// What /zookeeper/config says, asked of one of these.
Result<OldEnsemble> ensemble_of_servers(Session& session, const std::string& zk);

struct Modes {
  std::string leader;  // host:port for clients; empty: none answers so
  std::vector<ports::HostPort> followers;
  std::string others;  // what those say or fail to say that are neither, and are no observers
};
Modes ask_modes(Session& session, const std::vector<ports::HostPort>& clients);

// Whether these servers are stopped. Each is asked something; one that runs answers within
// milliseconds.
class FrozenWatch {
 public:
  FrozenWatch(Session& session, const std::vector<ports::HostPort>& servers);

  // Somebody has answered since; then all are asked again.
  bool all_silent();
  // Since when none has.
  Instant since() const { return since_; }

 private:
  void ask();

  Session& session_;
  const std::vector<ports::HostPort>& servers_;
  std::vector<std::unique_ptr<WordQuestion>> questions_;
  Instant since_;
};

}  // namespace synod::cli
