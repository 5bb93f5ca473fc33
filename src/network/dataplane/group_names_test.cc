#include "network/dataplane/group_names.h"

#include <gtest/gtest.h>

#include "test/real/real.h"

namespace synod::dataplane {
namespace {

class GroupNamesTest : public testing::Test {
 protected:
  GroupNamesTest() {
    real_.on_lane([this] {
      directory_.lead(1, "cluster");
      names_ = std::make_unique<GroupNames>(
          directory_, nullptr,
          GroupNames::Machine{[](const std::string& address) { return address == "192.168.0.1"; },
                              [](const names::core::Instance& one) {
                                return one.container_address.value_or("").starts_with("10.");
                              }});
    });
  }

  // An app with one instance on this machine.
  void run(const std::string& app, const std::string& name, const std::string& address,
           std::int64_t since_ms = 0) {
    names::core::Instance instance;
    instance.id = app + ".1.a-" + name;
    instance.address = "192.168.0.1";
    instance.container_address = address;
    instance.since_ms = since_ms;
    real_.on_lane([&] {
      directory_.edit().put({app, {}, {{"discovery.names", name}}}, {{instance.id, instance}});
      directory_.tell(true);
    });
  }

  std::string ask(const std::string& source, const std::string& name) {
    names::dns::Question question;
    question.name = name;
    std::optional<names::dns::Answer> made;
    real_.on_lane([&] { made = names_->answer(source, question); });
    return !made                                    ? "forwarded"
           : made->code == names::dns::Code::failed ? "held"
           : made->records.empty()                  ? "no name"
                                                    : made->records[0].text;
  }

 private:
  test::Real real_;
  names::Directory directory_{real_.lane()};
  std::unique_ptr<GroupNames> names_;
};

TEST_F(GroupNamesTest, a_query_waits_until_the_table_has_the_new_container) {
  run("shop/db", "db", "10.0.0.1");
  EXPECT_EQ(ask("10.0.0.2", "db"), "forwarded");
  // While a container starts, its agent reports no address, and then the machine's.
  for (const char* reported : {"", "192.168.0.1"}) {
    run("shop/web", "web", reported);
    EXPECT_EQ(ask("10.0.0.2", "db"), "held") << reported;
    EXPECT_EQ(ask("10.0.0.1", "web"), "held") << reported;
    EXPECT_EQ(ask("10.0.0.2", "example.com"), "forwarded");
  }
  run("shop/web", "web", "10.0.0.2");
  EXPECT_EQ(ask("10.0.0.2", "db"), "10.0.0.1");
}

TEST_F(GroupNamesTest, an_address_belongs_to_the_container_that_got_it_last) {
  run("blog/db", "db", "10.0.0.1");
  run("shop/db", "db", "10.0.0.2");
  run("blog/web", "web", "10.0.0.3", 1);
  run("shop/web", "web", "10.0.0.3", 2);
  EXPECT_EQ(ask("10.0.0.3", "db"), "10.0.0.2");
}

}  // namespace
}  // namespace synod::dataplane
