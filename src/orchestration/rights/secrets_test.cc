// Secrets over a coordinator: what one master sets another one gives, and nobody else can read.
#include "orchestration/rights/secrets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordination/election/election.h"
#include "test/simulated/coordination.h"

namespace synod::rights {
namespace {

using testing::HasSubstr;

constexpr char root_path[] = "/mesos.rights";
constexpr char place[] = "/shop/db-password";

class SecretsTest : public testing::Test {
 protected:
  struct Master {
    std::unique_ptr<Keeper> keeper;
    std::unique_ptr<Doors> doors;
    std::unique_ptr<Secrets> secrets;
  };

  SecretsTest() : client_(service.client()) {}

  void start(Master* master) {
    zkclient::Client& client = service.client();
    service.on_lane([&] {
      master->doors = std::make_unique<Doors>(service.lane(), access::Rules(), Doors::Words::plain);
      master->keeper = std::make_unique<Keeper>(service.lane(), client, root_path,
                                                election::private_acl_for(service.connect()),
                                                [master](std::shared_ptr<const access::Book> book) {
                                                  master->doors->know(std::move(book));
                                                });
      master->secrets = std::make_unique<Secrets>(
          service.lane(), *master->doors,
          [master](Plan plan, std::function<void(Status)> done, Origin origin) {
            master->keeper->change(std::move(plan), std::move(done), std::move(origin));
          },
          [&client](const std::string& node, std::function<void(Result<Bytes>)> done) {
            client.get_data(std::string(root_path) + "/" + node, nullptr,
                            [done](const zkclient::Answer<zkclient::Data>& answer) {
                              done(answer ? Result<Bytes>(answer->data)
                                          : Result<Bytes>(Error{ErrorCode::not_found, ""}));
                            });
          },
          [this] { return Result<access::SecretKeys>(keys); });
      master->keeper->start();
    });
    ASSERT_TRUE(service.eventually([&] { return master->doors->book() != nullptr; }));
  }

  // "" if it was done, else why not.
  std::string change(Master& master, Plan plan) {
    std::optional<Status> status;
    service.on_lane(
        [&] { master.keeper->change(std::move(plan), [&](Status done) { status = done; }); });
    EXPECT_TRUE(service.eventually([&] { return status.has_value(); }));
    return status->has_value() ? "" : status->error().message;
  }
  std::string set(Master& master, const Bytes& value) {
    const Asker asker{access::of_the_cluster(), false, service.lane().wall().millis};
    return change(master, to_set_secret(place, value, keys, {}, asker));
  }
  // The value, or why not.
  std::string given(Master& master, const std::string& user) {
    std::optional<Result<Secrets::Given>> told;
    service.on_lane([&] {
      master.secrets->give(user, "shop/db-password",
                           [&](Result<Secrets::Given> given) { told = std::move(given); });
    });
    EXPECT_TRUE(service.eventually([&] { return told.has_value(); }));
    return told->has_value() ? (*told)->value : told->error().message;
  }
  // Names and data of all nodes below.
  std::string all_below(const std::string& path) {
    std::optional<std::string> data;
    std::optional<std::vector<std::string>> names;
    service.on_lane([&] {
      client_.get_data(path, nullptr, [&](const zkclient::Answer<zkclient::Data>& answer) {
        data = answer ? answer->data : "";
      });
      client_.get_children(path, nullptr, [&](const zkclient::Answer<zkclient::Children>& answer) {
        names = answer ? answer->names : std::vector<std::string>();
      });
    });
    EXPECT_TRUE(service.eventually([&] { return data && names; }));
    std::string all = path + " " + *data + "\n";
    for (const std::string& name : *names) {
      all += all_below(path + "/" + name);
    }
    return all;
  }

  test::Coordination service;
  zkclient::Client& client_;
  access::SecretKeys keys{Bytes(access::cipher_key_size_bytes, 'k')};
  Master first;
  Master second;
};

TEST_F(SecretsTest, what_one_master_sets_another_gives_to_whom_it_is_for) {
  start(&first);
  start(&second);
  ASSERT_EQ(set(first, "hunter-one"), "");
  ASSERT_TRUE(service.eventually([&] { return second.doors->book()->secrets.contains(place); }));
  EXPECT_EQ(given(second, "/shop/web"), "hunter-one");
  EXPECT_THAT(given(second, "/pay/db"), HasSubstr("there is no secret /shop/db-password for /pay"));
  ASSERT_EQ(set(second, "hunter-two"), "");
  EXPECT_EQ(given(second, "/shop/web"), "hunter-two");
  const std::string stored = all_below(root_path);
  EXPECT_THAT(stored, HasSubstr("/sealed/:shop:db-password.2."));
  EXPECT_EQ(stored.find("hunter"), std::string::npos);
}

TEST_F(SecretsTest, the_value_before_the_last_one_is_the_oldest_that_stays) {
  start(&first);
  for (const char* value : {"one", "two", "three"}) {
    ASSERT_EQ(set(first, value), "");
  }
  std::string stored = all_below(std::string(root_path) + "/sealed");
  EXPECT_EQ(stored.find("db-password.1."), std::string::npos);
  EXPECT_NE(stored.find("db-password.2."), std::string::npos);
  const Asker asker{access::of_the_cluster(), false, 1};
  ASSERT_EQ(change(first, to_former_secret(place, asker)), "");
  EXPECT_EQ(given(first, "/shop/web"), "two");
  ASSERT_EQ(set(first, "four"), "");
  EXPECT_EQ(given(first, "/shop/web"), "four");
  EXPECT_THAT(all_below(std::string(root_path) + "/sealed"), HasSubstr("db-password.4."));
  ASSERT_EQ(change(first, to_remove_secret(place, asker)), "");
  stored = all_below(std::string(root_path) + "/sealed");
  EXPECT_EQ(stored.find("db-password"), std::string::npos);
  EXPECT_THAT(change(first, to_remove_secret(place, asker)), HasSubstr("There is no secret"));
}

// Releases before 0.4 made fewer folders.
TEST_F(SecretsTest, a_cluster_with_rights_of_an_earlier_release_takes_them) {
  for (const char* node : {"", "/names", "/places", "/tokens", "/key", "/version"}) {
    bool done = false;
    const std::string data = node == std::string("/version") ? R"({"serial":4,"changed":[]})" : "k";
    service.on_lane([&] {
      client_.multi({zkclient::create_part(std::string(root_path) + node, data,
                                           zkclient::CreateMode::persistent,
                                           election::private_acl_for(service.connect()))},
                    [&](const auto& answer) { done = answer.has_value(); });
    });
    ASSERT_TRUE(service.eventually([&] { return done; })) << node;
  }
  start(&first);
  ASSERT_EQ(set(first, "hunter"), "");
  EXPECT_EQ(given(first, "/shop/web"), "hunter");
}

TEST_F(SecretsTest, another_key_opens_nothing_and_says_so) {
  start(&first);
  ASSERT_EQ(set(first, "hunter"), "");
  const Bytes former = keys.front();
  keys = {Bytes(access::cipher_key_size_bytes, 'n')};
  EXPECT_THAT(given(first, "/shop/web"), HasSubstr("--secrets_key does not have"));
  keys.push_back(former);
  EXPECT_EQ(given(first, "/shop/web"), "hunter");
  const access::SecretVersion was = first.doors->book()->secrets.at(place).newest();
  ASSERT_EQ(change(first, to_seal_again(place, was, "hunter", keys.front(), {})), "");
  keys.pop_back();
  EXPECT_EQ(given(first, "/shop/web"), "hunter");
}

TEST_F(SecretsTest, one_at_the_root_needs_the_right_to_change_everything) {
  start(&first);
  const Asker asker{access::of_the_cluster(), false, 1};
  EXPECT_EQ(change(first, to_set_secret("/key", "x", keys, {}, asker)), "");
  Asker nobody;
  EXPECT_THAT(change(first, to_set_secret("/key", "x", keys, {}, nobody)),
              testing::Not(HasSubstr("/key")));
  EXPECT_THAT(change(first, to_set_secret(place, "x", keys, {}, nobody)),
              HasSubstr("may not change /shop"));
}

}  // namespace
}  // namespace synod::rights
