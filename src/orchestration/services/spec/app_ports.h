// The ports of an app in Marathon's JSON, and the network that its instances are in: the machine's
// own with `portDefinitions`, or one behind it with the container's `portMappings`.
//
// Source   Marathon 1.10: networking.md, AppNormalization.scala; the forms of 1.4 are read as well
//          (`ports`, docker's `network` and `portMappings`).
// Errors   as app_json.h.
// Threads  plain functions.
#pragma once

#include "orchestration/services/spec/app_json.h"
#include "platform/json/value.h"

namespace synod::services {

// What is given of an app; null: nothing.
struct PortFields {
  const json::Value* definitions = nullptr;
  const json::Value* numbers = nullptr;
  const json::Value* required = nullptr;
  const json::Value* networks = nullptr;
  const json::Value* container = nullptr;
  const json::Value* address = nullptr;
};

// Of an item of `networks`, of an app or a pod.
std::string_view network_mode(const json::Value& network);
void check_network(const json::Value& network, Faults* faults);

void read_ports(const PortFields& fields, core::App* app, Faults* faults);

// The container without what read_ports() reads of it.
json::Value without_ports(const json::Value& container);

// Sets `networks`, and either `portDefinitions` or those of the container.
void write_ports(const core::App& app, json::Value* json);

}  // namespace synod::services
