// The records of a restored cluster can lack tasks that still write to their volumes. So the core
// gets an agent's first offer only after the master has listed that agent's tasks.
//
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <utility>

#include "orchestration/services/core/events.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services {

class OfferGate {
 public:
  using Pass = std::function<void(const core::Event&)>;
  using Ask = std::function<void(const core::Reconcile&)>;

  OfferGate(ports::Lane& lane, Pass pass, Ask ask)
      : lane_(lane), pass_(std::move(pass)), ask_(std::move(ask)) {}

  // Everything that the master says.
  void hear(const core::Event& event);

 private:
  void release();
  void ask_about_tasks();

  ports::Lane& lane_;
  const Pass pass_;
  const Ask ask_;
  core::Offers held_;
  std::set<std::string> listed_;  // agents
  std::set<std::string> listing_;
  std::uint64_t round_ = 0;
  ports::Scope retry_;
};

}  // namespace synod::services
