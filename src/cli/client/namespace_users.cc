#include "cli/client/namespace_users.h"

#include <map>

#include "platform/access/limits.h"
#include "platform/access/rights.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"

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

}  // namespace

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
  std::map<std::string, json::Value> stored_limits;
  for (const json::Value& limits : rights["limits"].items()) {
    stored_limits.emplace(limits["place"].as_string(), limits);
  }
  for (const auto& [place, user] : users) {
    if (const json::Value& limits = stored_limits[place]; limits["run_as"].as_string().empty()) {
      // Its images keep their own users, in a user namespace.
      SYNOD_TRY(ask_rights(
          session, target, "POST", "/synod/v1/rights/limits",
          json::Value::object(
              {{"place", place}, {"run_as", user}, {"userns", limits["userns"].as_bool(true)}})));
    }
  }
  return {};
}

}  // namespace synod::cli
