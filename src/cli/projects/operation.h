// Submits a change of a project to the app scheduler, and displays it. For a caller who may
// change only some of its apps, the steps of a stop or start are taken here.
#pragma once

#include "orchestration/controllers/projects/core/operation.h"
#include "server/session/session.h"

namespace synod::cli {

class ProjectOperation {
 public:
  // `limit` zero: however long. Ctrl-C cancels the operation; the limit does not.
  ProjectOperation(Session& session, const Target& target, Duration limit = {},
                   bool is_quiet = false)
      : session_(session), target_(target), limit_(limit), is_quiet_(is_quiet) {}

  // Until it has ended, or its deployment or its pause has begun.
  Status run(const projects::Request& request, decltype(projects::Call::query) query = {});
  Status follow(bool past_deployment);
  // Does not wait, so it also works after Ctrl-C.
  Status submit(const projects::Request& request);
  Status cancel();
  Status check_still_paused();
  const json::Value& view() const { return view_; }

 private:
  Result<http::Response> call(projects::Call call);
  Status take(const Result<http::Response>& response);
  bool is_paused() const;
  Status advance_here(projects::Operation& operation);

  Session& session_;
  const Target& target_;
  Duration limit_;
  bool is_quiet_;
  json::Value view_;
  std::size_t printed_ = 0;
  std::optional<projects::Operation> local_;
};

// One that removes, stops or starts services, if it names any. The exit code.
Result<int> run_operation(Session& session, const Target& target, const projects::Request& request,
                          Duration limit = {});

}  // namespace synod::cli
