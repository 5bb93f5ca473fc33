#include "orchestration/services/volumes.h"

#include <gtest/gtest.h>

#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/scheduler.pb.h"
#include "orchestration/services/calls.h"

namespace synod::services {
namespace {

namespace v1 = ::mesos::v1;

core::Accept launch_of(const core::Kept& kept) {
  core::App app;
  app.name = "shop/db";
  app.command = "x";
  app.cpus_milli = 500;
  app.volumes = {{"data", 64'000}};
  core::Accept accept{"o", "a", {}};
  accept.apps.push_back({app, {{"shop_db.1.t-1", "shop/db.1", 1, {31000}, kept}}});
  return accept;
}

v1::scheduler::Call call_for(const core::Accept& accept) {
  v1::scheduler::Call call;
  call.ParseFromString(*call_of(accept, "F", "host"));
  return call;
}

// What comes back is offered as it was reserved, and the task takes it as it is.
TEST(Volumes, an_offer_brings_them_back) {
  const v1::scheduler::Call first = call_for(launch_of({}));
  ASSERT_EQ(first.accept().operations_size(), 3);
  EXPECT_EQ(first.accept().operations(0).type(), v1::Offer::Operation::RESERVE);
  EXPECT_EQ(first.accept().operations(1).type(), v1::Offer::Operation::CREATE);
  const v1::TaskInfo& task = first.accept().operations(2).launch().task_infos(0);

  v1::Offer offer;
  for (const v1::Resource& resource : task.resources()) {
    if (resource.has_reservation()) {
      *offer.add_resources() = resource;
      offer.mutable_resources(offer.resources_size() - 1)
          ->mutable_allocation_info()
          ->set_role("synod");
    }
  }
  EXPECT_EQ(offer.resources_size(), 3);  // cpus, mem, the volume
  const auto kept = kept_in(offer);
  ASSERT_EQ(kept.size(), 1u);
  EXPECT_EQ(kept.at("shop/db.1").scalars.of("cpus"), 500);

  const v1::scheduler::Call second = call_for(launch_of(kept.at("shop/db.1")));
  ASSERT_EQ(second.accept().operations_size(), 1);
  const v1::TaskInfo& again = second.accept().operations(0).launch().task_infos(0);
  for (int i = 0; i < offer.resources_size(); ++i) {
    offer.mutable_resources(i)->clear_allocation_info();  // of all that is asked for it is the same
    EXPECT_EQ(again.resources(i).SerializeAsString(), offer.resources(i).SerializeAsString());
  }

  core::Accept end{"o", "a", {}};
  end.released = {kept.at("shop/db.1")};
  const v1::scheduler::Call last = call_for(end);
  EXPECT_EQ(last.accept().operations(0).destroy().volumes_size(), 1);
  EXPECT_EQ(last.accept().operations(1).unreserve().resources_size(), 3);

  core::Accept aside{"o", "a", {}};
  aside.set_aside = {kept.at("shop/db.1")};
  const v1::scheduler::Call kept_aside = call_for(aside);
  for (const v1::Offer::Operation& operation : kept_aside.accept().operations()) {
    EXPECT_NE(operation.type(), v1::Offer::Operation::DESTROY);
  }
  EXPECT_EQ(kept_aside.accept().operations(0).unreserve().resources_size(), 2);

  EXPECT_TRUE(kept.at("shop/db.1").has_volumes);
  offer.mutable_resources()->RemoveLast();
  EXPECT_FALSE(kept_in(offer).at("shop/db.1").has_volumes);
}

}  // namespace
}  // namespace synod::services
