// Counts what one connection carries to an app: its requests if it speaks HTTP/1, else itself.
//
// Threads  Confined to its Lane.
// Memory   Shared with whoever looks for its caller: numbers wait here until that is known.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "network/names/calls/http_watch.h"
#include "network/names/calls/tally.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::names::calls {

class Carried {
 public:
  Carried(ports::Lane& lane, Sink& sink, std::string to);
  ~Carried();

  void called_by(const std::string& from);
  bool is_caller_known() const { return from_.has_value(); }
  // Of the instance that has it.
  void set_trial(std::uint64_t trial) { trial_ = trial; }

  void from_caller(ByteView bytes);
  void from_instance(ByteView bytes);
  // Whether it has gone, or only has no more to say, shows by whether an answer still comes.
  void caller_is_silent();
  void end();
  // No instance took it.
  void refuse();

 private:
  void count(Kind kind, const Numbers& numbers, bool is_late = false);
  void look();
  void look_for_overdue();

  ports::Lane& lane_;
  Sink& sink_;
  const std::string to_;
  std::optional<std::string> from_;
  std::uint64_t trial_ = 0;
  HttpWatch watch_;
  bool is_counted_ = false;  // as a connection
  Tally waiting_;
  ports::TimerId timer_;
  ports::TimerId overdue_timer_;
  ports::Scope scope_;
};

}  // namespace synod::names::calls
