// Keeps services from writing while `up` copies their files. If this process dies, the app
// scheduler ends the pause.
//
// Source  docs/decisions/compose.md.
#pragma once

#include "cli/projects/operation.h"
#include "orchestration/compose/translate.h"

namespace synod::cli {

class Pause {
 public:
  Pause(Session& session, const Target& target, bool is_quiet)
      : session_(session), target_(target), operation_(session, target, {}, is_quiet) {}

  // Adds to `ids` the apps of `next` that the pause of another command, perhaps a killed one, may
  // keep from running. They too must run again before their update.
  Status take_over(const projects::Key& project, const json::Value::Array& apps,
                   const compose::Translation& next, projects::Names* ids);
  // `apps`: as they were before this command. `suspends`: they keep their definitions and their
  // resources. Otherwise they are scaled to 0, and the deployment that names id() starts them.
  Status begin(const projects::Key& project, const json::Value::Array& apps,
               const projects::Names& ids, bool suspends, Duration length);
  // Succeeds also if there is no pause.
  Status check_lasts();
  // Empty if there is no pause, or if it has been ended.
  std::string id() const;
  // Returns the apps to how they ran before. It does not wait, so it also works after Ctrl-C.
  Status end();
  // An update leaves the old version serving only if that runs when the update begins.
  // It fails only by `limit` or Ctrl-C: one that does not start may need its new version.
  Status await_restart(Duration limit, bool ignores_dependencies);

 private:
  Session& session_;
  const Target& target_;
  ProjectOperation operation_;
  projects::Request request_;
  std::map<std::string, std::int64_t> running_before_;  // tasks, by the name of the app
  bool has_ended_ = false;
};

}  // namespace synod::cli
