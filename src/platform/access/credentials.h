// The accounts that users of Mesos bring: names ("principals") with their secrets, from a file that
// the operator keeps.
//
// Source   Mesos 1.11, docs/authentication.md; mesos.proto, `Credential` and `Credentials`.
//          RFC 7617 (Basic).
// Purity   Functions of their arguments.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "platform/base/result.h"

namespace synod::access {

struct Credential {
  std::string principal;
  std::string secret;

  friend bool operator==(const Credential&, const Credential&) = default;
};

class Credentials {
 public:
  // Of {"credentials":[{"principal":"p","secret":"s"}]}. Errors name what is wrong, never a secret.
  static Result<Credentials> from(std::string_view text);
  // Of "p:s", the only one: Marathon's --http_credentials.
  static Result<Credentials> from_pair(std::string_view text);

  // Takes equally long for a wrong secret and for a principal that is not there.
  bool holds(const Credential& shown) const;
  std::size_t size() const { return secrets_.size(); }

 private:
  std::map<std::string, std::string, std::less<>> secrets_;
};

// Of {"principal":"p","secret":"s"}: whom one program passes for.
Result<Credential> credential_from(std::string_view text);

// "Basic cDpz"; nullopt for whatever else stands in the header `Authorization`.
std::string basic_of(const Credential& credential);
std::optional<Credential> credential_in(std::string_view authorization);

}  // namespace synod::access
