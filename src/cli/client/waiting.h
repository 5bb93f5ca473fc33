// How a command waits: it says for what, and it ends with Ctrl-C or at a time limit.
//
// Threads  The main thread only.
#pragma once

#include <string>
#include <string_view>

#include "platform/base/instant.h"
#include "server/session/session.h"

namespace synod::cli {

class Flags;
// --timeout: how long to wait; 0 is for as long as it takes.
void add_timeout_flag(Flags& flags, Duration* limit);

class Waiting {
 public:
  explicit Waiting(Session& session, Duration limit = Duration())
      : session_(session), limit_(limit), started_(session.lane().now()), moved_at_(started_) {}

  // Lets some time pass. False: it is over, by hand or by time.
  bool goes_on();
  // "interrupted" or "after 30 s": what ended it.
  std::string how_it_ended() const;
  int exit_code() const;
  Duration elapsed() const { return session_.lane().now() - started_; }

  // Something went on: what is waited for from now on is worth a word later.
  void moved();
  // Whether tell() would print now.
  bool is_due(std::string_view kind) const;
  // " web: waiting: REASON", once nothing has moved for a while, and again for each `kind`.
  void tell(const std::string& about, std::string_view kind, const std::string& reason);

 private:
  Session& session_;
  Duration limit_;  // zero: none
  Instant started_;
  Instant moved_at_;
  std::string told_;
};

}  // namespace synod::cli
