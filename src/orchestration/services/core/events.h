// What the service scheduler's core is told, and what it asks for.
#pragma once

#include <map>
#include <optional>
#include <ostream>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "orchestration/services/core/canary_answers.h"
#include "orchestration/services/core/deployment.h"
#include "orchestration/services/core/quotas.h"
#include "orchestration/services/core/types.h"
#include "orchestration/volumes/catalog.h"
#include "platform/base/one_of.h"

namespace synod::services::core {

// --- events. `now` is the Lane's monotonic time.

// Some of the records, before Lead: so that ten thousand keep nobody waiting.
struct Learn {
  Instant now;
  std::vector<Record> records;
};
// This process leads and has read the records; `records` are those that it has not learnt yet.
// `token` makes its task ids unique for good.
struct Lead {
  Instant now;
  std::string token;
  std::vector<Record> records;
  std::vector<Plan> plans = {};
  std::map<std::string, GroupVersions> groups = {};
  std::int64_t newest_ms = 0;  // of the versions that Past keeps
  // Apps whose records only a later release can read: their tasks are left alone.
  std::set<std::string> unreadable = {};
  // Changes that a leader before had begun.
  std::vector<Intent> intents = {};
  std::int64_t at_ms = 0;   // WallTime
  std::uint64_t epoch = 0;  // higher than that of every leader before
  volumes::Stored volumes = {};
  bool checks_replacements = false;  // Core::unchecked() is answered
};
struct Subscribed {
  Instant now;
};
// The master went away; offers are void. Apps and instances stay.
struct Disconnected {
  Instant now;
};
struct Offers {
  Instant now;
  std::vector<Offer> offers;
  std::int64_t at_ms = 0;  // WallTime
};
struct Rescind {
  Instant now;
  std::string offer_id;
};
struct Update {
  Instant now;
  std::string task_id;
  std::string agent_id;
  TaskState state = TaskState::staging;
  std::string uuid;        // empty: not to be acknowledged
  std::string message;     // "exit status 3"
  std::string source;      // who says so: "executor", "agent", "master"; may be empty
  std::int64_t at_ms = 0;  // WallTime, of whoever says so
  std::optional<bool> healthy = {};
  bool agent_gone = false;                     // lost because its agent is
  bool drained = false;                        // killed because its agent is to be empty
  std::optional<std::uint32_t> answered = {};  // the status that its readiness check was given
  std::string last_lines = {};                 // that it printed, if it failed; for people alone
  bool never_began = false;                    // failed: what comes before its program did
  bool unknown = false;                        // lost: nobody has heard of it
  std::string probe = {};         // the result of its last health probe, if that failed
  bool agent_restarted = false;   // failed because its machine was rebooted
  std::string address = {};       // IPv4, of its container
  std::string exposed = {};       // the ports that its image declares
  bool may_have_volumes = false;  // anonymous ones, which only its agent knows
  // Lost, on an agent that is not registered: no master has renewed its leases for so long.
  std::optional<Duration> lease_age = {};
  std::optional<std::int64_t> primary_since_ms = {};  // 0: its primary check fails
  bool lacks_room = false;                // never began, and its agent has rejected its files
  std::vector<std::string> volumes = {};  // the names of its anonymous ones, if it reports them
};
// The master gave the agent up. What ran there may be lost, whoever was told of it.
struct AgentLost {
  Instant now;
  std::string agent_id;
};
// One change of any number of apps: all of it is taken, or nothing. `request` comes back in Reply.
struct Deploy {
  Instant now;
  std::uint64_t request = 0;
  std::string id;  // names it from now on; a UUID
  // WallTime, and the name of the new version: above next_version_ms() - 1.
  std::int64_t at_ms = 0;
  bool force = false;  // takes apps over that another one is changing
  std::vector<App> apps = {};
  std::vector<std::string> removed = {};
  std::vector<std::string> restarted = {};  // every instance is replaced
  GroupChanges groups = {};
  std::set<std::string> chosen = {};  // tasks that end first where there are to be fewer
  // Nobody follows it or asks later what the apps were: those that carry runs of jobs.
  bool passing = false;
  std::string by = {};       // who wants it
  std::string undoes = {};   // the deployment that it takes back
  bool reverts = false;      // the core's own answer to a failed deployment
  bool is_rollback = false;  // a user's return to an earlier version
  Overrides overrides = {};
};
// Nobody waits for the deployment any more; what it wants is wanted all the same.
struct Abandon {
  Instant now;
  std::uint64_t request = 0;
  std::string id;
};
// Nothing more is replaced for the deployment; or it goes on.
struct Hold {
  Instant now;
  std::uint64_t request = 0;
  std::string id;
  bool on_hold = true;
};
// Failed and backing-off instances start again at once; running ones are left alone.
struct Retry {
  Instant now;
  std::uint64_t request = 0;
  std::string name;
};
// Ends one task. Its instance gets another one, unless it is a single run: that is over then.
struct EndTask {
  Instant now;
  std::uint64_t request = 0;
  std::string task_id;
};
// Destroys the persistent volumes of these instances, after their tasks have ended; those on a lost
// agent, if it returns. The instances start again with empty volumes, on any agent.
struct Wipe {
  Instant now;
  std::uint64_t request = 0;
  std::string app;
  std::vector<std::uint32_t> instances;
  std::int64_t at_ms = 0;
  // Set: one instance without a task has its volumes, named ones too, on this agent from now on.
  std::optional<std::pair<std::string, std::string>> home = {};  // id and name; empty: any
  // With `home`: its persistent volumes on another agent stay there, and are not destroyed.
  bool sets_aside = false;
};
struct ChangeVolumes {
  Instant now;
  std::vector<volumes::Change> changes;
};
// Sets or ends the suspension of an operation. Without an operation, the half-done ones end.
struct Suspend {
  Instant now;
  std::uint64_t request = 0;
  std::string app;
  std::string operation = {};
  std::optional<Suspension> suspension = {};
};
// What apps run on the agent is to run elsewhere: each instance ends once another one serves in its
// place, as in a change. Single runs stay.
struct Leave {
  enum class Mode : std::uint8_t {
    move,
    force,  // the same, regardless of minAvailable
    evict,  // only apps with a minAvailable: what they can spare stops at once, the rest moves
  };
  Instant now;
  std::uint64_t request = 0;
  std::string agent_id;
  Mode mode = Mode::move;
};
// The instance is replaced by one on that agent, unless its app cannot move now. The old one stops
// only once the new one is ready; otherwise it stays.
struct MoveInstance {
  Instant now;
  std::string app;
  std::uint32_t index = 0;
  std::string agent_id;
  std::string agent_name;
};
// The autoscaler's new count. Unlike a Deploy it makes no version, and supersedes nothing.
struct Rescale {
  Instant now;
  std::string app;
  std::uint32_t instances = 0;
  std::string why;
};
// A waiting instance preempts these tasks, once that is stored. Without a nomination it gives up
// the one that it has. Ignored if the instance or a victim has changed meanwhile.
struct Preempt {
  Instant now;
  std::string app;
  std::uint32_t index = 0;
  std::optional<Nomination> nomination;
};
// What folders may want at most, by name; replaces what was set before. Nothing ends for it.
struct SetQuotas {
  Instant now;
  std::map<std::string, Quotas::Limits> limits;
  std::set<std::string> guaranteed = {};  // folders for whose roles the masters keep room
  std::map<std::string, Quotas::Amounts> of_frameworks = {};  // what these use, by role
};
// The managed ensembles that exist. Anybody can give an app the label of a member.
struct SetEnsembles {
  Instant now;
  std::set<std::string> names;
};
// What agents say of an app's image. Ignored if the app has another one by now.
struct ImageReport {
  enum class State : std::uint8_t { pulling, pulled, failed };
  Instant now;
  std::string app;
  Image image;
  State state = State::pulling;
  std::string text;  // the progress; the digest, if it is known; the error
};
// The answer for an app of Core::unchecked().
struct ReplacementsChecked {
  Instant now;
  std::string app;
  std::uint64_t version = 0;                     // of the replacements
  std::map<std::string, std::string> obstacles;  // by task; empty: its replacement can start
};
// What callers of apps were answered.
struct Answered {
  struct Of {
    std::string name;
    std::uint64_t trial = 0;  // the version that was tried out, if it was that one; else 0
    Answers answers;
  };
  Instant now;
  std::vector<Of> apps;
};
// The Store or Erase with this serial is durable.
struct Stored {
  Instant now;
  std::uint64_t serial = 0;
  std::string why_not = {};  // it never will be
};
struct Tick {
  Instant now;
};

// The core's own GoOn has come round.
struct GoOn {
  Instant now;
};

SYNOD_ONE_OF(Event, Learn, Lead, Subscribed, Disconnected, Offers, Rescind, Update, AgentLost,
             Deploy, Abandon, Hold, Retry, EndTask, Wipe, Leave, SetQuotas, Answered, Stored, Tick,
             GoOn, MoveInstance, Preempt, SetEnsembles, Suspend, ImageReport, ChangeVolumes,
             Rescale, ReplacementsChecked);

// --- effects

struct TaskLaunch {
  std::string task_id;
  std::string name;  // "web.1"
  std::uint32_t index = 0;
  std::vector<std::uint32_t> ports;
  Kept kept = {};               // of an app with volumes; if nothing is, they are made first
  std::int64_t generation = 0;  // of these
  std::set<std::uint32_t> unoffered = {};  // of `ports`: published, and no resources of the offer
  ReservedShare reserved = {};
  std::vector<Disk> disks = {};            // for each of the volumes that are to be made
  std::uint64_t fencing_token = 0;         // higher than that of every launch before
  std::vector<std::string> existing = {};  // named volumes and host paths that it must not create
};
struct AppLaunch {
  App app;  // what all of `tasks` run
  std::vector<TaskLaunch> tasks;
};
struct Accept {
  std::string offer_id;
  std::string agent_id;
  std::vector<AppLaunch> apps;
  std::vector<Kept> released = {};   // and with them the files of their volumes
  std::vector<Kept> set_aside = {};  // all but their volumes is unreserved
};
struct Decline {
  std::string offer_id;
  Duration refuse;
};
struct Suppress {};
struct Revive {
  std::set<std::string> folders = {};  // offers are wanted in their roles as well
};
struct Kill {
  std::string task_id;
  std::string agent_id;
  Duration grace;
};
struct Acknowledge {
  std::string task_id;
  std::string agent_id;
  std::string uuid;
};
// Empty: implicit.
struct Reconcile {
  std::vector<std::pair<std::string, std::string>> tasks;  // (task id, agent id)
};
// Replaces the record of the app; answered by Stored. Stores and erasures take effect in order.
struct Store {
  std::uint64_t serial = 0;
  Record record;
  bool in_blocks = false;  // it has many instances, and only some will be in the next
  // Only the instances in these blocks are in the record; the others are as they were stored.
  std::optional<std::set<std::uint32_t>> blocks = {};
  bool is_for_status = false;  // nothing waits for it
};
struct Erase {
  std::uint64_t serial = 0;
  std::string name;
};
// The same for what lies beside the records of apps.
struct StorePlan {
  std::uint64_t serial = 0;
  Plan plan;
};
struct ErasePlan {
  std::uint64_t serial = 0;
  std::string id;
};
// What the app is from now on, to be kept by Past.
struct StorePast {
  std::uint64_t serial = 0;
  std::string app;
  std::optional<Then> before;  // for when nothing is kept of it yet
  Then now;
};
struct StoreGroup {
  std::uint64_t serial = 0;
  std::string name;
  GroupVersions versions;  // none: it is forgotten
};
struct StoreIntent {
  std::uint64_t serial = 0;
  Intent intent;
};
struct EraseIntent {
  std::uint64_t serial = 0;
  std::string id;  // of the change
};
// It precedes the records that depend on it, so nothing waits for it.
struct StoreVolume {
  std::string id;
  std::optional<volumes::Volume> volume;  // nullopt: erased
};
// Send Tick at or after `at`; replaces the timer set before.
struct SetTimer {
  Instant at;
};
// There is more to do: send GoOn once others have had their turns.
struct Continue {};
struct Reply {
  std::uint64_t request = 0;
  std::string error;                     // empty: done, and durable
  std::vector<std::string> locked = {};  // deployments that are in the way
};
// How far a deployment is.
struct Progress {
  enum class Kind { begun, step_done, done, given_up };
  Kind kind = Kind::begun;
  Plan plan;
};
// The kind of a Note by which a new leader says that a task, begun earlier, still runs.
inline constexpr char reconciled_note[] = "reconciled";
// What happened to an app, in words, for `synod run` and the page.
struct Note {
  std::string app;
  std::uint32_t index = 0;  // 0: the app as a whole
  std::string kind;  // "launched", "running", "ended", "restarting", "gave_up", "killed", "wanted"
  std::string text;
  // Of the launch it tells of, for whoever wants its output; empty for what is of no one launch.
  std::string task_id;
  std::string agent_id;
};

SYNOD_ONE_OF(Effect, Accept, Decline, Suppress, Revive, Kill, Acknowledge, Reconcile, Store, Erase,
             StorePlan, ErasePlan, StorePast, StoreGroup, StoreIntent, EraseIntent, SetTimer,
             Continue, Reply, Progress, Note, StoreVolume);
using Effects = std::vector<Effect>;

std::ostream& operator<<(std::ostream& out, const Effect& effect);

}  // namespace synod::services::core
