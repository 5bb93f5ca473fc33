// One `synod apply`: its objects are deployed one after another, and then the set is pruned.
//
// Invariants  A1 A step is submitted only after all before it that change something have
//                succeeded, paused or been skipped.
//             A2 No step is submitted after a later apply has defined its objects differently,
//                or after another request has changed one of them.
//             A3 Nothing is pruned unless every step has succeeded.
//             A4 A step that changes something waits until all that it depends on has succeeded.
// Purity      Functions of their arguments.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace synod::applies {

enum class Kind : std::uint8_t { app, job, ensemble, route };

struct Step {
  Kind kind = Kind::app;
  std::vector<std::string> paths;  // "/shop/web"; several apps make one deployment
  std::string set = {};
  std::string definition = {};          // JSON; dropped when the apply ends
  std::vector<std::string> needs = {};  // its dependencies (apps or groups), or a route's backends
};

struct Prune {
  std::string set;
  // Paths. What others apply later is not among them.
  std::set<std::string> apps = {};
  std::set<std::string> jobs = {};
  std::set<std::string> routes = {};

  std::set<std::string>& of(Kind kind) {
    return kind == Kind::job ? jobs : kind == Kind::route ? routes : apps;
  }
};

enum class State : std::uint8_t { running, succeeded, failed, superseded, cancelled };

// All that changes while it runs.
struct Status {
  State state = State::running;
  std::size_t current = 0;  // the step; past the last, it waits for promotions and prunes
  bool is_submitted = false;
  std::set<std::size_t> paused = {};   // passed, with a canary that awaits its promotion
  std::set<std::size_t> skipped = {};  // their objects were changed later
  std::optional<std::size_t> failed = {};
  std::string message = {};
  std::set<std::size_t> unready = {};  // passed, because they change nothing
  bool is_held = false;                // the current step waits for one that is paused or unready

  friend bool operator==(const Status&, const Status&) = default;
};

struct Apply {
  std::string id;
  std::vector<Step> steps;
  std::optional<Prune> prune = {};
  Status status = {};
};

// What has become of a submitted step.
struct Rollout {
  enum class Phase : std::uint8_t { running, paused, succeeded, failed, superseded };

  Phase phase = Phase::running;
  std::string message = {};
  bool is_unchanged = false;
  bool is_crash_looping = false;  // which is not final
};

enum class Action : std::uint8_t { none, submit, prune };

struct View {
  std::map<std::size_t, Rollout> rollouts = {};  // of watched_steps()
  std::optional<std::string> answer = {};        // to action_of(): why it was rejected, or ""
  bool is_held_unchanged = false;                // the held step would change nothing
};

std::set<std::size_t> watched_steps(const Status& status);
// The paused and unready steps that the current one depends on, also by way of others.
std::set<std::size_t> awaited_steps(const std::vector<Step>& steps, const Status& status);
// May be repeated.
Action action_of(const Apply& apply);
// To be stored before its action begins.
Status decide(const Apply& apply, const View& view);

// True if `earlier` has changed. `may_change`: the later author, at a path.
bool supersede(Apply& earlier, const Apply& later,
               const std::function<bool(const std::string&)>& may_change);

// The same for a change by any other request. The steps that depend on a skipped one are skipped
// too: they may need its new version.
bool supersede(Apply& earlier, Kind kind, const std::set<std::string>& paths);

// "pending", "running", "paused", "succeeded", "failed" or "skipped".
const char* step_state(const Status& status, std::size_t step);

}  // namespace synod::applies
