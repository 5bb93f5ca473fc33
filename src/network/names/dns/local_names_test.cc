#include "network/names/dns/local_names.h"

#include <gtest/gtest.h>

namespace synod::names::dns {
namespace {

class LocalNamesTest : public testing::Test {
 protected:
  LocalNamesTest() {
    table_.begin_epoch(1);
    put("shop/web", "front:web,back:web,back:Shop_Web,back:shop-web-#", {"10.0.0.1", "10.0.0.2"});
    put("shop/db", "back:db,back:sql.example.com", {"10.0.0.3"}, core::State::unhealthy);
    put("shop/proxy", "front:proxy", {"10.0.0.4"});
    put("shop/eu/db", "back:db,back:deep", {"10.0.0.5"});
    put("blog/db", "back:db", {"10.0.0.6"});
  }

  void put(const std::string& app, const std::string& names,
           const std::vector<std::string>& addresses, core::State state = core::State::healthy,
           const std::string& vip = "false") {
    core::Instances instances;
    for (const std::string& address : addresses) {
      core::Instance instance;
      instance.id =
          "app." + std::to_string(instances.size() + 1) + ".a-" + std::to_string(++tasks_);
      instance.address = "192.168.0.1";
      instance.container_address = address;
      instance.state = state;
      instances[instance.id] = instance;
    }
    table_.put({app, {}, {{"discovery.names", names}, {"discovery.names.vip", vip}}}, instances);
  }

  void put_in_project(const std::string& app, const core::Labels& labels) {
    const core::Row row = *table_.find(app);
    core::App changed = row.app;
    changed.labels.insert(labels.begin(), labels.end());
    table_.put(changed, row.instances);
  }

  std::string ask(const std::string& asker, const std::string& name, Type type = Type::a) const {
    const core::Networks networks(table_);
    const LocalView view{
        table_, networks, *table_.find(asker),
        [](const core::Instance& one) { return one.container_address != "10.9.9.9"; },
        [](const core::Row&) { return "240.96.0.1"; }};
    Question question;
    question.name = name;
    question.type = type;
    const auto made = answer_locally(view, question);
    if (!made || made->code != Code::ok) {
      return !made ? "not local" : made->code == Code::failed ? "later" : "no name";
    }
    std::string text;
    for (const Record& record : made->records) {
      text += (text.empty() ? "" : " ") + record.text;
    }
    return text;
  }

 private:
  core::Table table_;
  int tasks_ = 0;
};

TEST_F(LocalNamesTest, projects_of_one_name_see_a_common_guest_but_not_each_other) {
  put("tool/a", "x:tool", {"10.0.0.7"});
  put_in_project("tool/a", {{"discovery.networks", "x=site_back"}});
  for (const char* app : {"shop/db", "blog/db"}) {
    put_in_project(app, {{"compose.project", "site"}});
  }
  EXPECT_EQ(ask("shop/db", "tool"), "10.0.0.7");
  EXPECT_EQ(ask("blog/db", "tool"), "10.0.0.7");
  EXPECT_EQ(ask("blog/db", "sql.example.com"), "not local");
  EXPECT_EQ(ask("tool/a", "db"), "10.0.0.3 10.0.0.6");
}

TEST_F(LocalNamesTest, a_name_is_all_containers_healthy_or_not) {
  EXPECT_EQ(ask("shop/web", "db"), "10.0.0.3");
  EXPECT_EQ(ask("shop/web", "sql.example.com"), "10.0.0.3");
  EXPECT_EQ(ask("shop/db", "shop_web"), "10.0.0.1 10.0.0.2");
  EXPECT_EQ(ask("shop/db", "tasks.web"), "10.0.0.1 10.0.0.2");
  EXPECT_EQ(ask("shop/db", "shop-web-2"), "10.0.0.2");
  EXPECT_EQ(ask("shop/db", "shop-web-3"), "no name");
  EXPECT_EQ(ask("shop/web", "db", Type::aaaa), "");
  EXPECT_EQ(ask("shop/web", "3.0.0.10.in-addr.arpa", Type::ptr), "db");
}

TEST_F(LocalNamesTest, other_networks_and_groups_are_not_seen) {
  EXPECT_EQ(ask("shop/proxy", "web"), "10.0.0.1 10.0.0.2");
  EXPECT_EQ(ask("shop/proxy", "db"), "not local");
  EXPECT_EQ(ask("shop/proxy", "shop_web"), "not local");
  EXPECT_EQ(ask("shop/web", "deep"), "not local");
  EXPECT_EQ(ask("blog/db", "db"), "10.0.0.6");
  EXPECT_EQ(ask("blog/db", "web"), "not local");
  EXPECT_EQ(ask("blog/db", "3.0.0.10.in-addr.arpa", Type::ptr), "not local");
  put("alone", "back:alone", {"10.0.0.7"});
  EXPECT_EQ(ask("alone", "alone"), "not local");
}

TEST_F(LocalNamesTest, a_name_without_an_address_is_not_forwarded) {
  put("shop/db", "back:db", {""}, core::State::starting);
  EXPECT_EQ(ask("shop/web", "db"), "later");
  put("shop/db", "back:db", {"10.9.9.9"});
  EXPECT_EQ(ask("shop/web", "db"), "no name");
  put("shop/db", "back:db", {"10.0.0.3"}, core::State::draining);
  EXPECT_EQ(ask("shop/web", "db"), "10.0.0.3");
}

TEST_F(LocalNamesTest, the_virtual_ip_is_for_other_apps_only) {
  put("shop/db", "back:db", {"10.0.0.3"}, core::State::healthy, "true");
  EXPECT_EQ(ask("shop/web", "db"), "240.96.0.1");
  EXPECT_EQ(ask("shop/web", "tasks.db"), "10.0.0.3");
  EXPECT_EQ(ask("shop/db", "db"), "10.0.0.3");
}

}  // namespace
}  // namespace synod::names::dns
