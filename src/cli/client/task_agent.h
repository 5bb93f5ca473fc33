// A task by the name that people give it, and the agent that runs it.
//
// The agent's operator API is reached by way of the leading master; where that refuses (it answers
// programs of its own machine only), straight.
//
// Threads  The main thread only: they block, as all of Session does.
#pragma once

#include <string>

#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace mesos::v1::agent {
class Call;
class Response;
}  // namespace mesos::v1::agent

namespace synod::cli {

enum class Living : std::uint8_t { only, preferred };
enum class Match : std::uint8_t { whole, beginning };

// The task that is meant: by its id, its name (web.2), an app's name where it has one task, or the
// beginning of an id or name that fits one task alone. A slash in front means nothing. not_found,
// invalid_argument with the names that fit.
Result<json::Value> find_task(const ClusterView& view, const std::string& typed, Living living,
                              Match match = Match::beginning);
// The same, of a cluster that may have launched it a moment ago; a job's name stands for its last
// run. The whole name of an app, job or instance is never taken for a beginning. not_found tells
// the nearest names.
Result<json::Value> find_task(Session& session, const Target& target, const std::string& typed,
                              Living living);

// A live one. Of an app with several instances the first that runs, which it names on stderr.
Result<json::Value> find_any_task(Session& session, const Target& target, const std::string& typed);

class TaskAgent {
 public:
  // Finds the way there. unreachable says why there is none.
  static Result<TaskAgent> reach(Session& session, const Target& target, const json::Value& task);

  // An answer of JSON to GET.
  Result<json::Value> get(const std::string& target) const;
  // An answer of the operator API; not_found, permission_denied and the like with the agent's text.
  Result<::mesos::v1::agent::Response> call(const ::mesos::v1::agent::Call& call) const;

  // For calls that are streams.
  const ports::HostPort& endpoint() const { return endpoint_; }
  http::Request request_of(const ::mesos::v1::agent::Call& call) const;
  std::string api_path() const { return path_of("/api/v1"); }
  // Of the agent's: the container that the task runs in; not_found if it runs no more.
  Result<std::string> container() const;

 private:
  // Of the agent's, for this task alone: the master judges whether we may by where it lies.
  std::string path_of(const std::string& target) const;

  TaskAgent(Session& session, ports::HostPort endpoint, std::string prefix, std::string task,
            std::string framework)
      : session_(&session),
        endpoint_(std::move(endpoint)),
        prefix_(std::move(prefix)),
        task_(std::move(task)),
        framework_(std::move(framework)) {}

  Session* session_;  // the caller's
  ports::HostPort endpoint_;
  std::string prefix_;  // of the agent's paths, at a master
  std::string task_;
  std::string framework_;
};

// What an answer that is no success says, as an error.
Error error_of_answer(int status, const std::string& text);

}  // namespace synod::cli
