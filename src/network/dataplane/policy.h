// Keeps the kernel's network policy (policy_rules.h) in step with the table and with this machine's
// tasks, and tells whom it has refused. The rules outlast this process.
//
// Namespaces are closed while all nodes are in the tunnel: only it proves where a packet is from.
//
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "network/dataplane/command.h"
#include "network/dataplane/policy_rules.h"
#include "network/dataplane/tunnel_plan.h"
#include "network/names/directory.h"
#include "network/names/port_reports.h"
#include "platform/base/backoff.h"

namespace synod::dataplane {

class Policy final : public names::DirectoryListener {
 public:
  Policy(ports::Lane& lane, ports::Processes& processes, names::Directory& directory,
         PolicyMachine machine);
  ~Policy() override;

  // Nothing changes in the kernel before both are known.
  void set_tasks(std::vector<TaskNetwork> tasks);
  void set_tunnel(const TunnelPlan& tunnel);
  // Somebody else may have changed the rules.
  void repair();
  std::vector<names::PortFailure> failures(std::size_t count_max) const;

  // Leaves the rules to a successor.
  void freeze();
  // Removes them, unless frozen. `done` is called on a later turn.
  void uninstall(std::function<void()> done);

  void on_change(const names::core::Change& change) override;
  void on_replaced() override { apply_soon(); }

 private:
  void apply_soon();
  void apply();
  void on_applied(const Status& status, Instant began);
  void read_denials();
  std::optional<names::PortFailure> report_of(const Denial& denial) const;

  ports::Lane& lane_;
  ports::Processes& processes_;
  names::Directory& directory_;
  const PolicyMachine machine_;
  std::optional<std::vector<TaskNetwork>> tasks_;
  std::set<std::string> local_paths_;
  std::optional<std::set<std::string>> peers_;
  bool all_are_in_tunnel_ = false;
  PolicyPlan plan_;
  std::string installed_;  // the last input of nft
  std::string failure_;
  std::vector<Denial> denials_;
  bool is_stale_ = false;
  bool is_frozen_ = false;
  Instant rests_until_;
  Backoff backoff_{Duration::millis(100), Duration::seconds(30)};
  std::unique_ptr<Command> command_;
  std::unique_ptr<Command> listing_;
  ports::TimerId apply_timer_;
  ports::TimerId listing_timer_;
};

}  // namespace synod::dataplane
