// What people call what runs, read in one way by all commands. The first that fits counts:
//
//   an app            web, team/web; a slash in front means nothing
//   a job             backup
//   an instance       web.1
//   a task            its id, or a beginning of the id that fits one task alone
//
// Threads  The main thread only: they block, as all of Session does.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "platform/base/result.h"
#include "platform/json/value.h"
#include "server/session/session.h"

namespace synod::cli {

// "/team/web/" -> "team/web".
std::string plain_name(const std::string& typed);

// "web" is "shop/web" in a context with that namespace. Whole names stay: those with a slash, IDs
// of tasks and applies, DNS names, the namespace itself, and its jobs ("shop.report").
std::string in_namespace(const std::string& space, const std::string& typed);
// Empty unless the target is that of a context which has one.
std::string default_namespace(const Target& target);
// find_target(), which also puts the first `count` of the `names` into that namespace.
Result<Target> find_target_of(Session& session, const TargetOptions& options,
                              std::span<std::string> names, std::size_t count = SIZE_MAX);

// Jobs may be named like apps: "shop/report" -> "shop.report".
std::string job_id_of(const std::string& typed);

struct Named {
  enum class Kind : std::uint8_t { app, job, instance, task };

  Kind kind = Kind::app;
  std::string name;     // "team/web", "backup", "team/web.1"; of a task its id
  std::string app;      // of an app or an instance
  std::string task_id;  // of an instance or a task; empty if it has none yet
  bool is_by_prefix = false;
};

struct Known {
  json::Value apps;   // of /synod/v1/services
  json::Value jobs;   // of /synod/v1/jobs
  json::Value tasks;  // of the masters' view
};

// not_found names what is nearest; invalid_argument all that fit.
Result<Named> find_named(const Known& known, const std::string& typed);
Result<Named> find_named(Session& session, const Target& target, const std::string& typed);

// The same with the names that come nearest to what was typed; `error` itself if none does.
Error with_nearest(Session& session, const Target& target, const std::string& typed, Error error);

// For commands that change an app as a whole: its name. Where something else is meant, why not, and
// the command that does it.
struct NoApp {
  Error error;
  std::string advice;

  template <typename T>
  operator Result<T, NoApp>(this NoApp self) {
    return std::unexpected(std::move(self));
  }
};
Result<std::string, NoApp> name_of_app(Session& session, const Target& target,
                                       const std::string& command, const std::string& typed);

// The apps at any depth below a namespace, without the members of ensembles. None if `typed` is no
// namespace, or is also the name of a job.
std::vector<std::string> apps_in_namespace(Session& session, const Target& target,
                                           const std::string& typed);
// name_of_app(), or else those.
Result<std::vector<std::string>, NoApp> names_of_apps(Session& session, const Target& target,
                                                      const std::string& command,
                                                      const std::string& typed);

}  // namespace synod::cli
