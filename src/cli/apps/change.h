// Deployments, submitted and followed to their end.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "platform/base/instant.h"
#include "platform/http/message.h"
#include "platform/json/value.h"
#include "server/session/session.h"

namespace synod::cli {

struct ChangeOptions {
  std::string command;  // for messages: "apply"
  Duration limit;       // zero: wait for as long as it takes
  const TargetOptions& target;
  // For how long instances may fail and restart before the command gives up.
  Duration failures_tolerated = {};
  std::function<void()> meanwhile = {};  // called at each look at a deployment

  bool as_json() const { return target.output == "json"; }
};

// A request that starts or resumes the deployment of some apps.
struct Submission {
  std::vector<std::string> apps;
  std::string method;
  std::string path;
  json::Value body;
  std::function<Error(const http::Response&)> rejection;
  std::string deployment = {};  // empty: the response names it
};

// The exit code.
int submit_and_follow(Session& session, const Target& target, const ChangeOptions& options,
                      const Submission& submission);
ErrorCode code_of_rejection(const http::Response& response);
// With force: what a user types supersedes a deployment in progress.
std::string forced_path(const std::string& app, const std::string& action = "");

int promote_apps(const ChangeOptions& options, const std::vector<std::string>& names);

// Sends `fields` of the app, and follows the deployment. The exit code.
int change_app(Session& session, const Target& target, const ChangeOptions& options,
               const std::string& name, const json::Value& fields);

// Replaces all instances, and follows the deployment.
int restart_app(Session& session, const Target& target, const ChangeOptions& options,
                const std::string& name);

// Restores the definition of `version`, which is a time, and follows the deployment.
int roll_back_app(Session& session, const Target& target, const ChangeOptions& options,
                  const std::string& name, const std::string& version);

// Displays the scheduler's status of a deployment until it has ended or is paused, or a new
// instance has failed. The exit code; nullopt if the scheduler does not know the deployment.
std::optional<int> follow_deployment(Session& session, const Target& target,
                                     const ChangeOptions& options, const std::string& id);

}  // namespace synod::cli
