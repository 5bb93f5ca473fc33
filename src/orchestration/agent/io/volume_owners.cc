#include "orchestration/agent/io/volume_owners.h"

#include "platform/json/value.h"

namespace synod::agent {

std::string owned_removal_document(const std::string& output) {
  return json::to_string(json::Value::object({{"removed", output.empty()}, {"kept_for", output}}));
}

}  // namespace synod::agent
