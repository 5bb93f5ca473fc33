#include "orchestration/master/views/operator_operations.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "orchestration/mesos/v1/master.pb.h"

namespace synod::master {
namespace {

std::shared_ptr<const core::OperationView> reserved_for(const std::string& role) {
  resources::Resource cpus = resources::scalar_resource("cpus", 1500);
  cpus.reservations.emplace_back().role = role;
  cpus.reservations.back().type = resources::Reservation::Type::dynamic;
  core::OperationView done;
  done.asked.type = core::OperationType::reserve;
  done.asked.id = "for " + role;
  done.asked.resources.add(cpus);
  done.agent.value = "S";
  done.role = role;
  done.converted.add(cpus);
  return std::make_shared<const core::OperationView>(done);
}

std::vector<std::string> operations_told_to(const access::Pass& pass) {
  auto framework = std::make_shared<core::FrameworkView>();
  framework->id.value = "F";
  framework->operations = {reserved_for("pay"), reserved_for("shop")};
  core::View view;
  view.frameworks = {framework};
  const auto answer = operations_seen(pass, view);
  EXPECT_TRUE(answer.IsInitialized()) << answer.InitializationErrorString();
  std::vector<std::string> ids;
  for (const auto& operation : answer.get_operations().operations()) {
    ids.push_back(operation.info().id().value());
  }
  return ids;
}

TEST(OperatorOperations, are_told_to_who_passes_the_fence_of_their_roles) {
  const auto acls = std::make_shared<const access::Acls>(*access::Acls::from(R"({
      "permissive": false,
      "view_roles": [{"principals": {"values": ["ann"]}, "roles": {"values": ["shop"]}}]})"));
  EXPECT_THAT(operations_told_to(access::Pass::to_all()),
              testing::ElementsAre("for pay", "for shop"));
  EXPECT_THAT(operations_told_to(access::Pass::to_all({.name = "ann"}).behind(acls)),
              testing::ElementsAre("for shop"));
  EXPECT_THAT(operations_told_to(access::Pass::to_all().behind(acls)), testing::IsEmpty());
}

TEST(OperatorOperations, are_told_to_who_has_the_right_to_see_their_roles) {
  auto book = std::make_shared<access::Book>();
  book->state = access::State::on;
  book->places["/pay"].emplace_back().who = "ann";
  book->places["/pay"].back().place = "/pay";
  EXPECT_THAT(operations_told_to(access::Pass({.name = "ann"}, book, 0)),
              testing::ElementsAre("for pay"));
  EXPECT_THAT(operations_told_to(access::Pass({.name = "bob"}, book, 0)), testing::IsEmpty());
}

}  // namespace
}  // namespace synod::master
