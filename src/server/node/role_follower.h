// An agent asks the node controller for its machine's role. When that differs from what runs, or a
// backup is due, a child process does the work: it may restart the agent.
//
// Threads  Confined to its Lane, which may block on the disk.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/agent/model/options.h"
#include "platform/http/client.h"
#include "platform/machine/machine.h"
#include "server/duties/node_duties.h"
#include "server/node/installer.h"
#include "server/node/node_file.h"
#include "server/node/standing_watch.h"

namespace synod::cli {

class RoleFollower {
 public:
  RoleFollower(machine::Machine& machine, ports::Lane& lane, const agent::Options& options,
               const std::string& node_file);
  ~RoleFollower() { lane_.cancel(timer_); }
  RoleFollower(const RoleFollower&) = delete;
  RoleFollower& operator=(const RoleFollower&) = delete;

  void follow(const std::optional<ports::HostPort>& master);

 private:
  void ask_after(Duration delay);
  void ask();
  Duration take(const NodeFile& own, const Result<http::Response>& answer);
  WallTime last_backup() const;
  void run(const std::string& what, const std::vector<std::string>& arguments, Duration retry);

  machine::Machine& machine_;
  ports::Lane& lane_;
  const NodePaths paths_;
  const std::string output_;  // of the child
  const std::string backups_;
  http::Client client_;
  Installer installer_{machine_, lane_, client_, paths_.has_units()};
  NodeDuties duties_{{machine_, lane_, paths_.has_units(), paths_.node_file, paths_.super}};
  std::optional<ports::HostPort> master_;
  std::unique_ptr<http::Call> call_;
  ports::TimerId timer_;
  std::unique_ptr<ports::ProcessWatch> child_;
  bool is_running_ = false;
  std::string problem_;
  std::string failed_;  // what the child could not do
  Instant retry_at_;
  StandingWatch standing_;
};

}  // namespace synod::cli
