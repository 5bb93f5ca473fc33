#include "coordination/coordinator/zookeeper/task_limits.h"

#include <gtest/gtest.h>

#include "coordination/coordinator/zookeeper/authentication.h"
#include "coordination/coordinator/zookeeper/rights.h"

namespace synod::coordinator {
namespace {

ClientAuth admitting_tasks() {
  ClientAuth auth;
  auth.required = {"x509", "workload"};
  auth.rights = "/mesos.rights";
  return auth;
}

bool app_may(const std::string& app, const zkwire::Request& request) {
  znode::Tree tree;
  tree.insert("/open", {}, zkwire::open_acl());
  tree.insert("/open/read", {}, {{zkwire::perm::read, {"synod", "/shop"}}});
  tree.insert("/open/write", {}, {{zkwire::perm::all, {"synod", "/shop"}}});
  znode::Switches switches;
  switches.scheme_synod = true;
  return task_may_write(
      request, {tree, {ids_of_task(app), switches}, admitting_tasks(), NamespaceQuotas("", {})});
}

bool app_reads(const std::string& app, const char* path) {
  znode::Tree tree;
  for (const std::string node : {"", "/version", "/quotas", "/quotas/private:", "/places",
                                 "/places/:shop:web", "/places/:mesos"}) {
    tree.insert("/mesos.rights" + node, {.data = R"({"private":true})", .mzxid = 1},
                zkwire::open_acl());
  }
  tree.insert("/shop", {}, zkwire::open_acl());
  tree.insert("/shop/shared", {}, {{zkwire::perm::read, {"synod", "/pay"}}});
  NamespaceQuotas quotas("/mesos.rights", {});
  quotas.refresh(tree);
  znode::Switches switches;
  switches.scheme_synod = true;
  return task_may_read(path, {tree, {ids_of_task(app), switches}, admitting_tasks(), quotas});
}

zkwire::CreateRequest creation(const std::string& path, std::int32_t flags = 0) {
  return {path, "", zkwire::open_acl(), flags};
}

TEST(TaskLimits, writes_only_in_its_namespace_and_where_an_acl_names_it) {
  for (const char* path : {"/shop", "/shop/a/b", "/open/write", "/open/write/a/b"}) {
    EXPECT_TRUE(app_may("/shop/web", creation(path))) << path;
    EXPECT_FALSE(app_may("/pay/web", creation(path))) << path;
  }
  for (const char* path : {"", "/", "shop", "//shop", "/shopping", "/open/a", "/open/read/a"}) {
    EXPECT_FALSE(app_may("/shop/web", creation(path))) << path;
  }
  EXPECT_FALSE(app_may("/shop/web", creation("/shop", 2))) << "it would be /shop0000000001";
  EXPECT_FALSE(app_may("/shop/web", zkwire::ReconfigRequest{}));
  zkwire::MultiRequest multi{{{zkwire::OpCode::check, zkwire::PathVersionRequest{"/open"}},
                              {zkwire::OpCode::create, creation("/shop")}}};
  EXPECT_TRUE(app_may("/shop/web", multi));
  multi.parts.front().type = zkwire::OpCode::remove;
  EXPECT_FALSE(app_may("/shop/web", multi));
}

TEST(TaskLimits, a_namespace_cannot_take_the_znodes_of_the_cluster) {
  for (const std::string top : {"/zookeeper", "/mesos", "/mesos.rights", "/mesos.later"}) {
    EXPECT_FALSE(app_may(top + "/web", creation(top + "/a"))) << top;
  }
}

TEST(TaskLimits, the_records_of_the_cluster_cannot_be_read) {
  for (const char* path : {"/", "/mesos", "/mesos/json.info_0", "/motto", "/zookeeper/config"}) {
    EXPECT_TRUE(app_reads("/pay/web", path)) << path;
  }
  for (const char* path : {"/mesos.synod", "/mesos.synod/events", "/mesos.rights/key"}) {
    EXPECT_FALSE(app_reads("/pay/web", path)) << path;
  }
}

TEST(TaskLimits, a_private_tree_is_read_only_where_it_is_shared) {
  for (const char* path : {"/shop", "/shop/password"}) {
    EXPECT_TRUE(app_reads("/shop/web", path)) << path;
    EXPECT_FALSE(app_reads("/pay/web", path)) << path;
  }
  EXPECT_TRUE(app_reads("/pay/web", "/shop/shared/a/b"));
  EXPECT_FALSE(app_reads("/mail/web", "/shop/shared/a/b"));
}

TEST(TaskLimits, an_administrator_has_all_but_the_records_of_the_cluster) {
  EXPECT_TRUE(app_reads("/:all/:olga", "/shop/password"));
  EXPECT_FALSE(app_reads("/:all/:olga", "/mesos.rights/key"));
  for (const char* path : {"/shop/a", "/new", "/zookeeper/quota/shop"}) {
    EXPECT_TRUE(app_may("/:all/:olga", creation(path))) << path;
  }
  for (const char* path : {"/", "/mesos/a", "/mesos.rights/a", "/zookeeper/config"}) {
    EXPECT_FALSE(app_may("/:all/:olga", creation(path))) << path;
  }
}

TEST(TaskLimits, only_a_task_or_a_certificate_is_proof) {
  const ClientAuth auth = admitting_tasks();
  const znode::Identities others{{"digest", "any:body"}, {"synod", "ann"}, {"ip", "10.0.0.1"}};
  EXPECT_FALSE(is_proved(others, auth));
  EXPECT_TRUE(has_task_limits(others, auth));
  EXPECT_TRUE(is_proved(ids_of_task("/shop/web"), auth));
  EXPECT_TRUE(has_task_limits(ids_of_task("/shop/web"), auth));
  EXPECT_FALSE(has_task_limits({{"x509", "CN=ann"}}, auth));
  EXPECT_FALSE(has_task_limits(others, ClientAuth()));
}

}  // namespace
}  // namespace synod::coordinator
