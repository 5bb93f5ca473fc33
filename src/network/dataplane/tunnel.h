// Keeps the kernel's WireGuard device, routes and rules in step with the agents in the table
// (tunnel_plan.h). The table is kept on disk, so after a boot this needs no control plane.
//
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "network/dataplane/command.h"
#include "network/dataplane/tunnel_plan.h"
#include "network/names/directory.h"
#include "platform/ports/network.h"

namespace synod::dataplane {

class Tunnel final : public names::DirectoryListener {
 public:
  struct Host {
    ports::Lane& lane;
    ports::Network& network;
    ports::Processes& processes;
    std::vector<std::string> environment;  // of wireguard-go: NAME=VALUE
    std::function<void(const TunnelPlan&)> applied;
    std::function<void(const TunnelPlan&)> planned;  // before that, also if it then fails
  };

  Tunnel(Host host, names::Directory& directory, TunnelOptions options);
  ~Tunnel() override;

  const TunnelPlan& plan() const { return plan_; }
  // Something has removed rules of ours.
  void repair() { apply_later(Duration()); }
  // Leaves it to a successor.
  void freeze();
  bool is_frozen() const { return is_frozen_; }
  // Removes it, unless frozen. `done` is called on a later turn.
  void uninstall(std::function<void()> done);

  void on_change(const names::core::Change& change) override;
  void on_replaced() override { apply_later(Duration()); }

 private:
  void apply_later(Duration delay);
  void apply();
  void on_applied(const Status& status);
  void check_device();

  const Host host_;
  names::Directory& directory_;
  const TunnelOptions options_;
  TunnelPlan plan_;
  Instant departure_at_;  // the last one; a predecessor may have seen one just now
  std::string failure_;
  bool is_stale_ = false;
  bool is_frozen_ = false;
  std::unique_ptr<Command> command_;
  ports::TimerId apply_timer_;
  ports::TimerId check_timer_;
};

}  // namespace synod::dataplane
