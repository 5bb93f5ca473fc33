// Keeps one namespace from filling the disk of the work directory (--disk_guard). It measures only
// while the disk is low, and deletes nothing.
//
// Source   docs/quotas.md, "Nodes' disks".
// Threads  Confined to the main Lane; reads files on the journal Lane.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "orchestration/agent/core/core.h"
#include "orchestration/agent/os/program.h"
#include "orchestration/agent/runner/disk_ledger.h"
#include "orchestration/containerizer/plan.h"

namespace synod::agent {

class DiskGuard {
 public:
  // `options` and `core` must outlive it. `report` hears LimitReached.
  DiskGuard(const LauncherPorts& ports, const containerizer::Options& options,
            const core::Core& core, std::map<std::string, std::string> environment,
            std::function<void(core::EventBody)> report);

  void on_space(const ports::Space& space, bool has_access_control);
  // Why it may not start; empty if it may.
  std::string admit(const core::ExecutorSpec& executor);
  // Why no image or archive may be stored; empty if it may.
  std::string why_no_transfers() const;

 private:
  struct Account {
    const char* unit = "";  // as an option of du
    DiskLedger ledger = {};
  };

  void look();
  void measure(Account& account, const DiskLedger::Sizes& due);
  void stop(const std::map<std::string, std::string>& containers);

  LauncherPorts ports_;
  const containerizer::Options& options_;
  const core::Core& core_;
  const std::map<std::string, std::string> environment_;
  const std::function<void(core::EventBody)> report_;
  bool is_enabled_ = false;
  std::array<Account, 2> accounts_{{{"--block-size=1"}, {"--inodes"}}};
  std::unique_ptr<Program> du_;
  ports::Scope scope_;
};

}  // namespace synod::agent
