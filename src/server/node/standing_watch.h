// While no master accepts a node, its agent finds out why: it renews an expired certificate, and
// stops a node that was removed. Silence and refusals stop nothing.
//
// Source   docs/decisions/nodes.md.
// Threads  Confined to its Lane, which may block on the disk.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "coordination/zkclient/connect_string.h"
#include "orchestration/agent/model/options.h"
#include "platform/machine/machine.h"
#include "server/node/node_file.h"
#include "server/node/standing.h"

namespace synod::cli {

class StandingWatch {
 public:
  // Starts `synod node-role` with this flag; `what` completes "it cannot ...".
  using Run = std::function<void(const std::string& what, const std::string& flag)>;

  StandingWatch(machine::Machine& machine, ports::Lane& lane, const agent::Options& options,
                NodePaths paths, Run run);
  ~StandingWatch() { lane_.cancel(timer_); }
  StandingWatch(const StandingWatch&) = delete;
  StandingWatch& operator=(const StandingWatch&) = delete;

  // Whether a master has answered the node's last request.
  void set_accepted(bool is_accepted) { is_accepted_ = is_accepted; }

 private:
  void check_after(Duration delay);
  void check();
  std::vector<std::string> control_plane() const;
  void act(const Standing& standing);

  ports::Disk& disk_;
  ports::Lane& lane_;
  const NodePaths paths_;
  const zkclient::ConnectString given_;
  const std::shared_ptr<zkclient::Roster> roster_;
  const Run run_;
  StandingQuery query_;
  ports::TimerId timer_;
  Duration backoff_;
  bool is_accepted_ = false;
  Standing::Kind logged_ = Standing::Kind::unknown;
};

}  // namespace synod::cli
