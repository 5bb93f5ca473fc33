#include "orchestration/compose/deployed/identity.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "orchestration/compose/translate.h"
#include "platform/base/checksum.h"
#include "platform/base/text/strings.h"

namespace synod::compose {

std::string second_group_of(const std::string& project) {
  return fmt::format("/{}/p{:08x}", id_of(project), crc32c(0, project));
}

// Projects of 0.5.0 lack that label too, but only a stack's services have Swarm's DNS name.
bool is_of_stack(const json::Value& app) {
  const json::Value& labels = app["labels"];
  const std::string names(labels["discovery.names"].as_string());
  const std::string swarm_name = text::to_lower(
      fmt::format(":{}_{},", labels[project_label].as_string(), labels[service_label].as_string()));
  return labels[created_label].is_null() && (names.empty() || (names + ",").contains(swarm_name));
}

}  // namespace synod::compose
