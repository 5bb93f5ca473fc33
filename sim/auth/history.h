// What the clients of a run asked for and were told. All times are the world's.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "platform/base/instant.h"

namespace synod::sim::auth {

enum class Level { see, change, own };

// How a user's access ends.
enum class Ending {
  token_revoked,
  token_expired,
  logged_out,  // of the session alone
  user_removed,
  grant_revoked,
  grant_expired,
  group_left,
};

// One name with one grant at a place of its own, all used once: a late write changes nobody else.
struct User {
  Level level = Level::see;
  Ending ending = Ending::token_revoked;
  Instant ready = Instant::max();    // everything that it needs is acknowledged
  Instant may_end = Instant::max();  // the ending was asked for, or some clock may say so
  Instant ended = Instant::max();    // it was acknowledged, or every clock says so
};

enum class Credential { token, child_token, session, forged, none };

enum class Operation {
  list_rights,   // any master answers it
  list_tasks,    // the leading master alone
  read_app,      // the leading scheduler
  follow_app,    // its event stream
  write_app,     // the leading scheduler stores it
  create_token,  // these two change the rules themselves
  grant,
};

struct Call {
  std::size_t user = 0;
  Credential credential = Credential::token;
  Operation operation = Operation::list_rights;
  bool at_own_place = true;
  std::string server = {};
  Instant sent = {};
  int status = 0;                    // 0: no answer
  std::vector<Instant> events = {};  // follow_app: when one of the user's app arrived
};

// A server has acknowledged a change of the rules.
struct Stored {
  std::string server;
  Instant sent;
  Instant answered;
};

struct Span {
  Instant from;
  Instant to;
};

struct History {
  std::vector<User> users;
  std::vector<Call> calls;
  std::vector<Stored> stored;
  std::map<std::string, std::vector<Instant>> starts;  // of each server's processes
  std::vector<Span> quiet;                             // no fault, nor its aftermath
};

}  // namespace synod::sim::auth
