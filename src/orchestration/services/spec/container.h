// Marathon's `container` of an app, and the ContainerInfo that its tasks get.
//
// The core carries it as text, and reads only what is said of it beside.
//
// Source  Marathon 1.5 to 1.10, docs/docs/native-docker.md and the RAML of App.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "orchestration/services/core/types.h"
#include "platform/base/result.h"
#include "platform/json/value.h"

namespace mesos::v1 {
class ContainerInfo;
}

namespace synod::services {

// An app's JSON with the fields of Marathon's older releases in their present places.
json::Value with_current_fields(json::Value app);

// What its container names. The digest that the app has stays while the tag does.
core::Image image_of(const core::App& app);

// The same in one form, or what of it cannot be given (invalid_argument).
Result<std::string> container_from_json(const json::Value& json);

// The same for a container of the type MESOS without an image.
Result<std::string> plain_container_from_json(const json::Value& json);
void fill_plain_container(const std::string& text, ::mesos::v1::ContainerInfo* target);

// What of the container no agent gives, although it may be written: for who asks, and not for each
// of its tasks. Precondition: `text` was given by container_from_json.
Status check_for_agents(const std::string& text, bool bridged);

// Whether its image is a file of one machine.
bool has_image_file(const core::App& app);

// Precondition: `text` was given by container_from_json.
// The parameter `hostname` may name {{ instance }} and {{ node.hostname }}.
void fill_container(const std::string& text, ::mesos::v1::ContainerInfo* target,
                    std::uint32_t instance = 1, const std::string& host = "node");

// Its own network, into which these ports of the agent lead. Precondition: filled.
struct PortPair {
  std::uint32_t outside = 0;
  std::uint32_t inside = 0;
  std::string protocol = "tcp";  // or "udp", or both
};
void fill_bridge(const std::vector<PortPair>& ports, ::mesos::v1::ContainerInfo* target);

// For App::layer; empty if it has none.
std::string layer_key_of(const std::string& text);

}  // namespace synod::services
