// The stored volume operations, each a subject of the runner, and the requests that change them.
//
// Threads  Confined to its Lane.
// Memory   Borrows the core, the agents and the store.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "orchestration/controllers/volumes/actions.h"
#include "orchestration/operations/runner.h"

namespace synod::services::volume_ops {

class Controller final : public operations::Controller {
 public:
  Controller(const operations::Host& host, const core::Core& core, Agents& agents,
             Actions::Submit submit)
      : lane_(host.lane),
        core_(core),
        agents_(agents),
        actions_(host.lane, core, agents, std::move(submit)),
        runner_(host, "volumes", *this) {}

  // `stored`: empty if there is no record.
  void lead(operations::Store& store, const Bytes& stored);
  void on_reply(const core::Reply& reply) { actions_.on_reply(reply); }
  void keep_images(core::Accept* accept) { actions_.keep_images(accept); }

  WallTime wall() const { return lane_.wall(); }
  const Records& records() const { return records_; }
  // Empty if nothing holds it up.
  std::string waits_for(const std::string& id) const;
  std::vector<operations::Summary> summaries() const override;

  // Calls back once it is stored. busy if another one is under way for that app or volume,
  // unless both are backups and it `queues`: then it waits for the other's locks.
  Status begin(Operation operation, bool queues,
               const std::function<void(const Operation&)>& stored);
  // The same callback for one that exists.
  void confirm(const std::string& id, const std::function<void(const Operation&)>& stored);
  // Calls back once all earlier changes of the catalog are durable.
  void when_stored(std::function<void()> stored);
  // Its client is still there.
  void touch(const std::string& id);
  // Piece number `number` of a backup or an upload. Parts follow each other, and an empty piece
  // ends one. One more says that the znodes and keys of a restore are written.
  void exchange(const std::string& id, std::uint64_t number, Bytes piece,
                const Transfers::Piece& done);
  // busy once data is being replaced.
  Status cancel(const std::string& id);

 private:
  // What is known of an operation besides its record.
  struct Run {
    Run(Agents& agents, const Operation& operation, Instant now)
        : transfers(agents, operation), client_at(now) {}

    Transfers transfers;
    bool is_exchanging = false;
    Instant client_at;
    std::uint64_t pieces = 0;
    std::size_t next = 0;  // the part that its client exchanges
    std::string waits_for;
    bool holds_volumes = false;
    bool is_inherited = false;  // from an earlier leader
  };

  operations::Decision decide(const std::string& id, const operations::Progress& progress) override;
  void lock_volumes(const Operation& operation, const View& view);
  operations::Write change(const Operation& next);
  void fail(const Operation& operation, const Error& error);
  void forget_old();
  void end_restore(const Operation& operation);
  // Deletes the copies of the restores that have expired, now and when the next one does.
  void expire_copies();
  void drop_copies(const Operation& operation, const Facts& facts);
  void adopt_project_volumes();

  ports::Lane& lane_;
  const core::Core& core_;
  Agents& agents_;
  Actions actions_;
  std::optional<Error> unreadable_;
  Records records_;
  std::map<std::string, std::unique_ptr<Run>> runs_;
  std::set<std::string> expiring_;  // operations whose agents are being asked
  ports::Scope expiry_;             // of the timer
  operations::Runner runner_;
};

}  // namespace synod::services::volume_ops
