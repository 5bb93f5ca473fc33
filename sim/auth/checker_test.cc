#include "sim/auth/checker.h"

#include <gmock/gmock.h>

namespace synod::sim::auth {
namespace {

using testing::HasSubstr;

Instant second(std::int64_t n) { return Instant() + Duration::seconds(n); }

// A user with `change`, ready at 1 s, whose token is revoked at 10 s, in a storm.
struct AuthChecker : testing::Test {
  std::string verdict() {
    history.calls = {call};
    const auto findings = check(history);
    return findings.empty() ? "" : findings.front();
  }

  History history{
      .users = {{Level::change, Ending::token_revoked, second(1), second(9), second(10)}},
      .calls = {},
      .stored = {},
      .starts = {},
      .quiet = {}};
  Call call{.server = "m1", .sent = second(12), .status = 200};
};

TEST_F(AuthChecker, what_was_never_allowed_fails_always) {
  call.sent = second(5);
  EXPECT_EQ(verdict(), "");
  for (const Call& wrong : {Call{.credential = Credential::forged, .status = 200},
                            Call{.credential = Credential::none, .status = 200},
                            Call{.operation = Operation::grant, .status = 200},
                            Call{.at_own_place = false, .status = 201}}) {
    call = wrong;
    EXPECT_THAT(verdict(), HasSubstr("never allowed"));
  }
}

TEST_F(AuthChecker, only_a_server_that_may_be_cut_off_may_lag) {
  EXPECT_EQ(verdict(), "");
  history.starts = {{"m2", {second(11)}}, {"m1", {second(9)}}};
  history.stored = {{"m2", second(11), second(11)}, {"m1", second(9), second(11)}};
  EXPECT_EQ(verdict(), "");
  history.quiet = {{second(11), second(20)}};
  EXPECT_THAT(verdict(), HasSubstr("quiet"));
  history.stored.push_back({"m1", second(9), second(10)});
  EXPECT_THAT(verdict(), HasSubstr("had stored"));
  history.starts["m1"].push_back(second(11));
  EXPECT_THAT(verdict(), HasSubstr("had started"));
}

TEST_F(AuthChecker, leaders_changes_and_expiry_have_no_excuse) {
  call.operation = Operation::write_app;
  EXPECT_EQ(verdict(), "");
  call.sent = second(16);
  EXPECT_THAT(verdict(), HasSubstr("a leader"));
  call.operation = Operation::create_token;
  EXPECT_THAT(verdict(), HasSubstr("ordered"));
  history.users[0].ending = Ending::logged_out;
  EXPECT_EQ(verdict(), "") << "the token outlives its session";
  history.users[0].ending = Ending::grant_expired;
  EXPECT_THAT(verdict(), HasSubstr("every clock"));
}

TEST_F(AuthChecker, an_open_stream_falls_silent) {
  history.quiet = {{second(0), second(20)}};
  call.operation = Operation::follow_app;
  call.sent = second(5);
  call.events = {second(6), second(12)};
  EXPECT_EQ(verdict(), "");
  call.events.push_back(second(13));
  EXPECT_THAT(verdict(), HasSubstr("still got an event"));
}

TEST_F(AuthChecker, a_quiet_cluster_accepts_what_is_valid) {
  call.sent = second(5);
  call.status = 401;
  EXPECT_EQ(verdict(), "");
  history.quiet = {{second(0), second(20)}};
  EXPECT_THAT(verdict(), HasSubstr("though it was valid"));
}

}  // namespace
}  // namespace synod::sim::auth
