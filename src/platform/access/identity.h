// A task's own identity: a JSON Web Token that the leading master signs and anybody can check.
//
//   {"sub":"/shop/web","task":"...","framework":"...","agent":"...","iss":"synod","aud":"synod",
//    "iat":S,"exp":S}
//
// The key for it is made of the one with which the cluster's servers vouch for each other
// (seal.h): so all of them have it, and it changes with that one.
//
// Source   RFC 7515 (JWS), 7517 (JWK), 7518 (ES256), 7519 (JWT). Nothing but ES256 is taken.
// Purity   Signatures hold chance; all else are functions of their arguments.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "platform/access/rights.h"
#include "platform/base/bytes.h"

namespace synod::access {

struct TaskIdentity {
  std::string place;  // of its app, job or role: "/shop/web"
  std::string framework;
  std::string task;
  std::string agent;
  std::int64_t made_ms = 0;
  std::int64_t until_ms = 0;

  friend bool operator==(const TaskIdentity&, const TaskIdentity&) = default;
};

inline constexpr std::int64_t identity_life_ms = 24LL * 3600 * 1000;
inline constexpr std::int64_t identity_renewal_ms = 3600LL * 1000;
// In the environment of a task: the file that holds its identity.
inline constexpr char identity_variable[] = "SYNOD_IDENTITY_FILE";

// Makes what it signs with of Book::key, which costs ten times a signature: keep it for the next.
class IdentitySigner {
 public:
  // `key` must not be empty.
  explicit IdentitySigner(ByteView key);
  ~IdentitySigner();
  IdentitySigner(const IdentitySigner&) = delete;
  IdentitySigner& operator=(const IdentitySigner&) = delete;

  bool is_of(ByteView key) const { return key == key_; }
  std::string sign(const TaskIdentity& identity) const;

 private:
  struct Pair;
  const Bytes key_;
  const std::unique_ptr<const Pair> pair_;
};

// With a signer of its own.
std::string signed_identity(const TaskIdentity& identity, ByteView key);
// Whether it was meant to be one.
bool looks_like_identity(std::string_view text);
// nullopt: not signed with this key, not for us, or it has ended.
std::optional<TaskIdentity> identity_in(std::string_view text, std::int64_t now_ms, ByteView key);

// Whom it makes of its bearer.
Who who_is(const TaskIdentity& identity);

// The public half, as /.well-known/jwks.json has it: {"keys":[...]}.
std::string identity_keys(ByteView key, ByteView former = {});

}  // namespace synod::access
