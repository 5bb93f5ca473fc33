// What people show after a log-in, on the page and at a terminal.
#include "orchestration/rights/doors.h"
#include "platform/access/cluster_key.h"
#include "platform/access/digest.h"
#include "platform/access/seal.h"
#include "platform/access/token.h"
#include "platform/access/validity.h"
#include "platform/ports/entropy.h"

namespace synod::rights {

using access::Who;

namespace {

constexpr std::size_t session_depth_max = 4;

}  // namespace

Result<std::string> Doors::begin_session(const std::string& name,
                                         access::Authentication shown) const {
  const auto known = book_->names.find(name);
  if (known == book_->names.end()) {
    return Error{ErrorCode::permission_denied, "There is no user named " + name};
  }
  if (shown.sessions.empty()) {
    shown.account = name;
    shown.generation = known->second.generation;
    shown.since_ms = now_ms();
    shown.until_ms = now_ms() + login_life_ms;
  }
  ByteWriter id;
  id.u64(lane_.entropy().next());
  id.u64(lane_.entropy().next());
  shown.sessions.push_back(access::to_hex(id.bytes()));
  Who kept;
  kept.name = name;
  kept.authentication = std::move(shown);
  return access::sealed(kept, kept.authentication.until_ms, key_for("login"));
}

Result<std::string> Doors::log_in(std::string_view name, std::string_view token) const {
  if (book_ == nullptr || book_->state == access::State::open || book_->key.empty()) {
    return Error{ErrorCode::busy, "Access control is off: there is no need to sign in"};
  }
  const auto told = by_token(token, name);
  if (!told) {
    return Error{ErrorCode::permission_denied, told.error()};
  }
  return log_in_again(*told);
}

Result<std::string> Doors::log_in(const std::string& name) const {
  if (book_ == nullptr || book_->state == access::State::open || book_->key.empty()) {
    return Error{ErrorCode::busy, "Access control is off: there is no need to sign in"};
  }
  if (!book_->names.contains(name)) {
    return Error{ErrorCode::permission_denied, "There is no user named " + name};
  }
  if (auto why = access::why_unconfirmed(*book_, by_account(name))) {
    return Error{ErrorCode::permission_denied, *std::move(why)};
  }
  return begin_session(name, by_account(name));
}

Result<std::string> Doors::log_in_again(const Who& who) const {
  const access::Authentication& shown = who.authentication;
  if ((shown.token.empty() && shown.account.empty()) ||
      shown.sessions.size() >= session_depth_max) {
    return Error{ErrorCode::permission_denied, "Sign in to the web console first"};
  }
  return begin_session(who.name, shown);
}

Bytes Doors::key_for(const std::string& purpose) const {
  return book_ == nullptr || book_->key.empty() ? Bytes()
                                                : access::hmac_sha256(book_->key, purpose);
}

std::string Doors::cookie(const std::string& name, const std::string& value,
                          std::int64_t seconds) const {
  return name + "=" + value +
         "; Path=/; HttpOnly; SameSite=Lax; Max-Age=" + std::to_string(seconds) +
         (rules_.by_certificate ? "; Secure" : "");
}

std::optional<access::Authentication> Doors::session_in(std::string_view cookie) const {
  auto kept = access::unsealed(cookie, now_ms(), key_for("login"));
  const ByteView former = book_ == nullptr ? ByteView() : access::former_key(book_->key, now_ms());
  if (!kept && !former.empty()) {
    kept = access::unsealed(cookie, now_ms(), access::hmac_sha256(former, "login"));
  }
  return kept && !kept->authentication.sessions.empty() ? std::optional(kept->authentication)
                                                        : std::nullopt;
}

// Terminals show theirs as a token.
std::optional<access::Authentication> Doors::session_shown(const http::Request& request) const {
  const std::string_view header = request.headers.get("Authorization");
  const auto of_terminal = session_in(header.substr(header.find_last_of(" =") + 1));
  return of_terminal ? of_terminal : session_in(cookie_of(request, login_cookie));
}

// Groups and the token itself are looked up anew each time: who is taken out is out at once.
Result<Who, std::string> Doors::by_login(std::string_view cookie) const {
  const auto session = session_in(cookie);
  if (!session) {
    return std::unexpected("You were signed out. Sign in to continue");
  }
  const access::Authentication& shown = *session;
  if (auto why = access::why_invalid(*book_, shown, now_ms())) {
    return std::unexpected(*std::move(why));
  }
  Who who = shown.token.empty() ? named(shown.account)
                                : as_holder(shown.token, book_->tokens.at(shown.token));
  who.proof = shown.token.empty() ? "the page" : "the page, by " + who.proof;
  who.authentication = shown;
  return who;
}

}  // namespace synod::rights
