#include "platform/ports/resolve.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "sim/machine.h"
#include "sim/world.h"

namespace synod::ports {
namespace {

struct Asker {
  Asker(sim::SimProcess& process, const std::string& name) {
    resolve_own(process.network(), process.main_lane(), {name, 2888}, Duration::seconds(60),
                [this](Result<std::vector<Address>> addresses) { answer = std::move(addresses); });
  }
  std::optional<Result<std::vector<Address>>> answer;
};

class ResolveOwn : public testing::Test {
 protected:
  Asker& ask(const std::string& name) {
    sim::MachineOptions options;
    options.name = "asks";
    options.address = "10.0.0.1";
    sim::SimProcess& process =
        world_.add_machine(options).start("asker", [&](sim::SimProcess& started) {
          auto made = std::make_shared<Asker>(started, name);
          asker_ = made.get();
          return sim::Program(std::move(made));
        });
    world_.run_for(Duration::millis(10));
    EXPECT_TRUE(process.alive());
    return *asker_;
  }

  sim::World world_{sim::WorldOptions{.seed = 1}};
  Asker* asker_ = nullptr;
};

TEST_F(ResolveOwn, waits_for_a_name_that_comes_late) {
  const Asker& asker = ask("pod-0");
  world_.run_for(Duration::seconds(5));
  EXPECT_FALSE(asker.answer.has_value());
  sim::MachineOptions options;
  options.name = "pod-0";
  options.address = "10.0.0.2";
  world_.add_machine(options);
  world_.run_for(Duration::seconds(1));
  ASSERT_TRUE(asker.answer.has_value() && asker.answer->has_value());
  EXPECT_EQ((*asker.answer)->front().host, "10.0.0.2");
}

TEST_F(ResolveOwn, gives_up_in_the_end) {
  const Asker& asker = ask("nobody");
  world_.run_for(Duration::seconds(59));
  EXPECT_FALSE(asker.answer.has_value());
  world_.run_for(Duration::seconds(2));
  ASSERT_TRUE(asker.answer.has_value());
  EXPECT_FALSE(asker.answer->has_value());
}

}  // namespace
}  // namespace synod::ports
