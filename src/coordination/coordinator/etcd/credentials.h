// Passwords, tokens and certificates of etcd's users.
//
// Passwords are hashed by bcrypt, as etcd does, so that users move with a snapshot. A token names
// its user, the password that it was issued for and its end, and is signed with a key in the
// keyspace: every server can check it.
//
// Threads  Functions of their arguments. Those of passwords take tens of milliseconds.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "coordination/keyspace/users.h"
#include "platform/base/instant.h"

namespace synod::coordinator::etcd {

inline constexpr std::size_t password_salt_size = 16;

// bcrypt would ignore the rest of a password with a zero byte or more than 72 bytes.
bool is_usable_password(std::string_view password);
// Empty if the library fails.
std::string hash_password(const std::string& password, ByteView salt);
bool password_matches(const std::string& password, const std::string& hash);

struct Token {
  keyspace::Caller caller;
  WallTime expires;  // unless its use has extended it (messages/token_uses.h)
  Bytes signature;
};
std::string issue_token(ByteView key, const keyspace::Caller& caller, WallTime expires);
// nullopt: forged.
std::optional<Token> read_token(ByteView key, std::string_view token);

// Of a subject in RFC 2253 form; empty if there is none.
std::string common_name_of(std::string_view subject);

}  // namespace synod::coordinator::etcd
