#include "orchestration/services/spec/field_types.h"

#include <gtest/gtest.h>

#include "orchestration/services/metronome/job_limits.h"
#include "orchestration/services/spec/pods.h"

namespace synod::services {
namespace {

struct WrongField {
  const char* members;
  const char* path;
};

json::Value object_with(const std::string& text) { return json::parse("{" + text + "}").value(); }

template <typename All>
std::string first_path(const All& faults) {
  return faults.empty() ? "accepted" : faults.front().path;
}

TEST(FieldTypes, a_wrong_field_of_an_app_is_named_and_a_stored_one_loads) {
  const WrongField cases[] = {
      {R"("user":1000)", "/user"},
      {R"("constraints":"zone:IS:dmz")", "/constraints"},
      {R"("networks":{"mode":"container/bridge"})", "/networks"},
      {R"("resourceLimits":[1])", "/resourceLimits"},
      {R"("dependencies":"/db")", "/dependencies"},
      {R"("acceptedResourceRoles":"private")", "/acceptedResourceRoles"},
      {R"("portDefinitions":[8080])", "/portDefinitions(0)"},
      {R"("upgradeStrategy":"recreate")", "/upgradeStrategy"},
      {R"("unreachableStrategy":{"inactiveAfter":60})", "/unreachableStrategy/inactiveAfter"},
      {R"("fetch":[{"uri":"http://a/b","extract":"false"}])", "/fetch(0)/extract"},
      {R"("container":"nginx")", "/container"},
      {R"("container":{"docker":{"image":"a","parameters":{"cap-drop":"ALL"}}})",
       "/container/docker/parameters"},
      {R"("container":{"docker":{"image":"a"},
          "volumes":[{"containerPath":"/a","hostPath":"/b","mode":["RO"]}]})",
       "/container/volumes(0)/mode"},
  };
  for (const WrongField& one : cases) {
    const json::Value json = object_with(std::string(R"("id":"a","cmd":"x",)") + one.members);
    Faults faults;
    (void)restored_from(new_app(), json, &faults);
    EXPECT_EQ(first_path(faults), "accepted") << one.members;
    (void)changed_by(new_app(), json, "", &faults);
    EXPECT_EQ(first_path(faults), one.path);
  }
}

TEST(FieldTypes, a_wrong_field_of_a_pod_is_named_and_a_stored_one_loads) {
  const WrongField cases[] = {
      {R"("volumeMounts":[{"name":"v","mountPath":"/v","readOnly":"true"}]}])",
       "/containers(0)/volumeMounts(0)/readOnly"},
      {R"("user":1000}])", "/containers(0)/user"},
      {R"("lifecycle":{"preStop":"x"}}])", "/containers(0)/lifecycle/preStop"},
      {R"("healthCheck":{"exec":{"command":{"shell":"x"}},"retries":1}}])",
       "/containers(0)/healthCheck/retries"},
      {R"("user":"u"}],"networks":{"mode":"container/bridge"})", "/networks"},
      {R"("user":"u"}],"scheduling":{"placement":{"constraints":"zone:IS:dmz"}})",
       "/scheduling/placement/constraints"},
  };
  for (const WrongField& one : cases) {
    const json::Value json = object_with(
        std::string(R"("id":"a","volumes":[{"name":"v","host":"/h"}],"containers":[{"name":"c",
        "image":{"kind":"DOCKER","id":"i"},"resources":{"cpus":1,"mem":64},)") +
        one.members);
    Faults faults;
    (void)pod_from_json(json, PodFrom::record, &faults);
    EXPECT_EQ(first_path(faults), "accepted") << one.members;
    (void)pod_from_json(json, PodFrom::user, &faults);
    EXPECT_EQ(first_path(faults), one.path);
  }
}

TEST(FieldTypes, a_wrong_field_of_a_job_is_named_and_a_stored_one_loads) {
  const WrongField cases[] = {
      {R"("user":1000)", "/run/user"},
      {R"("docker":{"image":"a","network":"NONE"})", "/run/docker/network"},
      {R"("placement":{"constraint":[{"attribute":"zone"}]})", "/run/placement/constraint"},
      {R"("ucr":{"image":{"id":"a"},"linuxInfo":{"seccomp":{}}})", "/run/ucr/linuxInfo"},
      {R"("networks":[{"mode":"host","name":"private"}])", "/run/networks(0)/name"},
  };
  const auto any_zone = [](const std::string&) { return std::string(); };
  for (const WrongField& one : cases) {
    const json::Value json =
        object_with(std::string(R"("id":"a","run":{"cmd":"x",)") + one.members + "}");
    JobFaults faults;
    (void)job_from_json(json, any_zone, &faults);
    EXPECT_EQ(first_path(faults), "accepted") << one.members;
    (void)job_of_user(json, any_zone, &faults);
    EXPECT_EQ(first_path(faults), one.path);
  }
}

}  // namespace
}  // namespace synod::services
