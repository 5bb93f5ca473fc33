#include "cli/projects/project_secrets.h"

#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"

namespace synod::cli {
namespace {

http::Request request_with_secret(std::string method, std::string route, const std::string& value) {
  http::Request request;
  request.method = std::move(method);
  request.target = std::move(route);
  request.headers.set("Content-Type", "application/octet-stream");
  request.body = value;
  return request;
}

}  // namespace

Result<StoredSecret> compare_secret(Session& session, const Target& target, const std::string& path,
                                    const std::string& value) {
  const auto request = request_with_secret("POST", "/synod/v1/secrets-compare" + path, value);
  SYNOD_TRY_ASSIGN(const http::Response answer, call_master(session, target, request));
  if (answer.status != 200) {
    return Error{ErrorCode::refused, "secret " + path + ": " + sentence_of(answer)};
  }
  SYNOD_TRY_ASSIGN(const json::Value compared, json::parse(answer.body));
  return StoredSecret{compared["exists"].as_bool(),
                      compared["same"].as_bool() ? std::to_string(compared["at"].as_int()) : ""};
}

Result<std::string> store_secret(Session& session, const Target& target, const std::string& path,
                                 const std::string& value) {
  const auto request = request_with_secret("PUT", "/synod/v1/secrets" + path, value);
  SYNOD_TRY_ASSIGN(const http::Response answer, call_master(session, target, request));
  if (answer.status != 200) {
    return Error{ErrorCode::refused, "secret " + path + ": " + sentence_of(answer)};
  }
  // The master that answers may not have seen the write yet.
  constexpr int attempts = 30;
  for (int i = 0; i < attempts; ++i) {
    SYNOD_TRY_ASSIGN(StoredSecret stored, compare_secret(session, target, path, value));
    if (!stored.revision.empty()) {
      return std::move(stored.revision);
    }
    if (!session.wait(Duration::millis(100))) {
      break;
    }
  }
  return Error{ErrorCode::refused,
               "secret " + path +
                   " was stored, but the master does not confirm its value: somebody else has "
                   "changed it"};
}

std::string nearest_secret(Session& session, const Target& target, const std::string& path) {
  const std::string name = path.substr(path.rfind('/'));
  for (std::string group = path; !group.empty();) {
    group.resize(group.rfind('/'));
    const auto stored = compare_secret(session, target, group + name, "-");
    if (!stored || stored->exists) {
      return stored ? group + name : path;
    }
  }
  return path;
}

}  // namespace synod::cli
