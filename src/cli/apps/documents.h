// Files that say what is wanted, as people save them: JSON or YAML, in UTF-8, or in UTF-16 with its
// mark, as PowerShell writes it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::cli {

// Every document of the text. `name` tells the form: JSON for *.json, YAML for *.yaml and *.yml,
// else whichever of the two can be read. malformed, with line and column.
Result<std::vector<json::Value>> parse_documents(std::string text, const std::string& name);

// The same of a file; "-" is standard input. Messages begin with the path.
Result<std::vector<json::Value>> read_documents(const std::string& path);

// The apps that the documents hold, "id" absolute in each: an app, a list, {"app": ...},
// {"apps": [...]} or groups, as Marathon exports them. An app that depends on others of them stands
// behind these.
Result<std::vector<json::Value>> apps_in(const std::vector<json::Value>& documents);

// Sizes that have a unit, as `mem: 1GB`, become the MiB that the API takes. `wish`: an app, or what
// a job runs; `name` stands in messages.
Status read_sizes(json::Value* wish, const std::string& name);

// Both. Messages begin with the path.
Result<std::vector<json::Value>> read_apps(const std::string& path);

}  // namespace synod::cli
