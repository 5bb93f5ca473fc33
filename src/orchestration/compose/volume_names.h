// What the named volumes of a project are called on the agents.
//
// In its default group a project's volume is PROJECT_KEY, as in Compose. In another group the name
// begins with that group, unless the project has a volume from 0.5.0, which knew only the first
// form.
//
// Source  docs/decisions/compose.md.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/compose/load.h"
#include "platform/json/value.h"

namespace synod::compose {

// Of an app: "NEW=OLD,...". Its agent renames OLD if that is an unowned volume of its namespace.
inline constexpr char former_volumes_label[] = "compose.former_volumes";

// A named volume on an agent.
struct HeldVolume {
  std::string agent_id;
  std::string name;
  std::string owner;  // "/shop", "/shop:db" for an anonymous volume; "": not recorded
  std::string owner_namespace;
  // By the catalog. 2: a first replica has written to it; 1: another user has; 0: none is known.
  std::int64_t rank = 0;
  std::string project = {};  // the exact name, of an anonymous volume; "": not recorded
};

struct VolumeFacts {
  json::Value::Array apps;  // all that the caller may see
  std::vector<HeldVolume> held;
  bool is_complete = true;  // false: an agent did not list its volumes
};

// The named volumes that an app of /v2/apps mounts.
std::set<std::string> volumes_of_app(const json::Value& app);

// Whether a volume without a recorded owner, which no app mounts, counts as the project's.
enum class Unowned { adopt, leave };

// Sets the names in the model. Returns the former names that only an agent can look for, by the
// present ones.
std::map<std::string, std::string> name_volumes(Project* project, const std::string& group,
                                                const VolumeFacts& facts, Unowned unowned);

}  // namespace synod::compose
