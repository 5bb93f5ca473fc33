#include "coordination/election/node_closer.h"

#include "coordination/election/election.h"
#include "test/simulated/coordination.h"

namespace synod::election {
namespace {

TEST(NodeCloser, nodes_made_without_credentials_are_closed_to_strangers) {
  test::Coordination service;
  zkclient::Client& stranger = service.client();
  zkclient::Client& owner = service.client("user:pw");
  for (const char* path : {"/a", "/a/b", "/a/b/c", "/beside"}) {
    ASSERT_EQ(service.create(stranger, path, "old"), "OK");
  }
  std::unique_ptr<NodeCloser> closer;
  service.on_lane([&] {
    closer = std::make_unique<NodeCloser>(service.lane(), owner,
                                          private_acl_for(service.connect("user:pw")));
    closer->close("/a");
    closer->close("/never-made");
  });
  EXPECT_TRUE(service.eventually([&] { return service.read(stranger, "/a/b/c") == "NOAUTH"; }));
  EXPECT_EQ(service.read(stranger, "/a"), "NOAUTH");
  EXPECT_EQ(service.read(owner, "/a/b/c"), "old");
  EXPECT_EQ(service.read(stranger, "/beside"), "old");
}

TEST(NodeCloser, hundreds_of_children_are_all_closed) {
  test::Coordination service;
  zkclient::Client& stranger = service.client();
  zkclient::Client& owner = service.client("user:pw");
  std::vector<std::string> paths = {"/a"};
  for (int i = 100; i < 350; ++i) {
    paths.push_back("/a/" + std::to_string(i));
  }
  for (const std::string& path : paths) {
    ASSERT_EQ(service.create(stranger, path, "old"), "OK");
  }
  std::unique_ptr<NodeCloser> closer;
  service.on_lane([&] {
    closer = std::make_unique<NodeCloser>(service.lane(), owner,
                                          private_acl_for(service.connect("user:pw")));
    closer->close("/a");
  });
  for (const std::string& path : paths) {
    ASSERT_TRUE(service.eventually([&] { return service.read(stranger, path) == "NOAUTH"; }))
        << path;
  }
}

TEST(NodeCloser, what_everybody_may_read_stays_readable) {
  test::Coordination service;
  zkclient::Client& stranger = service.client();
  zkclient::Client& owner = service.client("user:pw");
  ASSERT_EQ(service.create(stranger, "/a", "old"), "OK");
  const auto write = [&] {
    return service
        .ask<zkwire::Stat>([&](auto done) { stranger.set_data("/a", "new", -1, std::move(done)); })
        .has_value();
  };
  ASSERT_TRUE(write());
  std::unique_ptr<NodeCloser> closer;
  service.on_lane([&] {
    closer =
        std::make_unique<NodeCloser>(service.lane(), owner, acl_for(service.connect("user:pw")));
    closer->close("/a");
  });
  EXPECT_TRUE(service.eventually([&] { return !write(); }));
  EXPECT_EQ(service.read(stranger, "/a"), "new");
}

}  // namespace
}  // namespace synod::election
