// Pods as Marathon's JSON has them: containers that start together on one agent, and share its
// network or one of their own.
//
// To the core a pod is an app whose instances need what its containers need together. It carries
// `pod` as text; what each container runs is read as an app of its own would be.
//
// Source   Marathon 1.11: docs/docs/rest-api/public/api/v2/types/pod.raml, podContainer.raml,
//          TaskGroupBuilder.scala.
// Errors   as app_json.h.
// Threads  plain functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/services/spec/app_json.h"
#include "platform/json/value.h"

namespace synod::services {

struct PodEndpoint {
  std::string name;
  std::uint32_t inside = 0;          // where it listens; 0: at the port of the agent that it gets
  std::uint32_t outside = 0;         // which one that has to be; 0: any
  std::optional<std::size_t> place;  // among the ports of the pod; none: only its pod reaches it
};

// A folder that containers of one instance share; unless it is persistent, it ends with the
// instance.
struct PodFolder {
  std::string source;  // in the executor's sandbox
  std::string path;    // in the container
  bool read_only = false;
};

struct PodContainer {
  std::string name;
  core::App app;  // its ports are those of its endpoints that have a place
  bool replaces_entry_point = false;
  std::vector<PodEndpoint> endpoints;
  std::vector<PodFolder> folders;
};

struct Pod {
  std::vector<PodContainer> containers;
  bool has_network = false;  // of its own
  std::vector<core::Volume> volumes;
  // Beside what the containers need.
  std::int64_t cpus_milli = 100;
  std::int64_t mem_milli = 32'000;
  std::int64_t disk_milli = 10'000;
};

inline bool is_pod(const core::App& app) { return !app.pod.empty(); }

// Precondition: is_pod().
Pod pod_of(const core::App& app);
// Their names alone, in order.
std::vector<std::string> containers_in(const core::App& app);

// A whole new pod. What a record has was accepted once.
enum class PodFrom { user, record };
core::App pod_from_json(const json::Value& json, PodFrom from, Faults* faults);
// As users see it, without its version.
json::Value pod_to_json(const core::App& app);

// What may be changed of a pod as of an app: how many there are.
core::App changed_pod(core::App app, const json::Value& json, Faults* faults);

// One of its containers, with the pod's labels on storage unless it has its own.
core::App with_storage_of(const core::App& pod, core::App container);

}  // namespace synod::services
