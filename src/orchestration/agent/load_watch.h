// Takes revocable resources back while the machine's load is too high: it ends all executors that
// hold any.
//
// Source   Mesos 1.11, slave/qos_controllers/load.cpp; docs/oversubscription.md.
// Threads  Confined to the main Lane; reads the load on the files' Lane.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "orchestration/agent/core/core.h"
#include "orchestration/agent/model/options.h"
#include "orchestration/agent/os/launcher_ports.h"
#include "platform/ports/scope.h"

namespace synod::agent {

// By the text of /proc/loadavg, in words for the tasks' last update; nullopt: it is not too high.
std::optional<std::string> why_overloaded(const Oversubscription& options,
                                          const std::string& loadavg);

class LoadWatch {
 public:
  // Hears LimitReached.
  using Report = std::function<void(core::EventBody)>;

  // `options` and `core` must outlive it.
  LoadWatch(const LauncherPorts& ports, const Oversubscription& options, const core::Core& core,
            Report report)
      : ports_(ports), options_(options), core_(core), report_(std::move(report)) {}

  // As often as usage is measured.
  void look();
  std::uint64_t executors_ended() const { return executors_ended_; }

 private:
  void end_revocable(const std::string& why);

  LauncherPorts ports_;
  const Oversubscription& options_;
  const core::Core& core_;
  Report report_;
  Instant next_look_;
  std::uint64_t executors_ended_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::agent
