// Reports to the master that an agent and all its executors have exited, so that their tasks are
// replaced without waiting for the agent's timeout. If no report arrives, that timeout still holds.
//
// Format   docs/formats/dataplane.md.
// Threads  Confined to its Lane.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "platform/http/client.h"
#include "platform/ports/lane.h"
#include "server/dataplane/dataplane_files.h"

namespace synod::cli {

// For the agent, at each registration.
Status keep_abandoned_call(const DataplaneDirectory& directory, const ports::HostPort& master,
                           const Bytes& call);

class AbandonmentWatch {
 public:
  AbandonmentWatch(ports::Lane& lane, ports::Network& network, ports::Processes& processes,
                   const DataplaneDirectory& directory, std::string work_dir,
                   const ports::Tls& tls);

  // About once a second.
  void tick(bool agent_runs);

 private:
  bool executors_may_run();
  void report();

  ports::Lane& lane_;
  ports::Processes& processes_;
  const DataplaneDirectory& directory_;
  const std::string work_dir_;
  http::Client client_;
  std::unique_ptr<http::Call> call_;
  Instant agent_seen_at_;
  std::optional<ports::ProcessId> executor_;  // one that ran at the last look
  int attempts_ = 0;                          // since the agent was seen
};

}  // namespace synod::cli
