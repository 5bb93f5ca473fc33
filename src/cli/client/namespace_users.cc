#include "cli/client/namespace_users.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "platform/access/limits.h"
#include "platform/access/rights.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

Result<json::Value> read_from_scheduler(Session& session, const Target& target, const char* path) {
  http::Request request;
  request.target = path;
  SYNOD_TRY_ASSIGN(const http::Response answer,
                   call_services(session, target, request, Duration::seconds(30)));
  if (answer.status != 200) {
    return Error{ErrorCode::refused, message_of(answer)};
  }
  return json::parse(answer.body);
}

bool has_an_image(const json::Value& definition) {
  const auto names_one = [](const json::Value& container) {
    return !container["image"].is_null() || !container["docker"]["image"].is_null();
  };
  return names_one(definition["container"]) || names_one(definition["run"]) ||
         std::ranges::any_of(definition["containers"].items(), names_one);
}

Result<std::set<std::string>> namespaces_with_images(Session& session, const Target& target) {
  std::set<std::string> found;
  for (const char* path : {"/v2/apps", "/v2/pods", "/v1/jobs"}) {
    SYNOD_TRY_ASSIGN(const json::Value all, read_from_scheduler(session, target, path));
    for (const json::Value& one : (all.is_array() ? all : all["apps"]).items()) {
      const std::string_view id = one["id"].as_string();
      if (has_an_image(one)) {
        found.insert(
            access::top_of(id.starts_with('/') ? std::string(id) : access::place_of_job(id)));
      }
    }
  }
  return found;
}

}  // namespace

Status keep_namespace_users(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const json::Value used,
                   read_from_scheduler(session, target, "/synod/v1/rights/beyond"));
  std::set<std::string> namespaces;
  for (const json::Value& one : used["namespaces"].items()) {
    namespaces.emplace(one.as_string());
  }
  SYNOD_TRY_ASSIGN(std::set<std::string> with_images, namespaces_with_images(session, target));
  // A project that was taken down has only these.
  SYNOD_TRY_ASSIGN(const json::Value stored,
                   read_from_scheduler(session, target, "/synod/v1/stored-volumes"));
  for (const json::Value& volume : stored["volumes"].items()) {
    if (const std::string_view owner = volume["owner"].as_string(); owner.starts_with('/')) {
      namespaces.insert(access::top_of(owner));
      if (volume["type"].as_string() == "named") {
        with_images.insert(access::top_of(owner));
      }
    }
  }
  namespaces.erase("/");
  SYNOD_TRY_ASSIGN(const json::Value rights,
                   ask_rights(session, target, "GET", "/synod/v1/rights"));
  for (const json::Value& limits : rights["limits"].items()) {
    if (!limits["run_as"].as_string().empty()) {
      namespaces.erase(std::string(limits["place"].as_string()));
    }
    if (!limits["root"].is_null()) {
      with_images.erase(std::string(limits["place"].as_string()));
    }
  }
  for (const std::string& place : namespaces) {
    json::Value limits = json::Value::object({{"place", place}, {"run_as", used["user"]}});
    if (with_images.contains(place)) {
      limits.set("root", true);
      stdio::println(" {} gets root=yes, so that its images keep their users and their data",
                     place);
    }
    SYNOD_TRY(ask_rights(session, target, "POST", "/synod/v1/rights/limits", limits));
  }
  return {};
}

Status keep_users_of_idle_volumes(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const json::Value rights,
                   ask_rights(session, target, "GET", "/synod/v1/rights"));
  if (rights["state"].as_string() == "on") {
    return {};
  }
  SYNOD_TRY_ASSIGN(const json::Value used,
                   read_from_scheduler(session, target, "/synod/v1/rights/beyond"));
  SYNOD_TRY_ASSIGN(const json::Value stored,
                   read_from_scheduler(session, target, "/synod/v1/stored-volumes"));
  std::map<std::string, json::Value> users;
  for (const json::Value& volume : stored["volumes"].items()) {
    if (const std::string_view owner = volume["owner"].as_string(); owner.starts_with('/')) {
      users[access::top_of(owner)] = used["user"];
    }
  }
  users.erase("/");
  SYNOD_TRY_ASSIGN(const json::Value apps, read_from_scheduler(session, target, "/v2/apps"));
  for (const json::Value& app : apps["apps"].items()) {
    const auto user = users.find(access::top_of(app["id"].as_string()));
    if (user != users.end() && app["tasksRunning"].as_int() > 0) {
      users.erase(user);
    } else if (user != users.end() && !app["user"].as_string().empty()) {
      user->second = app["user"];
    }
  }
  for (const json::Value& limits : rights["limits"].items()) {
    if (!limits["run_as"].as_string().empty()) {
      users.erase(std::string(limits["place"].as_string()));
    }
  }
  for (const auto& [place, user] : users) {
    SYNOD_TRY(ask_rights(session, target, "POST", "/synod/v1/rights/limits",
                         json::Value::object({{"place", place}, {"run_as", user}})));
  }
  return {};
}

}  // namespace synod::cli
