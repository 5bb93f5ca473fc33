// The end of a coordinator while others go on: once stop() has called back nothing of it is used.
#include <gtest/gtest.h>

#include <memory>

#include "coordination/coordinator/restarted_ensemble_test.h"

namespace synod::coordinator {
namespace {

// Opens a session, closes it, opens the next: every server hears of each.
class Guest final : public zk::ClientListener {
 public:
  Guest(sim::SimProcess& process, zk::History& history, zk::ClientOptions options)
      : client_(process, history, *this, std::move(options)) {}

  void on_ready() override {
    client_.submit(zkwire::OpCode::close_session, zkwire::EmptyRequest{});
  }

 private:
  zk::Client client_;
};

struct Leaver {
  std::unique_ptr<Node> node;
  bool gone = false;
};

class NodeStop : public testing::Test {
 protected:
  void start_guests(int count) {
    for (int number = 1; number <= count; ++number) {
      ensemble_.client_machine().start("guest", [this, number](sim::SimProcess& process) {
        zk::ClientOptions options;
        options.number = number;
        options.reconnect_delay_max = Duration::millis(1);
        options.servers = {{RestartedEnsemble::address(2), 2181},
                           {RestartedEnsemble::address(3), 2181}};
        return std::make_shared<Guest>(process, history_, options);
      });
    }
  }

  // Goes inside the callback, the earliest moment that is allowed; its Lanes turn on for a while.
  void start_leaver() {
    leaver_ = std::make_shared<Leaver>();
    process_ = &ensemble_.machine(1).start("coordinator", [this](sim::SimProcess& process) {
      NodeOptions options;
      options.config = ensemble_.config(1);
      leaver_->node = std::make_unique<Node>(NodePorts{process.main_lane(),
                                                       process.add_lane("journal"),
                                                       process.add_lane("packer"),
                                                       {&process.main_lane()},
                                                       process.network(),
                                                       process.disk(),
                                                       process.gate()},
                                             std::move(options));
      process.on_signal([this, &process](int) {
        leaver_->node->stop([this, &process] {
          leaver_->node.reset();
          leaver_->gone = true;
          process.main_lane().after(Duration::millis(20), [&process] { process.exit(0); });
        });
      });
      return leaver_;
    });
  }
  bool soon(const std::function<bool()>& condition) {
    return ensemble_.world().run_until(ensemble_.world().now() + Duration::seconds(20), condition);
  }

  // Lanes that are late have several tasks before them when they turn.
  RestartedEnsemble ensemble_{
      {.seed = 11, .turn_late_once_in = 2, .turn_late_max = Duration::millis(1)}, 3};
  zk::History history_;
  std::shared_ptr<Leaver> leaver_;
  sim::SimProcess* process_ = nullptr;
};

TEST_F(NodeStop, NothingOfItIsUsedOnceItHasCalledBack) {
  ensemble_.start(2);
  ensemble_.start(3);
  start_guests(3);
  for (int round = 0; round < 100; ++round) {
    start_leaver();
    ASSERT_TRUE(
        soon([&] { return leaver_->node != nullptr && leaver_->node->shared().view.serving; }));
    ASSERT_TRUE(process_->take_signal(15));
    ASSERT_TRUE(soon([&] { return !process_->alive(); }));
    EXPECT_TRUE(leaver_->gone);
    EXPECT_EQ(process_->status()->code, 0);
  }
}

}  // namespace
}  // namespace synod::coordinator
