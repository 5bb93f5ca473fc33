// Somebody who has apps run by `synod services`: creates, scales, changes and removes them by
// Marathon's /v2/apps, and asks until he is told that it is done.
//
// One request at a time. One that had no answer may still take effect, later than what was asked
// for after it: then the newest wish is asked for again once all is calm.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/base/prng.h"
#include "platform/ports/scope.h"
#include "sim/machine.h"
#include "sim/resources/raw_http.h"

namespace synod::sim::resources {

struct Wish {
  std::string app;
  std::uint32_t instances = 0;  // 0: there shall be no such app
  // What it runs; a higher one replaces it. In the command of each task, as "task APP/COMMAND".
  int command = 0;
  bool once = false;             // each instance runs to its end, and not again
  Instant asked;                 // in the world's time
  std::optional<Instant> taken;  // when the scheduler said so
  bool doubtful = false;         // a request for it had no answer
  bool keeps_result = false;     // `once`, also if it is asked for again
  bool global = false;           // on each of the agents that are there from the start
  bool stable = false;           // two of one number never run at once
};

struct AppUserOptions {
  std::vector<ports::Address> schedulers;
  int apps = 1;
  bool agents_return = false;  // each under its id: a stable identity waits for that
};

class AppUser {
 public:
  AppUser(SimProcess& process, AppUserOptions options);

  // No new wishes; what is in doubt is asked for again.
  void finish();
  // All that was wished is promised.
  bool done() const { return finished_ && open_.empty(); }
  // In the order in which they came: of one app the last one counts.
  const std::vector<Wish>& wishes() const { return wishes_; }
  std::string waits_for() const;

 private:
  void wish_later();
  void wish();
  bool is_open(const std::string& app) const;
  void ask();
  void answered(int status, const std::string& location, const std::string& failure);

  SimLane& lane_;
  SimProcess& process_;
  AppUserOptions options_;
  Prng prng_;
  std::vector<Wish> wishes_;
  std::deque<std::size_t> open_;  // those that nobody has promised yet, one of an app at most
  bool finished_ = false;
  std::size_t scheduler_ = 0;                 // the one to ask next
  std::optional<ports::Address> redirected_;  // or this one
  std::uint64_t asked_ = 0;
  std::unique_ptr<RawHttp> request_;
  ports::Scope scope_;
};

}  // namespace synod::sim::resources
