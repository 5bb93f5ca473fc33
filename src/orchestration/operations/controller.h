// One kind of operations, as the Runner sees it. A controller has no timer, retry or session of its
// own: it observes, asks its pure core, and says how each action is carried out.
//
// A subject is what one decision is about: a volume operation, an ensemble, or all nodes. Subjects
// do not wait for each other.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/operations/core/locks.h"
#include "orchestration/operations/core/summary.h"
#include "orchestration/operations/store.h"
#include "platform/ports/scope.h"

namespace synod::operations {

// It is attempted, with backoff, until it succeeds. A decision that no longer lists it cancels it
// and forgets its outcome. The next leader repeats it.
struct Action {
  using Done = std::function<void(Result<Bytes>)>;

  std::string name;  // unique within its subject
  // The scope ends when the action is cancelled. `done` may be called at once.
  std::function<void(ports::Scope& scope, const Done& done)> run;
  std::string operation = {};  // it waits for the locks of the claim with this id
  // It changes what is observed: the next round waits for it, and its success is not remembered.
  bool is_blocking = false;
};

struct Progress {
  std::vector<Claim> held;  // since before the observation, which so checks preconditions again
  Outcomes outcomes;

  bool holds(const Claim& claim) const { return std::ranges::contains(held, claim); }
};

struct Decision {
  std::optional<Write> store = {};     // durable before anything else; another round follows
  std::function<void()> stored = {};   // called then, or at once if nothing is stored
  std::vector<Claim> claims = {};      // all that the subject needs; the rest is released
  std::vector<Action> actions = {};    // they run side by side
  std::optional<Duration> again = {};  // the next round at the latest; nullopt: when it is woken
  bool has_ended = false;              // the subject is forgotten
};

class Controller {
 public:
  virtual ~Controller() = default;

  // The subject's record is durable, and this process leads. The scope ends with the round.
  virtual void observe(const std::string& /*subject*/, ports::Scope& /*scope*/,
                       const std::function<void(Status)>& done) {
    done({});
  }
  // The record has not changed since observe() was called.
  virtual Decision decide(const std::string& subject, const Progress& progress) = 0;
  // An observation or a write has failed, or is overdue. Another round follows.
  virtual void on_failure(const std::string& /*subject*/, const Error& /*error*/) {}

  virtual std::vector<Summary> summaries() const = 0;
};

}  // namespace synod::operations
