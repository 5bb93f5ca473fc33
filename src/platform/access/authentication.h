// Which credential a caller has shown, without its secret: enough for any server to find out later
// whether it is still valid (validity.h). Empty for principals of a credentials file, and for the
// cluster's own servers.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace synod::access {

struct Authentication {
  std::string token = {};    // its hash
  std::string account = {};  // the name whose password, provider account or session it is
  // Of the account's password or provider subject: changes when these do. "" beside a token.
  std::string fingerprint = {};
  // Of a login session: the ids of the sessions that it descends from, then its own.
  std::vector<std::string> sessions = {};
  std::int64_t generation = 0;  // Name::generation when the session began
  std::string framework = {};   // of a task's identity
  std::string task = {};
  std::int64_t since_ms = 0;  // when the person logged in, or the identity or certificate was made
  std::int64_t until_ms = 0;  // when the session, identity or certificate expires; 0: there is none
  std::string certificate = {};  // its common name

  friend bool operator==(const Authentication&, const Authentication&) = default;
};

}  // namespace synod::access
