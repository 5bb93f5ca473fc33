#include "coordination/zkclient/errors.h"

#include <gtest/gtest.h>

namespace synod::zkclient {
namespace {

void expect_kind(ErrorKind kind, std::initializer_list<zkwire::Code> codes) {
  for (const zkwire::Code code : codes) {
    EXPECT_EQ(classify(Failure{code}), kind) << zkwire::to_string(code);
  }
}

TEST(Classify, AnOverloadedOrMovedSessionIsTransientLikeALostConnection) {
  using enum zkwire::Code;
  expect_kind(ErrorKind::transient,
              {connection_loss, operation_timeout, session_moved, throttled_op, not_read_only});
}

TEST(Classify, OtherFailuresAreNotWorthRepeatingUnchanged) {
  using enum zkwire::Code;
  expect_kind(ErrorKind::conflict, {no_node, node_exists, bad_version, not_empty});
  expect_kind(ErrorKind::session_expired, {session_expired});
  expect_kind(ErrorKind::permanent,
              {no_auth, auth_failed, invalid_acl, quota_exceeded, bad_arguments, unimplemented});
}

}  // namespace
}  // namespace synod::zkclient
