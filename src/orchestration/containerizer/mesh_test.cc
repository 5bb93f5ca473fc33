#include "orchestration/containerizer/mesh.h"

#include <gtest/gtest.h>

#include "orchestration/containerizer/plan.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1.h"
#include "platform/json/value.h"

namespace synod::containerizer {
namespace {

namespace v1 = ::mesos::v1;

class MeshOfTask : public testing::Test {
 protected:
  MeshOfTask() {
    options_.work_dir = "/w";
    options_.program = "/bin/synod";
    options_.mesh = {15010, "r1", "z1", "/run/ids"};
    framework_.set_user("root");
    framework_.set_name("f");
    executor_.mutable_executor_id()->set_value("t1");
    EXPECT_TRUE(mesos::from_json(
        R"({"name":"web.1","task_id":{"value":"t1"},"agent_id":{"value":"a1"},
        "discovery":{"visibility":"CLUSTER","name":"web.shop"},
        "command":{"value":"true","environment":{"variables":[
        {"name":"PORT_ENVOY","value":"31005"}]}},"resources":[
        {"name":"cpus","type":"SCALAR","scalar":{"value":0.5}}]})",
        tasks_.emplace_back()));
  }
  Plan make(RunKind kind = RunKind::command) {
    auto made =
        plan(options_, Request{{"a1", "f1", "t1", "c1"}, kind, framework_, executor_, tasks_});
    EXPECT_TRUE(made);
    return std::move(*made);
  }
  // What the program finds by the variable.
  static json::Value file_of(const Plan& plan, const char* variable) {
    for (const FileWrite& file : plan.files) {
      if (file.path == plan.process.env.at(variable)) {
        return json::parse(file.content).value();
      }
    }
    ADD_FAILURE() << variable << " leads nowhere";
    return {};
  }

  Options options_;
  v1::FrameworkInfo framework_;
  v1::ExecutorInfo executor_;
  std::vector<v1::TaskInfo> tasks_;
};

TEST_F(MeshOfTask, ItsFilesSayWhomToAskAndWhoAsks) {
  const Plan made = make();
  const json::Value grpc = file_of(made, "GRPC_XDS_BOOTSTRAP");
  EXPECT_EQ(grpc["xds_servers"].items().front()["server_uri"].as_string(), "127.0.0.1:15010");
  EXPECT_EQ(grpc["node"]["cluster"].as_string(), "web.shop");
  EXPECT_EQ(grpc["node"]["locality"]["zone"].as_string(), "z1");
  const json::Value envoy = file_of(made, "SYNOD_ENVOY");
  EXPECT_EQ(envoy["node"]["metadata"]["synod_port"].as_int(), 31005);
  EXPECT_EQ(made.identity, "/run/ids/c1/files");
  EXPECT_EQ(made.process.env.at("SYNOD_IDENTITY"), made.identity);
}

TEST_F(MeshOfTask, AContainerWithItsOwnNetworkAsksItsGateway) {
  v1::ContainerInfo& container = *tasks_.front().mutable_container();
  container.set_type(v1::ContainerInfo::DOCKER);
  container.mutable_docker()->set_image("web");
  container.mutable_docker()->set_network(v1::ContainerInfo::DockerInfo::BRIDGE);
  const Plan made = make();
  const json::Value grpc = file_of(made, "GRPC_XDS_BOOTSTRAP");
  EXPECT_EQ(grpc["xds_servers"].items().front()["server_uri"].as_string(), "10.87.0.1:15010");
  ASSERT_FALSE(made.container->mounts.empty());
  EXPECT_EQ(made.container->mounts.back().source, "/run/ids/c1/files");
  EXPECT_EQ(made.container->mounts.back().target, identity_in_image);
}

TEST_F(MeshOfTask, WithoutAPortThereIsNothing) {
  options_.mesh.port = 0;
  const Plan made = make();
  EXPECT_FALSE(made.process.env.contains("GRPC_XDS_BOOTSTRAP"));
  EXPECT_EQ(made.identity, "");
}

}  // namespace
}  // namespace synod::containerizer
