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

}  // namespace
}  // namespace synod::coordinator
