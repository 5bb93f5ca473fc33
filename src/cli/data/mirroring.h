// A mirror at work: its Follower and its Store on Lanes of their own, and how they stand.
//
// Threads  The main thread's; the Session must turn for progress() to change.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "cli/data/old_ensemble.h"
#include "coordination/mirror/follower.h"
#include "coordination/mirror/keeper.h"
#include "coordination/mirror/store.h"
#include "server/session/session.h"

namespace synod::cli {

class Mirroring {
 public:
  // Goes on with what is in the directory.
  static Result<std::unique_ptr<Mirroring>> begin(Session& session, const std::string& directory,
                                                  const OldEnsemble& ensemble);
  ~Mirroring();
  Mirroring(const Mirroring&) = delete;
  Mirroring& operator=(const Mirroring&) = delete;

  const mirror::Progress& progress() const { return progress_; }
  // The disk's, after which nothing is mirrored.
  const std::optional<Error>& failure() const { return failure_; }

  // The end: stops listening.
  Result<znode::State> took_all();

 private:
  Mirroring(Session& session, std::unique_ptr<ports::DirectoryLock> lock);
  void stop();

  machine::Machine& machine_;
  std::unique_ptr<ports::DirectoryLock> lock_;
  ports::Lane& listener_;
  ports::Lane& tree_;
  std::unique_ptr<mirror::Follower> follower_;  // the listener's
  std::unique_ptr<mirror::Store> store_;        // the tree's, as the keeper
  std::unique_ptr<mirror::Keeper> keeper_;
  mirror::Progress progress_;
  std::optional<Error> failure_;
};

}  // namespace synod::cli
