// An ensemble that begins while one of its servers is still to come.
#include "coordination/coordinator/restarted_ensemble_test.h"

namespace synod::coordinator {
namespace {

TEST(Founding, AMajorityBeginsWhereSomebodyVouchesForTheRest) {
  for (const bool vouched : {false, true}) {
    RestartedEnsemble e(27, 3);
    e.founds_with_majority = vouched;
    e.start(1);
    e.start(2);
    e.start_client();
    ASSERT_EQ(e.write_more(20), vouched);
    e.start(3);
    ASSERT_TRUE(e.write_more(20));
    ASSERT_TRUE(e.world().run_until(e.world().now() + Duration::seconds(20),
                                    [&] { return e.node(3)->shared().view.votes; }));
    // It counts: the others can do without the first.
    e.machine(1).power_off();
    ASSERT_TRUE(e.write_more(20));
    e.restart(1);
    ASSERT_TRUE(e.settle());
    EXPECT_EQ(e.missing(3), "");
  }
}

TEST(Founding, NobodyBeginsBeforeItsDelay) {
  RestartedEnsemble e(28, 3);
  e.founds_after = Duration::seconds(5);
  e.start_all();
  e.start_client();
  e.world().run_for(Duration::seconds(4));
  EXPECT_EQ(e.written(), 0U);
  EXPECT_TRUE(e.write_more(20));
}

TEST(Founding, ServersThatOnlyJoinCopyTheDataOrWait) {
  RestartedEnsemble e(29, 3);
  e.start_all();
  e.start_client();
  ASSERT_TRUE(e.write_more(20));
  e.founds_after.reset();
  const auto wipe = [&e](int id) {
    e.machine(id).power_off();
    e.machine(id).disk().wipe();
  };
  wipe(1);
  e.restart(1);
  ASSERT_TRUE(e.settle());
  EXPECT_EQ(e.missing(1), "");
  for (int id = 1; id <= 3; ++id) {
    wipe(id);
  }
  for (int id = 1; id <= 3; ++id) {
    e.restart(id);
  }
  e.world().run_for(Duration::seconds(60));
  EXPECT_FALSE(e.node(1)->shared().view.serving);
  EXPECT_EQ(e.applied(1), Slot());
}

}  // namespace
}  // namespace synod::coordinator
