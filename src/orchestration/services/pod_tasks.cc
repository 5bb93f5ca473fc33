#include "orchestration/services/pod_tasks.h"

#include <algorithm>
#include <cmath>

#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/volume_labels.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/spec/container.h"
#include "orchestration/services/spec/pod_instances.h"
#include "orchestration/services/spec/pods.h"
#include "orchestration/services/spec/time_text.h"
#include "orchestration/services/task_info.h"
#include "orchestration/services/volumes.h"
#include "orchestration/translate/amounts.h"
#include "orchestration/translate/resources.h"
#include "platform/base/text/strings.h"

namespace synod::services {
namespace {

namespace v1 = ::mesos::v1;

std::string endpoint_variable(std::string name) {
  std::transform(name.begin(), name.end(), name.begin(),
                 [](char c) { return c == '-' ? '_' : text::to_upper(c); });
  return name;
}

void add_scalar(const char* name, std::int64_t milli, v1::ExecutorInfo* executor) {
  v1::Resource* resource = executor->add_resources();
  resource->set_name(name);
  resource->set_type(v1::Value::SCALAR);
  resource->mutable_scalar()->set_value(translate::milli_to_double(milli));
}

// Where each endpoint of the pod is found, told to all of its containers.
std::map<std::string, std::string> endpoints_of(const Pod& pod, const core::TaskLaunch& launch) {
  std::map<std::string, std::string> told;
  for (const PodContainer& container : pod.containers) {
    for (const PodEndpoint& endpoint : container.endpoints) {
      const std::string name = endpoint_variable(endpoint.name);
      const std::uint32_t outside = endpoint.place ? launch.ports.at(*endpoint.place) : 0;
      const std::uint32_t inside = endpoint.inside != 0 ? endpoint.inside : outside;
      told["ENDPOINT_" + name] = std::to_string(inside);
      if (outside != 0) {
        told["EP_HOST_" + name] = std::to_string(outside);
      }
      if (pod.has_network) {
        told["EP_CONTAINER_" + name] = std::to_string(inside);
      }
    }
  }
  return told;
}

void add_folders(const PodContainer& container, v1::TaskInfo* task) {
  for (const PodFolder& folder : container.folders) {
    task->mutable_container()->set_type(v1::ContainerInfo::MESOS);
    v1::Volume* volume = task->mutable_container()->add_volumes();
    volume->set_container_path(folder.path);
    volume->set_mode(folder.read_only ? v1::Volume::RO : v1::Volume::RW);
    volume->mutable_source()->set_type(v1::Volume::Source::SANDBOX_PATH);
    auto* path = volume->mutable_source()->mutable_sandbox_path();
    path->set_type(v1::Volume::Source::SandboxPath::PARENT);
    path->set_path(folder.source);
  }
}

// What it is told that no app is.
std::map<std::string, std::string> own_variables(const core::App& pod, const PodContainer& one) {
  const auto amount = [](std::int64_t milli) {
    std::string text =
        std::to_string(milli / 1000) + "." + std::to_string(milli % 1000 + 1000).substr(1);
    while (text.ends_with('0') && !text.ends_with(".0")) {
      text.pop_back();
    }
    return text;
  };
  return {{"MARATHON_APP_ID", "/" + pod.name},
          {"MARATHON_APP_VERSION", time_text(pod.configured_ms)},
          {"MARATHON_CONTAINER_ID", one.name},
          {"MARATHON_CONTAINER_RESOURCE_CPUS", amount(one.app.cpus_milli)},
          {"MARATHON_CONTAINER_RESOURCE_MEM", amount(one.app.mem_milli)},
          {"MARATHON_CONTAINER_RESOURCE_DISK", amount(one.app.disk_milli)},
          {"MARATHON_CONTAINER_RESOURCE_GPUS", "0"}};
}

void fill_container_task(const core::App& pod, const PodContainer& container,
                         const core::TaskLaunch& launch, const Placed& placed,
                         const std::map<std::string, std::string>& endpoints, v1::TaskInfo* task) {
  core::App app = with_storage_of(pod, container.app);
  app.name = pod.name;
  app.bridged = false;  // its network is that of the group
  app.stops_after = pod.stops_after;
  if (pod.mem_max_milli != 0 && app.mem_max_milli != 0) {  // the namespace's maximum
    app.mem_max_milli = std::max(app.mem_milli, std::min(app.mem_max_milli, pod.mem_max_milli));
  }
  for (const auto& more : {own_variables(pod, container), endpoints}) {
    for (const auto& [name, value] : more) {
      app.env.emplace(name, value);
    }
  }
  core::TaskLaunch own;
  own.task_id = container_task(launch.task_id, container.name);
  own.name = launch.name + "." + container.name;
  own.index = launch.index;
  own.fencing_token = launch.fencing_token;
  own.existing = launch.existing;
  for (const PodEndpoint& endpoint : container.endpoints) {
    if (endpoint.place) {
      own.ports.push_back(launch.ports.at(*endpoint.place));
    }
  }
  fill_task(app, own, placed.agent_id, placed.host, task);
  // Two containers may declare the same path. These labels replace those that an app gets.
  const std::string holder = core::as_word(core::holder_of(pod, launch.index).name);
  mesos::add_holder_labels(
      "/" + pod.name, core::keeps_image_volumes(pod) ? holder + "-" + container.name : "", task);
  if (container.replaces_entry_point && !app.argv.empty()) {
    task->mutable_command()->set_value(app.argv.front());
  }
  add_folders(container, task);
  if (task->limits_size() > 0) {
    task->mutable_container()->set_type(v1::ContainerInfo::MESOS);
    task->mutable_container()->mutable_linux_info()->set_share_cgroups(false);
  }
}

// Replaces each amount that `wanted` has by parts of `pool`, which may be reserved.
void draw_from(translate::ResourceMessages& pool, translate::ResourceMessages* wanted) {
  translate::ResourceMessages drawn;
  for (const v1::Resource& amount : *wanted) {
    if (!amount.has_scalar()) {
      *drawn.Add() = amount;
      continue;
    }
    std::int64_t left = std::llround(amount.scalar().value() * 1000);
    for (v1::Resource& part : pool) {
      const std::int64_t there = std::llround(part.scalar().value() * 1000);
      const std::int64_t taken = std::min(left, there);
      if (part.name() == amount.name() && !part.disk().has_persistence() && taken > 0) {
        part.mutable_scalar()->set_value(translate::milli_to_double(taken));
        *drawn.Add() = part;
        part.mutable_scalar()->set_value(translate::milli_to_double(there - taken));
        left -= taken;
      }
    }
  }
  *wanted = std::move(drawn);
}

// The instance's reservation is divided among its executor and tasks. The executor holds the
// volumes.
void use_reservation(const core::App& app, const core::TaskLaunch& launch,
                     v1::Offer_Operation_LaunchGroup* group) {
  v1::TaskInfo whole;
  fill_amounts(app, launch, &whole);
  draw_from(*whole.mutable_resources(), group->mutable_executor()->mutable_resources());
  for (v1::TaskInfo& task : *group->mutable_task_group()->mutable_tasks()) {
    draw_from(*whole.mutable_resources(), task.mutable_resources());
  }
  for (const v1::Resource& resource : whole.resources()) {
    if (resource.disk().has_persistence()) {
      *group->mutable_executor()->add_resources() = resource;
    }
  }
}

}  // namespace

void fill_group(const core::App& app, const core::TaskLaunch& launch, const Placed& placed,
                v1::Offer_Operation_LaunchGroup* group) {
  const Pod pod = pod_of(app);
  v1::ExecutorInfo* executor = group->mutable_executor();
  executor->set_type(v1::ExecutorInfo::DEFAULT);
  executor->mutable_executor_id()->set_value(launch.task_id);
  executor->mutable_framework_id()->set_value(placed.framework_id);
  add_scalar("cpus", pod.cpus_milli, executor);
  add_scalar("mem", pod.mem_milli, executor);
  add_scalar("disk", pod.disk_milli, executor);
  const auto endpoints = endpoints_of(pod, launch);
  std::vector<PortPair> ports;
  for (const PodContainer& container : pod.containers) {
    fill_container_task(app, container, launch, placed, endpoints,
                        group->mutable_task_group()->add_tasks());
    for (const PodEndpoint& endpoint : container.endpoints) {
      if (endpoint.place) {
        const std::uint32_t outside = launch.ports.at(*endpoint.place);
        ports.push_back({outside, endpoint.inside != 0 ? endpoint.inside : outside});
      }
    }
  }
  if (!app.volumes.empty()) {
    use_reservation(app, launch, group);
  }
  if (pod.has_network) {
    executor->mutable_container()->set_type(v1::ContainerInfo::MESOS);
    fill_bridge(ports, executor->mutable_container());
  }
}

}  // namespace synod::services
