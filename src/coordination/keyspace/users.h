// etcd's users and roles: who may read and write which keys. Nothing is enforced until enabled.
//
// Purity  Passwords arrive hashed, and the key that signs tokens arrives with the change that
//         enables.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "coordination/keyspace/types.h"

namespace synod::keyspace {

inline constexpr const char* root_name = "root";  // of the user and of the role

// As the server that took the request has authenticated it.
struct Caller {
  std::string user;                  // empty: anonymous
  std::uint64_t password_stamp = 0;  // User's, when the token was issued; 0: by certificate
  bool is_server = false;            // expiry and automatic compaction
};

enum class Access : std::uint8_t { read, write, read_write };

struct AuthChange {
  // Frozen.
  enum class Kind : std::uint8_t {
    enable,  // secret: the key for tokens
    disable,
    add_user,  // secret: the password's hash; empty: no login by password
    delete_user,
    change_password,
    grant_role,
    revoke_role,
    add_role,
    delete_role,
    grant_permission,
    revoke_permission,
  };
  Kind kind = Kind::enable;
  std::string user = {};
  std::string role = {};
  Bytes secret = {};
  KeyRange keys = {};
  Access access = Access::read;
};

class Users {
 public:
  struct User {
    Bytes password_hash;
    std::uint64_t password_stamp = 0;  // the revision that set it: older tokens are void
    std::set<std::string> roles;
  };
  using Role = std::map<KeyRange, Access>;

  Failure change(const AuthChange& change);

  bool enabled() const { return enabled_; }
  std::uint64_t revision() const { return revision_; }
  const Bytes& token_key() const { return token_key_; }
  const std::map<std::string, User>& users() const { return users_; }
  const std::map<std::string, Role>& roles() const { return roles_; }

  // Each is Failure::none while not enabled.
  Failure check_known(const Caller& caller) const;
  Failure check_root(const Caller& caller) const;
  // The caller's permissions together must cover the whole range.
  Failure check(const Caller& caller, const KeyRange& keys, Access access) const;
  // Of both branches of a transaction.
  Failure check(const Caller& caller, const Op& op) const;

  Bytes encode() const;
  static std::optional<Users> decode(ByteView bytes);

 private:
  Failure perform(const AuthChange& change);
  Failure change_user(const AuthChange& change);
  Failure change_role(const AuthChange& change);

  bool enabled_ = false;
  std::uint64_t revision_ = 1;
  Bytes token_key_;
  std::map<std::string, User> users_;
  std::map<std::string, Role> roles_;
};

}  // namespace synod::keyspace
