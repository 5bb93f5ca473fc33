// One controller's part of the record that holds all locks. Masters and app schedulers change that
// record by version. A lock belongs to an operation, not to a session, so it outlives a leader.
//
// Source   docs/formats/operations.md.
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "orchestration/operations/core/locks.h"
#include "orchestration/operations/store.h"
#include "platform/base/backoff.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::operations {

inline constexpr char locks_record[] = "locks";

Bytes encode_grants(const std::vector<Grant>& grants);
Result<std::vector<Grant>> decode_grants(const Bytes& text);

class LockTable {
 public:
  LockTable(ports::Lane& lane, VersionedStore& store, std::string controller,
            std::function<void(const std::string& subject)> granted)
      : lane_(lane), store_(store), granted_(std::move(granted)), demand_{std::move(controller)} {}

  // These keep the locks of the last leader until their first claim(). Other locks are orphans.
  void inherit(std::set<std::string> subjects);
  // Replaces the subject's claims.
  void claim(const std::string& subject, const std::vector<Claim>& claims);

  std::vector<Claim> claimed(const std::string& subject) const;
  std::vector<Claim> held(const std::string& subject) const;
  std::string wait_of(const std::string& operation) const;

 private:
  void update();
  void apply(const Result<VersionedStore::Record>& record);
  void finish(Result<Allocation> stored);

  ports::Lane& lane_;
  VersionedStore& store_;
  const std::function<void(const std::string&)> granted_;
  Demand demand_;
  Allocation own_;       // its grants are both stored and still claimed
  std::string problem_;  // of the last update
  bool is_updating_ = false;
  bool is_outdated_ = false;  // the demand has changed during the update
  Backoff backoff_{Duration::millis(50), Duration::seconds(1)};
  ports::Scope scope_;
};

}  // namespace synod::operations
