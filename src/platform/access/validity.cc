#include "platform/access/validity.h"

#include <algorithm>

#include "platform/access/digest.h"
#include "platform/access/password.h"
#include "platform/access/token.h"
#include "platform/base/text/utc.h"

namespace synod::access {
namespace {

constexpr std::int64_t inactive_after_ms = 30LL * 24 * 3600 * 1000;

bool is_account_valid(const Book& book, const Authentication& shown) {
  if (shown.account.empty()) {
    return true;
  }
  const auto it = book.names.find(shown.account);
  if (it == book.names.end()) {
    return false;
  }
  const Name& name = it->second;
  if (!shown.fingerprint.empty() && shown.fingerprint != fingerprint_of(name)) {
    return false;
  }
  return shown.sessions.empty() ||
         (shown.generation == name.generation &&
          std::none_of(shown.sessions.begin(), shown.sessions.end(),
                       [&name](const std::string& id) { return name.logouts.contains(id); }));
}

bool is_certificate_revoked(const Book& book, const Authentication& shown) {
  const auto it = book.revoked_certificates.find(shown.certificate);
  return it != book.revoked_certificates.end() && shown.since_ms / 1000 <= it->second;
}

std::optional<std::string> why_unusable(const Book& book, const Token& token, std::int64_t now_ms) {
  if (token.until_ms <= now_ms) {
    return "This token expired on " + text::utc_date(WallTime{token.until_ms}) +
           ". `synod token new " + token.name + "` creates a new one";
  }
  // Who has left the company is out, though nobody remembers their tokens.
  if (const auto known = book.names.find(token.name);
      known != book.names.end() && !known->second.subject.empty() &&
      known->second.seen_ms + inactive_after_ms < now_ms) {
    return token.name +
           " has not logged in for 30 days, so their tokens are suspended: log in once";
  }
  return std::nullopt;
}

}  // namespace

// Each new password gets a random salt.
std::string fingerprint_of(const Name& name) {
  return to_hex(sha256(name.subject + "\n" + salt_of(name.password))).substr(0, 16);
}

std::optional<std::string> why_unconfirmed(const Book& book, const Authentication& shown) {
  const auto restore = book.revoked_certificates.find(restored_credentials);
  if (restore == book.revoked_certificates.end()) {
    return std::nullopt;
  }
  const auto token = book.tokens.find(shown.token);
  // Nothing records when a password was set. The restore itself may issue a certificate.
  const bool is_restored = token != book.tokens.end()
                               ? token->second.made_ms / 1000 <= restore->second
                           : !shown.certificate.empty() ? shown.since_ms / 1000 < restore->second
                                                        : !shown.account.empty();
  if (!is_restored) {
    return std::nullopt;
  }
  return "The cluster was restored from a backup, so its credentials count only once an "
         "administrator has confirmed them. On the restored node, run the `synod acl confirm` "
         "that the restore has printed";
}

bool is_revoked(const Book& book, const Authentication& shown) {
  const Authentication* link = &shown;
  // Bounded, since damaged records could form a cycle.
  for (std::size_t links = 0; links <= book.tokens.size(); ++links) {
    if (!is_account_valid(book, *link) || is_certificate_revoked(book, *link)) {
      return true;
    }
    if (link->token.empty()) {
      return false;
    }
    const auto token = book.tokens.find(link->token);
    if (token == book.tokens.end()) {
      return true;
    }
    link = &token->second.parent;
  }
  return true;
}

std::optional<std::string> why_invalid(const Book& book, const Authentication& shown,
                                       std::int64_t now_ms) {
  // Handshakes check its expiry: a connection outlasts the renewal of a node's certificate.
  if (!shown.certificate.empty()) {
    return is_revoked(book, shown) ? std::optional("This certificate was revoked") : std::nullopt;
  }
  if (auto unconfirmed = why_unconfirmed(book, shown)) {
    return unconfirmed;
  }
  const bool has_expired = shown.until_ms != 0 && shown.until_ms <= now_ms;
  std::optional<std::string> why;
  if (has_expired || is_revoked(book, shown)) {
    why = !shown.task.empty()    ? "The identity of this task has expired"
          : !shown.token.empty() ? "This token is unknown or was revoked"
                                 : "Wrong name or password";
  } else if (!shown.token.empty()) {
    why = why_unusable(book, book.tokens.at(shown.token), now_ms);
  }
  return why && !shown.sessions.empty() ? "You were signed out. Sign in to continue" : why;
}

std::int64_t expiry_of(const Book& book, const Authentication& shown) {
  const auto token = book.tokens.find(shown.token);
  if (token == book.tokens.end()) {
    return shown.until_ms;
  }
  return shown.until_ms == 0 ? token->second.until_ms
                             : std::min(shown.until_ms, token->second.until_ms);
}

Token as_child(Token token, const Authentication& creator, const Book& book, std::int64_t now_ms) {
  token.parent = creator;
  if (!creator.sessions.empty() && now_ms - creator.since_ms < recent_login_ms) {
    token.parent = creator.token.empty() ? Authentication{.account = creator.account,
                                                          .fingerprint = creator.fingerprint}
                                         : Authentication{.token = creator.token};
  }
  if (const std::int64_t expiry = expiry_of(book, token.parent); expiry != 0) {
    token.until_ms = std::min(token.until_ms, expiry);
  }
  return token;
}

std::string describe(const Book& book, const Authentication& shown) {
  if (!shown.sessions.empty()) {
    return "a session of " + shown.account;
  }
  if (!shown.token.empty()) {
    return "token " + short_name_of_token(shown.token);
  }
  if (!shown.certificate.empty()) {
    return "the certificate of " + shown.certificate;
  }
  const auto name = book.names.find(shown.account);
  return name == book.names.end()       ? ""
         : name->second.subject.empty() ? "the password of " + shown.account
                                        : "the provider account of " + shown.account;
}

Who with_current_groups(const Book& book, Who who) {
  const auto name = book.names.find(who.name);
  who.groups = name == book.names.end() ? std::vector<std::string>() : name->second.groups;
  return who;
}

}  // namespace synod::access
