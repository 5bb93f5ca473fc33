// Whether a credential that was accepted once is still valid, and what it may create. The same
// functions decide for a new request, a relayed one, one that is still open, and a stored change.
//
// Source   docs/authentication.md, "Credentials".
// Purity   Functions of their arguments. Whether a task still runs is for the caller to add.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "platform/access/rights.h"

namespace synod::access {

// For this long after a login, a session creates tokens as the password or provider account would.
inline constexpr std::int64_t recent_login_ms = 10LL * 60 * 1000;

// Changes with the password or the provider subject, and not when a password is hashed again.
std::string fingerprint_of(const Name& name);

// A backup lacks the revocations that were made after it. So a restore adds this entry to
// Book::revoked_certificates, where it stands for users' credentials of every kind up to its
// second, until an administrator confirms them.
inline constexpr char restored_credentials[] = "all of a restored backup";
// nullopt: it is no such credential. Otherwise a sentence for its holder.
std::optional<std::string> why_unconfirmed(const Book& book, const Authentication& shown);

// Whether it, or any credential that it descends from, was deleted, changed or logged out.
bool is_revoked(const Book& book, const Authentication& shown);
// nullopt: it is valid. Otherwise a sentence for its holder.
std::optional<std::string> why_invalid(const Book& book, const Authentication& shown,
                                       std::int64_t now_ms);
// When it expires; 0: never.
std::int64_t expiry_of(const Book& book, const Authentication& shown);

// The token as a child of the credential that creates it: it expires no later, and is revoked with
// it.
Token as_child(Token token, const Authentication& creator, const Book& book, std::int64_t now_ms);
// "token 3fa1c2", "the password of ann"; "" if it is empty.
std::string describe(const Book& book, const Authentication& shown);

// The caller with the groups that their name has now.
Who with_current_groups(const Book& book, Who who);

}  // namespace synod::access
