#include "coordination/coordinator/engine/empty_nodes.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "coordination/coordinator/restarted_ensemble_test.h"

namespace synod::coordinator {
namespace {

using Paths = std::vector<std::string>;

// A state to which nodes are given by hand, and the time of day.
class Written {
 public:
  Written() {
    header_.switches.extended_types = true;
    apply(of(znode::CreateSession{1, 10'000, Bytes(16, 'p'), 1}));
  }

  void create(zkwire::OpCode op, const std::string& path, std::int64_t ttl_ms = -1) {
    zkwire::CreateRequest request;
    request.path = path;
    request.acl = {zkwire::Acl{31, {"world", "anyone"}}};
    request.ttl_ms = ttl_ms;
    if (op == zkwire::OpCode::create_ttl) {
      request.flags = zkwire::create_flag::persistent_with_ttl;
    }
    write(op, request);
  }
  void container(const std::string& path) { create(zkwire::OpCode::create_container, path); }
  void child(const std::string& path) { create(zkwire::OpCode::create, path); }
  void remove(const std::string& path) {
    write(zkwire::OpCode::remove, zkwire::PathVersionRequest{path, -1});
  }
  void set(const std::string& path) {
    write(zkwire::OpCode::set_data, zkwire::SetDataRequest{path, Bytes("x"), -1});
  }
  void pass(Duration span) {
    now = now + span;
    header_.time.millis += span.millis();
  }
  Paths due(EmptyNodes& nodes) { return nodes.due(now, header_.time, state); }

  Instant now;
  znode::State state;

 private:
  template <typename Request>
  static znode::Command of(Request request) {
    znode::Command command;
    command.session = SessionId(0x100000000000001);
    command.request = std::move(request);
    return command;
  }
  void write(zkwire::OpCode op, zkwire::Request request) {
    znode::Command command = of(znode::ClientWrite{op, std::move(request)});
    command.generation = Generation(1);
    command.sequence = sequence_;
    sequence_ = sequence_.next();
    apply(command);
  }
  void apply(const znode::Command& command) {
    EXPECT_EQ(state.apply(header_, command).outcome.code, zkwire::Code::ok);
    EXPECT_EQ(state.check(), "");
  }

  znode::BatchHeader header_;
  Sequence sequence_{1};
};

TEST(EmptyNodes, a_container_goes_when_its_last_child_has_gone) {
  Written w;
  EmptyNodes nodes{EmptyNodesOptions{}};
  nodes.begin(w.now);
  w.container("/locks");
  w.child("/locks/one");
  w.pass(Duration::seconds(61));
  EXPECT_EQ(w.due(nodes), Paths{}) << "it has a child";
  w.remove("/locks/one");
  w.pass(Duration::seconds(59));
  EXPECT_EQ(w.due(nodes), Paths{}) << "between two passes";
  w.pass(Duration::seconds(2));
  EXPECT_EQ(w.due(nodes), Paths{"/locks"});
}

TEST(EmptyNodes, a_container_without_any_child_stays_for_five_minutes) {
  Written w;
  EmptyNodes nodes{EmptyNodesOptions{}};
  EmptyNodes patient{EmptyNodesOptions{.never_used = Duration()}};
  w.container("/fresh");
  w.pass(Duration::seconds(299));
  EXPECT_EQ(w.due(nodes), Paths{});
  w.pass(Duration::seconds(61));
  EXPECT_EQ(w.due(nodes), Paths{"/fresh"});
  EXPECT_EQ(w.due(patient), Paths{});
}

TEST(EmptyNodes, a_ttl_counts_from_the_last_write_and_waits_for_the_children) {
  Written w;
  EmptyNodes nodes{EmptyNodesOptions{.interval = Duration::seconds(1)}};
  w.create(zkwire::OpCode::create_ttl, "/t", 5000);
  w.pass(Duration::seconds(4));
  w.set("/t");
  w.pass(Duration::seconds(4));
  EXPECT_EQ(w.due(nodes), Paths{});
  w.child("/t/x");
  w.pass(Duration::seconds(4));
  EXPECT_EQ(w.due(nodes), Paths{});
  w.remove("/t/x");
  w.pass(Duration::seconds(1));
  EXPECT_EQ(w.due(nodes), Paths{"/t"});
}

TEST(EmptyNodes, many_go_at_the_pace_that_is_allowed_and_each_once) {
  Written w;
  EmptyNodes nodes{EmptyNodesOptions{.per_minute_max = 600}};
  for (int i = 0; i < 25; ++i) {
    w.container(fmt::format("/c{}", i));
    w.child(fmt::format("/c{}/x", i));
    w.remove(fmt::format("/c{}/x", i));
  }
  nodes.begin(w.now);
  w.pass(Duration::seconds(59));
  EXPECT_EQ(w.due(nodes), Paths{});
  std::set<std::string> seen;
  for (const std::size_t count : {10, 10, 5, 0}) {
    w.pass(Duration::seconds(1));
    const Paths paths = w.due(nodes);
    EXPECT_EQ(paths.size(), count);
    seen.insert(paths.begin(), paths.end());
  }
  EXPECT_EQ(seen.size(), 25U);
}

// Takes a lock as Curator does, and lets it go.
class Locker final : public zk::ClientListener {
 public:
  Locker(sim::SimProcess& process, zk::ClientOptions options)
      : client_(process, history_, *this, std::move(options)) {}
  void on_ready() override {
    zkwire::CreateRequest request;
    request.acl = {zkwire::Acl{31, {"world", "anyone"}}};
    request.path = "/locks";
    request.flags = zkwire::create_flag::container;
    client_.submit(zkwire::OpCode::create_container, request);
    request.path = "/locks/one";
    request.flags = 0;
    client_.submit(zkwire::OpCode::create, request);
    client_.submit(zkwire::OpCode::remove, zkwire::PathVersionRequest{request.path, -1});
  }
  void on_reply(const zk::Operation& operation) override { answered += operation.succeeded(); }

  int answered = 0;

 private:
  zk::History history_;
  zk::Client client_;
};

TEST(EmptyNodes, the_leader_removes_them_everywhere) {
  RestartedEnsemble e(1, 3);
  e.more_config = "znode.container.checkIntervalMs=2000\n";
  e.start_all();
  Locker* locker = nullptr;
  e.client_machine().start("locker", [&](sim::SimProcess& process) {
    zk::ClientOptions options;
    options.number = 1;
    options.servers.push_back({RestartedEnsemble::address(1), 2181});
    auto made = std::make_shared<Locker>(process, options);
    locker = made.get();
    return made;
  });
  const auto soon = [&e](const std::function<bool()>& condition) {
    return e.world().run_until(e.world().now() + Duration::seconds(20), condition);
  };
  const auto holds = [&e](int id) {
    return e.node(id)->shared().state.tree().find("/locks") != nullptr;
  };
  ASSERT_TRUE(soon([&] { return locker != nullptr && locker->answered == 3 && holds(1); }));
  EXPECT_TRUE(soon([&] { return !holds(1) && !holds(2) && !holds(3); }));
}

}  // namespace
}  // namespace synod::coordinator
