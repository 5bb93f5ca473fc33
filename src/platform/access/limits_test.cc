#include "platform/access/limits.h"

#include <gtest/gtest.h>

#include "platform/access/at_task.h"
#include "platform/access/records.h"

namespace synod::access {
namespace {

using Texts = std::vector<std::string>;

Limits limits_of(const std::string& run_as, std::optional<Texts> host_paths = std::nullopt) {
  Limits limits;
  limits.run_as = run_as;
  limits.host_paths = std::move(host_paths);
  return limits;
}

LimitsBook book_of(std::map<std::string, Limits> places) {
  LimitsBook book;
  book.places = std::move(places);
  return book;
}

TEST(Limits, TopFolderHasWhatWasSetAndNothingElse) {
  const auto book = book_of({{"/shop", limits_of("70000", Texts{"/srv/shop", "/etc/ssl:ro"})}});
  EXPECT_FALSE(walls_of(book, "/"));
  const auto walls = walls_of(book, "/shop/web");
  ASSERT_TRUE(walls);
  EXPECT_EQ(walls->user, "70000");
  EXPECT_FALSE(walls->root || walls->privileged);
  EXPECT_TRUE(covers(walls->host_paths, "/srv/shop/data", false));
  EXPECT_TRUE(covers(walls->host_paths, "/etc/ssl", true));
  for (const char* path : {"/etc/ssl", "/etc", "/srv/shopping", "/srv/shop/../pay", "/"}) {
    EXPECT_FALSE(covers(walls->host_paths, path, false)) << path;
  }
  EXPECT_EQ(walls_of(book, "/pay")->user, "");
}

TEST(Limits, PlaceBelowHasLessNeverMore) {
  Limits shop = limits_of("70000", Texts{"/srv:ro"});
  shop.root = true;
  shop.privileged = false;
  shop.capabilities = Texts{"NET_ADMIN", "SYS_TIME"};
  Limits web = limits_of("", Texts{"/srv/web:ro", "/srv/api"});
  web.root = false;
  web.privileged = true;
  web.capabilities = Texts{"NET_ADMIN", "SYS_ADMIN"};
  const auto book = book_of({{"/shop", shop}, {"/shop/web", web}});
  const auto walls = walls_of(book, "/shop/web/one");
  EXPECT_EQ(walls->user, "70000");
  EXPECT_FALSE(walls->root);
  EXPECT_FALSE(walls->privileged);
  EXPECT_EQ(walls->capabilities, Texts{"NET_ADMIN"});
  EXPECT_EQ(walls->host_paths, Texts{"/srv/web:ro"});
  EXPECT_TRUE(walls_of(book, "/shop/api")->root);
}

TEST(Limits, PortsAndRolesAreListedAndNarrowed) {
  Limits shop = limits_of("70000");
  shop.ports = Texts{"80", "9000-9100"};
  shop.roles = Texts{"public", "gpu"};
  Limits web;
  web.ports = Texts{"9050", "443"};
  web.roles = Texts{"gpu", "other"};
  LimitsBook book;
  ASSERT_TRUE(take_limits(&book, record_of(book_of({{"/shop", shop}, {"/shop/web", web}}))));
  const Walls api = *walls_from(to_text(*walls_of(book, "/shop/api")));
  for (const std::uint32_t port : {80U, 9000U, 9100U}) {
    EXPECT_TRUE(may_publish(api, port)) << port;
  }
  for (const std::uint32_t port : {0U, 8080U, 8999U, 9101U, 65616U}) {
    EXPECT_FALSE(may_publish(api, port)) << port;
  }
  EXPECT_EQ(api.roles, shop.roles);
  EXPECT_EQ(walls_of(book, "/shop/web")->ports, Texts{"9050"});
  EXPECT_EQ(walls_of(book, "/shop/web")->roles, Texts{"gpu"});
  EXPECT_FALSE(may_publish(*walls_of(book, "/pay"), 80));
  for (const char* text : {"", "0", "-1", "80-", "90-80", "65536", "80 ", "http", "1-2-3"}) {
    EXPECT_FALSE(is_port_range(text)) << text;
  }
}

TEST(Limits, RecordComesBackAndDamageChangesNothing) {
  Limits shop = limits_of("70000", Texts{"/srv:ro"});
  shop.root = true;
  shop.capabilities = Texts();
  LimitsBook book = book_of({{"/shop", shop}, {"/pay", limits_of("pay")}});
  book.next_user = 70'001;
  book.has_former = true;
  Book rules;
  ASSERT_TRUE(take_record(&rules, limits_node, record_of(book)));
  EXPECT_EQ(rules.limits, book);
  for (const char* damaged :
       {"", "{}", R"({"format":2})", R"({"format":1,"places":[{"root":"x"}]})"}) {
    EXPECT_FALSE(take_record(&rules, limits_node, damaged)) << damaged;
    EXPECT_TRUE(rules.limits.is_unreadable);
    EXPECT_EQ(rules.limits.places, book.places) << damaged;
  }
}

TEST(Limits, WallsComeBack) {
  const Walls walls{"/shop/web", "70000", true, false, Texts{"SYS_TIME"}, Texts{"/srv:ro"}, false};
  EXPECT_EQ(*walls_from(to_text(walls)), walls);
  EXPECT_FALSE(walls_from("{}"));
  EXPECT_FALSE(walls_from(""));
  for (const char* root : {"root", "0", "000", "0:0", "root:wheel"}) {
    EXPECT_TRUE(is_root(root)) << root;
  }
  for (const char* other : {"", "70000", "rooty", "1:0"}) {
    EXPECT_FALSE(is_root(other)) << other;
  }
}

TEST(AtTask, ComesBackAndNothingElseCounts) {
  const AtTask at{Right::enter, "f-0001", "shop_web.1"};
  EXPECT_EQ(at_task_of(to_string(at)), at);
  for (const char* wrong :
       {"", "enter", "enter/f", "enter//e", "enter/f/", "all/f/e", "enter/f/e/x"}) {
    EXPECT_FALSE(at_task_of(wrong)) << wrong;
  }
  EXPECT_EQ(right_at_task("LAUNCH_NESTED_CONTAINER_SESSION", false), Right::enter);
  EXPECT_EQ(right_at_task("ATTACH_CONTAINER_OUTPUT", false), Right::read);
  EXPECT_EQ(right_at_task("ATTACH_CONTAINER_OUTPUT", true), Right::enter);
  EXPECT_EQ(right_at_task("KILL_NESTED_CONTAINER", false), Right::change);
  EXPECT_EQ(right_at_task("LAUNCH_CONTAINER", false), Right::own);
}

TEST(OwnedPaths, only_the_namespace_decides_which_paths_are_handed_over) {
  LimitsBook book;
  book.places["/shop"].host_paths = {{"/srv", "/srv/a:own", "/mnt/b:own"}};
  book.places["/shop/x"].host_paths = {
      {"/srv:own", "/srv/a/..:own", "/srv/a/..:own:own", "/mnt/b/..:ro:own", "/srv/a/x:own"}};
  const std::string sent = to_text(*walls_of(book, "/shop/x"));
  EXPECT_EQ(walls_from(sent)->host_paths, (std::vector<std::string>{"/srv/a/x", "/srv/a/x:own"}));
  EXPECT_EQ(sent.find(":own"), std::string::npos) << "an agent of 0.7.0 knows no mark";
  const auto of_former_master =
      walls_from(R"({"place":"/shop","user":"70000","host_paths":["/etc/x:own"]})");
  EXPECT_TRUE(of_former_master->host_paths.empty());
}

}  // namespace
}  // namespace synod::access
