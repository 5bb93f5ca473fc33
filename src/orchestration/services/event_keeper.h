// Stores the leader's events, a few seconds after they happen, and loads those of earlier leaders.
// It also notes when a condition begins. Nothing else waits for it.
//
// Source   docs/decisions/scheduler.md.
// Threads  Confined to its Lane.
// Memory   Borrows the store and the notes.
#pragma once

#include <functional>
#include <optional>
#include <set>

#include "orchestration/conditions/condition.h"
#include "orchestration/operations/store.h"
#include "orchestration/services/explain/notes.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services {

class EventKeeper {
 public:
  EventKeeper(ports::Lane& lane, operations::VersionedStore& store, Notes& notes,
              std::function<conditions::Conditions()> conditions)
      : lane_(lane), store_(store), notes_(notes), conditions_(std::move(conditions)) {}

  void lead() { load(0); }

 private:
  void load(std::size_t shard);
  void tick();
  void note_conditions();
  void save(std::size_t shard);

  ports::Lane& lane_;
  operations::VersionedStore& store_;
  Notes& notes_;
  const std::function<conditions::Conditions()> conditions_;
  std::optional<std::set<std::string>> holding_;  // keys of conditions
  std::set<std::size_t> unsaved_;
  std::set<std::size_t> saving_;
  std::size_t next_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::services
