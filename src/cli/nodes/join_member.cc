#include "cli/nodes/join_member.h"

#include <fmt/format.h>

#include <charconv>
#include <string_view>
#include <utility>

namespace synod::cli {
namespace {

constexpr Duration reconfig_timeout = Duration::seconds(60);
constexpr Duration reconfig_retry_delay = Duration::millis(200);

// The last line of /zookeeper/config.
std::int64_t config_version(std::string_view text) {
  constexpr std::string_view key = "version=";
  constexpr int base = 16;
  std::int64_t version = 0;
  if (const std::size_t at = text.rfind(key); at != std::string_view::npos) {
    std::from_chars(text.data() + at + key.size(), text.data() + text.size(), version, base);
  }
  return version;
}

}  // namespace

JoiningMember::JoiningMember(Session& session, std::string zk, std::string auth, Planner planner)
    : session_(session), zk_(std::move(zk)), auth_(std::move(auth)), planner_(std::move(planner)) {}

Status JoiningMember::repeat(const Attempt& attempt, const char* timeout_message) {
  Ensemble ensemble(session_, zk_, auth_);
  SYNOD_TRY(ensemble.connect());
  const auto once = [&]() -> Result<bool> {
    const Result<std::string> text = ensemble.read("/zookeeper/config");
    if (!text) {
      return false;  // the connection may be lost while another machine's change is made
    }
    SYNOD_TRY_ASSIGN(const coordinator::ZooConfig members, coordinator::parse_members(*text));
    return attempt(ensemble, planner_(members), config_version(*text));
  };
  Deadline deadline = session_.deadline(reconfig_timeout);
  Result<bool> done = once();
  while (done && !*done && !deadline.has_passed() && session_.wait(reconfig_retry_delay)) {
    done = once();
  }
  ensemble.leave();
  if (!done) {
    return done.error();
  }
  return *done ? Status() : Status(Error{ErrorCode::timed_out, timeout_message});
}

Result<JoinPlan> JoiningMember::reserve() {
  JoinPlan reserved;
  SYNOD_TRY(repeat(
      [&](Ensemble& ensemble, const JoinPlan& plan, std::int64_t version) -> Result<bool> {
        reserved = plan;
        if (plan.is_reserved || plan.is_member) {
          return true;
        }
        return ensemble.change(plan.reservation, "", version);
      },
      "the ensemble did not assign a server number; see the log of its leader"));
  return reserved;
}

Status JoiningMember::release() {
  return repeat(
      [](Ensemble& ensemble, const JoinPlan& plan, std::int64_t version) -> Result<bool> {
        if (!plan.is_reserved) {
          return true;
        }
        return ensemble.change("", std::to_string(plan.number), version);
      },
      "the server number could not be released");
}

Status JoiningMember::promote(const JoinPlan& started) {
  return repeat(
      [&](Ensemble& ensemble, const JoinPlan& plan, std::int64_t version) -> Result<bool> {
        if (plan.is_member) {
          return true;
        }
        // The reservation was removed, or is not visible yet on the server that answers.
        if (plan.number != started.number) {
          return false;
        }
        return ensemble.change(started.server_line, "", version);
      },
      "this coordinator did not catch up with the others; see its log, and join again");
}

}  // namespace synod::cli
