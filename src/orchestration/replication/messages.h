// The stored record of a resource, which is also the order for its nodes, and their reports.
//
// Source  docs/formats/volumes.md.
#pragma once

#include "orchestration/replication/core/resource.h"
#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::replication {

inline constexpr char agent_route[] = "/synod/v1/replicas";

json::Value to_json(const Resource& record);
// Its names become paths and arguments of programs, so they are checked.
Result<Resource> resource_from(const json::Value& json);
bool is_plain_name(std::string_view name);

json::Value to_json(const Copy& copy);
Copy copy_from(const json::Value& json);
Setup setup_from(const json::Value& json);
Files files_from(const json::Value& json);

const char* to_string(Stage stage);
const char* to_string(Sync sync);
const char* to_string(Disk disk);

json::Value list_of(const std::set<std::string>& names);
std::set<std::string> names_in(const json::Value& list);

}  // namespace synod::replication
