#include "cli/apps/documents.h"

#include <algorithm>
#include <set>

#include "cli/config/content.h"
#include "cli/config/flags.h"
#include "orchestration/services/core/names.h"
#include "platform/base/saved_text.h"
#include "platform/json/utf8.h"
#include "platform/yaml/yaml.h"

namespace synod::cli {
namespace {

using Json = json::Value;

// Else the parsers would say what they stumble over, each in its way.
Status check_utf8(const std::string& text) {
  std::size_t line = 1;
  std::size_t column = 1;
  for (std::size_t at = 0; at < text.size();) {
    const auto point = json::decode_utf8(text, at);
    if (!point || *point == 0) {
      return Error{ErrorCode::malformed, "line " + std::to_string(line) + ", column " +
                                             std::to_string(column) +
                                             ": not UTF-8; save the file as UTF-8"};
    }
    column = *point == '\n' ? 1 : column + 1;
    line += *point == '\n' ? 1 : 0;
  }
  return {};
}

std::string ending_of(const std::string& name) {
  const std::size_t dot = name.rfind('.');
  std::string ending = dot == std::string::npos ? "" : name.substr(dot);
  std::transform(ending.begin(), ending.end(), ending.begin(),
                 [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; });
  return ending;
}

// --- apps

Error unfit(const std::string& what) { return Error{ErrorCode::invalid_argument, what}; }

// What an answer tells of a group beside its apps, and names that begin so are for notes and
// anchors of YAML.
bool may_stand_in_group(const std::string& name, const Json& value) {
  static const std::set<std::string> known = {"id",      "apps",         "groups",
                                              "version", "dependencies", "enforceRole"};
  const bool empty = value.is_null() || (value.is_array() && value.items().empty());
  return known.contains(name) || empty || name.starts_with("x-");
}

// "1GB" -> 1024: the API counts in MiB.
Status count_in_mebibytes(Json* fields, const char* name, const std::string& where) {
  const Json* given = fields->find(name);
  if (given == nullptr || !given->is_string() || given->as_string() == "unlimited") {
    return {};
  }
  const auto size = parse_mebibytes(std::string(given->as_string()));
  if (!size.ok()) {
    return unfit(where + name + ": " + size.error().message);
  }
  fields->set(name, *size);
  return {};
}

class Gatherer {
 public:
  Status take(const Json& json, const std::string& group) {
    if (json.is_array()) {
      for (const Json& item : json.items()) {
        SYNOD_TRY(take(item, group));
      }
      return {};
    }
    if (!json.is_object()) {
      return unfit("an app was expected, not " + json::to_string(json).substr(0, 40));
    }
    if (json.find("app") != nullptr) {
      return take(json["app"], group);
    }
    const bool is_group = json.find("apps") != nullptr || json.find("groups") != nullptr;
    return is_group ? take_group(json, group) : take_app(json, group);
  }

  // Those first whom others wait for; where they wait for each other, as they stand.
  std::vector<Json> in_order() {
    std::vector<Json> sorted;
    std::vector<Json> left = std::move(apps_);
    while (!left.empty()) {
      const auto waits = [&left](const Json& app) {
        for (const Json& name : app["dependencies"].items()) {
          const std::string other = std::string(name.as_string()).substr(1);
          for (const Json& candidate : left) {
            const std::string id = std::string(candidate["id"].as_string()).substr(1);
            if (&candidate != &app && services::core::is_within(id, other)) {
              return true;
            }
          }
        }
        return false;
      };
      auto next = std::find_if_not(left.begin(), left.end(), waits);
      next = next == left.end() ? left.begin() : next;
      sorted.push_back(std::move(*next));
      left.erase(next);
    }
    return sorted;
  }

 private:
  Status take_group(const Json& json, const std::string& outer) {
    for (const auto& [name, value] : json.members()) {
      if (!may_stand_in_group(name, value)) {
        return unfit(name + " is not supported beside apps and groups");
      }
    }
    const std::string group = services::core::absolute_name(json["id"].as_string(), outer);
    const std::size_t before = waits_for_.size();
    for (const Json& name : json["dependencies"].items()) {
      waits_for_.push_back("/" + services::core::absolute_name(name.as_string(), group));
    }
    SYNOD_TRY(take(json.find("apps") == nullptr ? Json::array() : json["apps"], group));
    SYNOD_TRY(take(json.find("groups") == nullptr ? Json::array() : json["groups"], group));
    waits_for_.resize(before);
    return {};
  }

  Status take_app(const Json& json, const std::string& group) {
    const Json& id = json["id"];
    if (id.as_string().empty()) {
      return unfit(id.is_null() ? "an app has no \"id\""
                                : "the \"id\" of an app is text, not " + json::to_string(id));
    }
    Json app = json;
    const std::string name = services::core::absolute_name(id.as_string(), group);
    if (!names_.insert(name).second) {
      return unfit(name + " stands there twice");
    }
    app.set("id", "/" + name);
    SYNOD_TRY(read_sizes(&app, name));
    if (json.find("dependencies") != nullptr || !waits_for_.empty()) {
      Json all = Json::array();
      for (const Json& other : json["dependencies"].items()) {
        // As the scheduler reads them: up from the app itself, or from the group it is written in.
        const bool goes_up = group.empty() && other.as_string().starts_with("..");
        all.push("/" + services::core::absolute_name(
                           other.as_string(), goes_up ? name : services::core::group_of(name)));
      }
      for (const std::string& other : waits_for_) {
        all.push(other);
      }
      app.set("dependencies", all);
    }
    apps_.push_back(std::move(app));
    return {};
  }

  std::vector<Json> apps_;
  std::set<std::string> names_;
  std::vector<std::string> waits_for_;  // whom the groups around wait for
};

}  // namespace

Status read_sizes(Json* wish, const std::string& name) {
  SYNOD_TRY(count_in_mebibytes(wish, "mem", name + ": "));
  SYNOD_TRY(count_in_mebibytes(wish, "disk", name + ": "));
  if (const Json* given = wish->find("resourceLimits"); given != nullptr && given->is_object()) {
    Json limits = *given;
    SYNOD_TRY(count_in_mebibytes(&limits, "mem", name + ": resourceLimits."));
    wish->set("resourceLimits", std::move(limits));
  }
  return {};
}

Result<std::vector<Json>> parse_documents(std::string text, const std::string& name) {
  text = to_utf8(text);
  SYNOD_TRY(check_utf8(text));
  const std::string ending = ending_of(name);
  if (ending == ".yaml" || ending == ".yml") {
    return parse_yaml(text);
  }
  auto json = json::parse(text);
  if (json.ok()) {
    return std::vector<Json>{std::move(*json)};
  }
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  const bool looks_like_json =
      first != std::string::npos && (text[first] == '{' || text[first] == '[');
  if (ending != ".json") {
    auto yaml = parse_yaml(text);
    if (yaml.ok() || !looks_like_json) {
      return yaml;
    }
  }
  return json.error();
}

Result<std::vector<Json>> read_documents(const std::string& path) {
  SYNOD_TRY_ASSIGN(std::string text, read_content(path));
  auto documents = parse_documents(std::move(text), path);
  if (!documents.ok()) {
    return with_context(path, documents.error());
  }
  return documents;
}

Result<std::vector<Json>> apps_in(const std::vector<Json>& documents) {
  Gatherer gatherer;
  for (const Json& document : documents) {
    SYNOD_TRY(gatherer.take(document, ""));
  }
  std::vector<Json> apps = gatherer.in_order();
  if (apps.empty()) {
    return unfit("holds no app");
  }
  return apps;
}

Result<std::vector<Json>> read_apps(const std::string& path) {
  SYNOD_TRY_ASSIGN(const std::vector<Json> documents, read_documents(path));
  auto apps = apps_in(documents);
  if (!apps.ok()) {
    return with_context(path, apps.error());
  }
  return apps;
}

}  // namespace synod::cli
