// One command that changes a project: a list of requests, each of which may be repeated.
//
// Invariants  P1 Only what the project owns is deleted, and only while nothing else uses it.
//             P2 Nothing is deleted if the caller may not remove one of the volumes.
//             P3 No step undoes what a later operation has asked for.
// Purity      Functions of their arguments.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "orchestration/controllers/projects/core/project.h"
#include "platform/base/result.h"

namespace synod::projects {

struct Request {
  Key project;
  json::Value::Array deploy = {};
  bool spans = false;
  Names remove = {};        // IDs of apps
  Names secrets = {};       // that are the project's from now on
  Names external = {};      // secrets that no longer are
  bool prunes = false;      // its secrets that nothing uses are removed
  Names volumes = {};       // named ones to remove
  Names anonymous_of = {};  // IDs of apps whose anonymous volumes are removed
  bool only_ended = false;  // nothing is removed if one of `remove` runs
  // IDs of deployed apps, which are taken in the order of their dependencies.
  Names stop = {};
  Names start = {};
  Names restart = {};
  json::Value changes = json::Value::object();  // by ID, fields that an app starts with
  std::int64_t grace_seconds = -1;              // until SIGKILL; negative: each app's own
  // By ID of `deploy`, the agent that gets the app's anonymous volumes first.
  json::Value moves = json::Value::object();
  bool no_dependencies = false;   // `deploy` waits for no app outside it
  json::Value volume_paths = {};  // of a portable project, as in its record; else null
  // Between `stop` and `start`, for a client that copies their files and then deploys them.
  std::int64_t pause_seconds = 0;
  bool suspends = false;  // the pause suspends the apps of `stop`, and does not scale them to 0
};

struct Step {
  enum class Kind : std::uint8_t {
    check_volumes,
    check_volume,
    delete_app,
    await_deletion,
    deploy,
    await_deployment,
    remove_secret,
    list_volumes,
    remove_volume,
    forget_volume,
    // Those of moves.h.
    move_volumes,
    await_move,
    // Those of lifecycle.h.
    check_ended,
    stop_app,
    await_stop,
    suspend,  // the controller takes it itself
    pause,
    start_app,
    change_app,
    restart_app,
    await_start,
    retry_app,
    await_instance,
  };

  Kind kind = Kind::deploy;
  std::string object = {};
  std::string agent_id = {};
  std::string agent = {};
  std::string detail =
      {};  // the deployment that it awaits; of a retry, an instance that has exited
};

// It has ended once it has no steps, and succeeded if it has no failure then.
struct Operation {
  Request request;
  std::deque<Step> steps = {};
  Names in_use = {};  // volumes of apps that stay
  std::string deployment = {};
  std::vector<std::string> notes = {};
  std::string failure = {};
  json::Value rejection = {};  // of the deployment: {"status", "body"}
  json::Value wait = {};       // why its step waits: {"reason", "message"}
};

// It would change or delete no app of anybody else.
Status check_ownership(const Request& request, const json::Value::Array& apps);

// `apps`: those of the group, and all that mount one of the request's volumes.
Result<Operation> begin(Request request, const json::Value::Array& apps, Projects* projects);

// To the app scheduler; that for a secret is refused with 409 and its `users` while it has any.
struct Call {
  std::string method;
  std::string path;
  std::map<std::string, std::string> query = {};
  std::string body = {};
};
// Precondition: it has not ended.
Call next_call(const Operation& operation);

// Takes the answer to next_call(). False: only `wait` has changed, and it is to be repeated.
bool advance(Operation* operation, Projects* projects, int status, const json::Value& body);

void abort(Operation* operation, std::string why);
// Its apps are stopped, and have not run since.
bool is_paused(const Operation& operation);
// Once this is false, for whatever reason, the controller resumes its apps.
bool keeps_suspended(const Operation& operation);
// `app` is to run from now on, so a copy of its files may lack what it writes. That ends the pause
// for the copy, or a conversion that is not deployed yet. True if the operation has changed.
bool notice_start(Operation* operation, const json::Value& app);
bool is_superseded(const Operation& earlier, const Request& later);
// It would end that pause, and leave a service stopped that nobody has asked to stop.
bool strands_paused_service(const Operation& earlier, const Request& later);

}  // namespace synod::projects
