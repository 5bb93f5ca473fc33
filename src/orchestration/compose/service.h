// Questions about a normalized service that several parts of the translation ask.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "orchestration/compose/load.h"

namespace synod::compose {

// With `to` in place of each `from`.
std::string replaced(std::string text, std::string_view from, std::string_view to);

// "true" on a volume: it ties no container to its node. On an app, it lists such volumes.
inline constexpr char disposable_label[] = "storage.disposable";

// Of a normalized number.
std::int64_t number_or(const Node& node, std::int64_t otherwise);
// `second` if `first` is null.
const Node& either(const Node& first, const Node& second);

std::int64_t replicas_of(const Node& service);
bool is_global(const Node& service);
// The service whose network it shares by `network_mode: service:NAME`, or else itself.
const Node& network_owner_of(const Project& project, const Node& service);
// "bridge", "host", "none", "service", or what else network_mode says.
std::string network_mode_of(const Project& project, const Node& service);
// A stack runs the images that it names, as under Swarm.
bool is_built(const Node& service, bool is_stack);
// A named volume has its full name as source, and its key in `external` if it is that. One that
// only binds a directory is that bind mount.
std::vector<Node> mounts_of(const Project& project, const Node& service);

bool is_docker_socket(const Node& mount);
// It has labels by which Traefik routes to it.
bool is_behind_traefik(const Node& service);

// A part of an app's id: "my-db" of "My_DB".
std::string id_of(const std::string& name);

// What only Swarm would honor, such as "deploy.placement"; "" if the project has nothing of it.
std::string sign_of_stack(const Project& project);

}  // namespace synod::compose
