// Takes the stored volume operations through their steps, while this scheduler leads. Each step is
// stored before it begins, and may be repeated.
//
// Threads  Confined to its Lane.
// Memory   Borrows the core, the agents and the store.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "orchestration/controllers/volumes/transfers.h"
#include "orchestration/services/records/record_store.h"

namespace synod::services::volume_ops {

class Keeper {
 public:
  struct Callbacks {
    std::function<void(const core::Event&)> submit;
    std::function<bool()> leads;
  };

  Keeper(ports::Lane& lane, const core::Core& core, Agents& agents, Callbacks callbacks)
      : lane_(lane), core_(core), agents_(agents), callbacks_(std::move(callbacks)) {}

  // `stored`: empty if there is no record.
  void lead(RecordStore& store, const Bytes& stored);
  // What the core has done.
  void see(const core::Effect& effect);

  const Records& records() const { return records_; }

  // Calls back once it is stored. busy if another one is under way for that app or volume.
  Status begin(Operation operation, const std::function<void(const Operation&)>& stored);
  // Its client is still there.
  void touch(const std::string& id);
  // Piece number `number` of a backup or an upload. Parts follow each other, and an empty piece
  // ends one.
  void exchange(const std::string& id, std::uint64_t number, Bytes piece,
                const Transfers::Piece& done);
  // busy once data is being replaced.
  Status cancel(const std::string& id);

 private:
  // What is known of an operation besides its record.
  struct Run {
    Run(Agents& agents, const Operation& operation, Instant now)
        : transfers(agents, operation), client_at(now), progress_at(now) {}

    Transfers transfers;
    bool is_busy = false;
    bool is_storing = false;
    Instant client_at;
    Instant progress_at;
    Instant not_before;
    std::uint64_t pieces = 0;
    std::size_t next = 0;  // of its parts or sites
    ports::Scope scope;
  };

  void tick();
  void wake();
  void step(Operation& operation, Run& run);
  void stop(Operation& operation, Run& run);
  void copy(Operation& operation, Run& run);
  void commit(Operation& operation, Run& run);
  void clean(Operation& operation, Run& run);
  void resume(Operation& operation, Run& run);

  const core::Core::Entry* entry_of(const Operation& operation) const;
  Status check_stayed_stopped(const Operation& operation) const;
  void scale(Operation& operation, Run& run, std::uint32_t instances);
  void place(Operation& operation, Run& run, const Site& site, bool sets_aside,
             const std::function<void()>& then);
  // For a request of the current step: `then` follows its success, and a failure ends or repeats
  // it.
  Agents::Answered attempt(Operation& operation, Run& run, std::function<void(Bytes)> then);
  void advance(Operation& operation, Run& run);
  void fail(Operation& operation, Run& run, const Error& error);
  void store(Run& run);
  void forget_old();

  ports::Lane& lane_;
  const core::Core& core_;
  Agents& agents_;
  const Callbacks callbacks_;
  RecordStore* store_ = nullptr;
  std::optional<Error> unreadable_;
  Records records_;
  std::map<std::string, std::unique_ptr<Run>> runs_;
  std::map<std::uint64_t, Agents::Answered> requests_;     // to the core
  std::uint64_t requests_made_ = std::uint64_t{1} << 60U;  // apart from the numbers of the API's
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::services::volume_ops
