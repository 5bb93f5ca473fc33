// Fields that a definition may not have, and the field that its author probably meant.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "orchestration/services/spec/app_json.h"
#include "platform/json/value.h"

namespace synod::services {

// The error text for field `name`. It suggests one of `known` if that is a likely misspelling, or
// is what Kubernetes, Nomad or Compose call `name`.
std::string unknown_field_text(std::string_view name, const std::vector<std::string>& known);

// Whether an unknown field that says nothing still asks for something, as `replicas: 0` does.
bool is_misspelled_setting(std::string_view name, const json::Value& value,
                           const std::vector<std::string>& known);

// Of a value that is none of `allowed`: "tcp, udp".
Fault not_allowed(std::string path, std::string allowed);

// Adds a fault for each member of `object` that is not in `known` and has a value.
void reject_unknown_fields(const json::Value& object, const std::string& path,
                           const std::vector<std::string>& known, Faults* faults);

}  // namespace synod::services
