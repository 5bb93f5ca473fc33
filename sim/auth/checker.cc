#include "sim/auth/checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

namespace synod::sim::auth {
namespace {

constexpr const char* ending_names[] = {"token revoked", "token expired", "logged out",
                                        "user removed",  "grant revoked", "grant expired",
                                        "group left"};
constexpr const char* credential_names[] = {"token", "child token", "session", "forged token",
                                            "no credential"};
constexpr const char* operation_names[] = {"list_rights", "list_tasks",   "read_app", "follow_app",
                                           "write_app",   "create_token", "grant"};

std::int64_t ms_of(Instant at) { return (at - Instant()).millis(); }

bool was_ever_allowed(const User& user, const Call& call) {
  const Level needed = call.operation == Operation::grant       ? Level::own
                       : call.operation == Operation::write_app ? Level::change
                                                                : Level::see;
  return call.credential != Credential::forged && call.credential != Credential::none &&
         call.at_own_place && user.level >= needed;
}

bool is_affected(const User& user, const Call& call) {
  return user.ending != Ending::logged_out || call.credential == Credential::session;
}

bool is_quiet(const History& history, Instant from, Instant to) {
  return std::any_of(history.quiet.begin(), history.quiet.end(),
                     [&](const Span& span) { return span.from <= from && to <= span.to; });
}

// The cluster has been quiet for `lag` up to `at`, and the ending came before that.
bool has_spread(const History& history, const User& user, Instant at, Duration lag) {
  return user.ended <= at && at - user.ended >= lag && is_quiet(history, at - lag, at);
}

// Why the server had to know of the ending when the call was sent; nullopt: it need not have.
std::optional<std::string> why_known(const History& history, const User& user, const Call& call) {
  if (user.ending == Ending::token_expired || user.ending == Ending::grant_expired) {
    return "every clock was past it";
  }
  const bool ends_credential = user.ending <= Ending::user_removed;
  if (call.operation == Operation::grant ||
      (call.operation == Operation::create_token && ends_credential)) {
    return "changes of the rules are ordered";
  }
  if (const auto starts = history.starts.find(call.server);
      starts != history.starts.end() &&
      std::any_of(starts->second.begin(), starts->second.end(),
                  [&](Instant start) { return user.ended <= start && start <= call.sent; })) {
    return "the server had started since";
  }
  if (std::any_of(history.stored.begin(), history.stored.end(), [&](const Stored& change) {
        const bool is_later = user.ended <= change.sent || user.ended == change.answered;
        return change.server == call.server && is_later && change.answered <= call.sent;
      })) {
    return "the server had stored that change or a later one";
  }
  const bool needs_leader =
      call.operation == Operation::list_tasks || call.operation == Operation::write_app;
  if (needs_leader && call.sent - user.ended >= leader_lag_max) {
    return "a leader answered";
  }
  if (has_spread(history, user, call.sent, quiet_lag_max)) {
    return "the cluster was quiet";
  }
  return std::nullopt;
}

std::optional<std::string> why_wrong_success(const History& history, const User& user,
                                             const Call& call) {
  if (!was_ever_allowed(user, call)) {
    return "succeeded, though it was never allowed";
  }
  if (!is_affected(user, call) || user.ended == Instant::max()) {
    return std::nullopt;
  }
  const std::string ending =
      fmt::format("{} at {} ms", ending_names[static_cast<int>(user.ending)], ms_of(user.ended));
  if (const auto why = user.ended < call.sent ? why_known(history, user, call) : std::nullopt) {
    return fmt::format("succeeded after: {}, and {}", ending, *why);
  }
  for (const Instant at : call.events) {
    if (has_spread(history, user, at, stream_lag_max)) {
      return fmt::format("still got an event at {} ms after: {}", ms_of(at), ending);
    }
  }
  return std::nullopt;
}

bool had_to_be_accepted(const History& history, const User& user, const Call& call) {
  const Instant answered_by = call.sent + quiet_lag_max;
  return was_ever_allowed(user, call) && user.ready <= call.sent - quiet_lag_max &&
         (!is_affected(user, call) || answered_by < user.may_end) &&
         is_quiet(history, call.sent - quiet_lag_max, answered_by);
}

}  // namespace

std::vector<std::string> check(const History& history) {
  std::vector<std::string> findings;
  for (const Call& call : history.calls) {
    const User& user = history.users.at(call.user);
    std::optional<std::string> wrong;
    if (call.status / 100 == 2) {
      wrong = why_wrong_success(history, user, call);
    } else if ((call.status == 401 || call.status == 403) &&
               had_to_be_accepted(history, user, call)) {
      wrong = fmt::format("was rejected with {}, though it was valid", call.status);
    }
    if (wrong) {
      findings.push_back(fmt::format("access: {} of u{} with {} at {}, sent at {} ms, {}",
                                     operation_names[static_cast<int>(call.operation)], call.user,
                                     credential_names[static_cast<int>(call.credential)],
                                     call.server, ms_of(call.sent), *wrong));
    }
  }
  return findings;
}

}  // namespace synod::sim::auth
