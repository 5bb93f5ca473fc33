// Reports what the agent's probe of the machine's firewall has found blocked for containers.
//
// Threads  Confined to its Lane.
#pragma once

#include "network/dataplane/command.h"
#include "network/names/core/table.h"
#include "network/names/port_reports.h"

namespace synod::dataplane {

class FirewallProbe {
 public:
  using IsLocal = std::function<bool(const names::core::Instance&)>;

  FirewallProbe(ports::Lane& lane, ports::Processes& processes, const names::core::Table& table,
                IsLocal is_local);

  // One for each app that has a container here.
  std::vector<names::PortFailure> failures(std::size_t count_max) const;

 private:
  void probe();

  ports::Lane& lane_;
  ports::Processes& processes_;
  const names::core::Table& table_;
  const IsLocal is_local_;
  std::map<std::string, std::string> containers_;  // by app, the address of one
  std::string reason_;                             // "": nothing is blocked
  std::unique_ptr<Command> command_;
  ports::Scope scope_;
};

}  // namespace synod::dataplane
