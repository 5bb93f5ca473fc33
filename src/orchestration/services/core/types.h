// What the service scheduler speaks of: apps, their instances, offers.
//
// Units: cpus in thousandths, memory and disk in thousandths of a MiB, as
// src/orchestration/resources has them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/resources/task_state.h"
#include "orchestration/services/core/status.h"
#include "orchestration/services/placement/node.h"
#include "orchestration/volumes/volume.h"
#include "platform/base/instant.h"

namespace synod::services::core {

using placement::Constraint;
using placement::Disk;
using placement::DiskType;
using placement::Matches;
using placement::operator_from;
using placement::Pool;
using placement::PortRange;
using placement::remove_port;
using placement::to_string;
using placement::Volume;
using placement::wrong_with;
using resources::TaskState;

enum class RestartPolicy {
  always,      // whatever the exit status: a service
  on_failure,  // exit status 0 ends it
  never,       // one run: `synod run --foreground`
};

// A port that each instance gets of its agent.
struct Port {
  // The service's, by which balancers know it; where `ports_required`, the instance's own. 0: any.
  std::uint32_t number = 0;
  std::string protocol = "tcp";  // or "udp", or "udp,tcp"
  std::string name;
  std::map<std::string, std::string> labels;
  // Of a container behind the machine's network: where it listens, 0: at the port that leads there;
  // and which port of the agent that is, 0: any.
  std::uint32_t inside = 0;
  std::uint32_t outside = 0;
  // Its port on the machine need not be one that the agent offers. A mapping without `outside`:
  // the service port is open on every machine.
  bool published = false;
  std::string host_ip = {};  // the only address of the machine at which it listens

  friend bool operator==(const Port&, const Port&) = default;
};

// What an app writes to beyond the sandboxes of its tasks. Two instances that follow one another
// never write at the same time.
enum class Keeps {
  nothing,
  folders,  // of its agents; others may share them
  volumes,  // that have a name: they lie on one agent, and the instance stays with them
};

// What every instance of a dependency must have reached.
enum class Condition { started, healthy, completed };
const char* to_string(Condition condition);

inline constexpr std::uint32_t restarts_without_end = UINT32_MAX;
inline constexpr std::uint32_t restarts_of_run_max = 1'000'000;  // of a job without maxAttempts
inline constexpr std::uint32_t without_canary = UINT32_MAX;      // a step behind all
inline constexpr std::int64_t without_limit = INT64_MAX;
inline constexpr Duration never = Duration::nanos(INT64_MAX);
inline constexpr Duration default_progress_deadline = Duration::seconds(600);

// The directory, or named set of files, that an app was last applied from.
struct ApplySet {
  std::string name;
  std::int64_t applied_ms = 0;
  std::uint32_t pruned_instances = 0;  // that a prune has stopped; they return with the file

  friend bool operator==(const ApplySet&, const ApplySet&) = default;
};

// App::canary is that of one deployment.
struct CanaryOverride {
  std::uint64_t version = 0;       // that it leads to
  std::vector<std::uint32_t> own;  // the app's weights, which return afterwards

  friend bool operator==(const CanaryOverride&, const CanaryOverride&) = default;
};

// The image of App::container, if agents can pull it ahead of a task (images.h).
struct Image {
  std::string name;
  bool is_pinned = false;   // a tag that is resolved once for all instances
  std::string digest = {};  // empty: not known yet
  bool refreshes = false;   // the registry is yet to be asked for it, whatever agents have

  friend bool operator==(const Image&, const Image&) = default;
};

// The bounds and targets by which controllers/autoscale sets App::instances.
struct Autoscale {
  std::uint32_t min = 1;
  std::uint32_t max = 1;
  std::uint32_t cpu_percent = 0;          // of an instance's `cpus`; 0: not a target
  std::uint32_t requests_per_second = 0;  // for each instance; 0: not a target
  std::uint32_t scale_down_after_s = 300;
  std::uint32_t memory_percent = 0;  // of an instance's `mem`; 0: not a target

  friend bool operator==(const Autoscale&, const Autoscale&) = default;
};

// What is wanted. A record of it lies in the coordination service; the newest version counts.
struct App {
  std::string name;               // "web", or in folders "team/web" (names.h)
  std::string command;            // run by `sh -c`; or
  std::vector<std::string> argv;  // run as it stands. Exactly one of the two is not empty, but:
  std::string container;          // the image it runs in, as text; it may have a command of its own
  std::string pod;                // as text, what runs together in its place; then none of these
  std::string plain_container;    // as text, the settings of a container without an image
  Image image;
  std::int64_t cpus_milli = 100;
  std::int64_t mem_milli = 128'000;
  std::int64_t disk_milli = 0;
  // What it may use beyond these where there is more; 0: as the agents have it.
  std::int64_t cpus_max_milli = 0;
  std::int64_t mem_max_milli = 0;
  std::vector<Port> ports;
  bool ports_required = false;
  bool bridged = false;                // its containers have a network behind the machine's
  std::string named_network;           // as text, if that network was asked for by a name
  std::string allow_from;              // as text, its callers outside its namespace
  Keeps keeps = Keeps::nothing;        // as its container says, or its image (image_volumes.h)
  std::vector<volumes::Claim> claims;  // its mounts, but for persistent volumes
  std::string layer;  // the key under which a Compose service's own files outlive a restart
  std::vector<Volume> volumes;  // of each instance
  std::vector<Constraint> constraints;
  // As written; reserved_role() says what they mean.
  std::string role;
  std::vector<std::string> accepted_roles;
  std::vector<std::string> dependencies;  // apps and groups that are to serve before it changes
  std::map<std::string, Condition> conditions;  // of those dependencies that name one
  std::uint32_t instances = 1;
  std::optional<Autoscale> autoscale;
  bool global = false;           // one instance on each matching agent; the core keeps `instances`
  bool stable_identity = false;  // two instances never run under one number
  bool colocated = false;        // on one agent with the other such apps of its group
  bool rebalances = true;        // its instances may move to restore its spread
  bool stops_first = false;      // an old instance ends before its successor starts
  std::uint32_t priority = placement::default_priority;  // the higher one waits less, and preempts
  std::uint32_t min_available = 0;  // ready instances that no eviction takes (eviction/rule.h)
  bool requeues = false;            // a single run starts again if it is evicted
  std::map<std::string, std::string> env;
  std::map<std::string, std::string> labels;
  std::string secrets;  // which ones it is given, as text: their names
  std::string fetch;    // what its sandbox is filled with, as text
  std::string setup;    // as text: its files, init steps and stop signal, which only agents need
  Duration init_time;   // the longest that its init steps may take together
  std::string health_checks;  // as text; if empty, an instance that runs is taken to serve
  std::string primary_check;  // as text; if set, only the instance that passes gets traffic
  // As text: asked until the first of these answers, during a deployment; without any an instance
  // is ready at once.
  std::string readiness;
  std::set<std::uint32_t> ready_statuses;
  // Made before output was moved aside by itself: it grows, until the app is changed.
  bool keeps_all_output = false;
  std::string user;
  RestartPolicy restart = RestartPolicy::always;
  // Written with `restart`: what has finished stays so until the version changes. The older
  // `restartPolicy` runs it again at each request.
  bool keeps_result = false;
  bool completes = false;  // it is deployed once its instances have finished, not once they run
  Duration backoff_first = Duration::seconds(1);
  Duration backoff_max = Duration::seconds(60);
  std::uint32_t backoff_factor_milli = 2000;
  // Restarts after failures in a row; then the instance stays failed until the app is changed.
  std::uint32_t restarts_max = restarts_without_end;
  Duration kill_grace = Duration::seconds(3);
  // An instance that others replace runs on for so long after it was taken off the lists.
  Duration lingers;
  bool oldest_end_first = false;  // when there are to be fewer
  // What ran on an agent that is lost is replaced after this time, or never.
  Duration replaced_after;
  Duration forgotten_after;
  // Its tasks stop when their agent has not heard from a master for so long; 0: they keep running.
  Duration stops_after;
  std::optional<Duration> stops_after_written;  // by the user; without it there may be a default
  bool writes_network_volume = false;           // as its container says
  // An instance whose agent is lost for so long starts elsewhere with empty volumes; 0: never.
  Duration replaces_lost_after;
  // Its tasks count as lost once their node is silent for so long, and other nodes confirm that.
  Duration replaces_silent_after;
  bool forbids_overlap = false;  // of a run: it is not over while its task may run on a lost agent
  // While a change is rolled out, in thousandths of `instances`: so many serve at least, and so
  // many more may run meanwhile.
  std::uint32_t serving_min_milli = 1000;
  std::uint32_t surplus_max_milli = 1000;
  // Shares of the calls, in percent, that a new version gets one after the other while the former
  // one serves on with the rest. Each lasts for `canary_time` of good service, or until somebody
  // says that it goes on.
  std::vector<std::uint32_t> canary;
  Duration canary_time = Duration::seconds(60);
  bool canary_holds = false;
  // By so many points its share of failed calls may lie above that of the former version.
  std::uint32_t canary_failed_percent = 5;
  std::uint32_t canary_calls = 0;  // that it must have answered with each share
  // Its mean latency may be so many thousandths of the former version's; 0: it is not compared.
  std::uint32_t canary_latency_milli = 0;
  Duration progress_deadline;  // 0: default_progress_deadline
  Duration min_healthy;        // a new instance counts once it has been ready for so long
  bool auto_revert = false;    // a failed deployment is rolled back
  std::uint64_t version = 0;   // raised by every change; an instance of an older one is replaced
  // How often a drain or a move has raised `version`, which changes nothing that users define.
  std::uint64_t relocations = 0;
  // When it became what it is, as users name versions (WallTime), and of that: when anything but
  // the number of instances changed last, and when that did. 0: before times were kept.
  std::int64_t changed_ms = 0;
  std::int64_t configured_ms = 0;
  std::int64_t scaled_ms = 0;
  std::string changed_by;  // who made it what it is, by their own words; may be empty
  std::vector<std::string> applied_fields;  // that the last applied file set, sorted
  ApplySet apply_set;                       // no part of a version: a rollback leaves it as it is
  std::optional<CanaryOverride> canary_override;

  friend bool operator==(const App&, const App&) = default;
};

void end_canary_override(App* app);

// The number by which users know its version.
inline std::uint64_t version_number(const App& app) { return app.version - app.relocations; }

// The port of its agent that it has to be; 0: any.
std::uint32_t demanded_port(const App& app, const Port& port);
bool demands_ports(const App& app);
// So long the next instance of a place looks for such a port while the old one holds it.
inline constexpr Duration port_patience = Duration::seconds(3);

// Whether it holds a port of its machine that need not be offered.
inline bool holds_published(const Port& port, const App& app) {
  return port.published && demanded_port(app, port) != 0;
}

// Whether both cannot listen on one machine, by their `outside`, protocols and addresses.
bool collide(const Port& a, const Port& b);

// The role whose statically reserved resources it may use; "": none.
std::string reserved_role(const App& app);
bool uses_unreserved(const App& app);

// Whether an instance that its machine ends is started elsewhere: it is no single run.
bool is_service(const App& app);
// Whether an instance that has run is not started again.
inline bool runs_once(const App& app) {
  return app.restart == RestartPolicy::never && !is_service(app);
}
inline bool survives_eviction(const App& app) { return !runs_once(app) || app.requeues; }
// Whether an old instance ends before its successor starts.
bool replaces_in_turn(const App& app);
// Whether an instance with a home starts nowhere else, and not beside a task that was lost there.
inline bool is_bound_to_home(const App& app) {
  return app.keeps == Keeps::volumes || app.stable_identity;
}

// Whether a task that is lost with its agent is waited for until it has certainly stopped.
inline bool is_fenced(const App& app) {
  return !app.global && (app.stops_after != Duration() || app.forbids_overlap);
}
// Whether one of its instances may have to wait where another one could start.
inline bool may_have_home(const App& app) { return is_bound_to_home(app) || is_fenced(app); }

Duration progress_deadline_of(const App& app);

// From the last renewal of its lease until a task has stopped by itself; 0: it never does.
Duration self_stop_time(const App& app);

// Of an app that holds the resources of a member of a managed ensemble: the ensemble's name.
inline constexpr char ensemble_label[] = "synod.ensemble";
// "" for all other apps.
std::string ensemble_of(const App& app);

// Whether its instances say by checks that they serve; else they are taken to once they run.
bool has_checks(const App& app);

// nullopt if the app can be accepted, else what is wrong with it, for its author.
std::optional<std::string> validate(const App& app);

// A machine on which an app has just failed is left to others for so long after it began to wait.
inline constexpr Duration elsewhere_patience = Duration::seconds(2);

enum class Phase {
  waiting,    // for an offer
  storing,    // matched to an offer; its record is being written
  launching,  // accepted; no sign of life yet
  running,
  leaving,     // taken off the lists; it runs on until `until`, for those who still know it
  restarting,  // backing off until `until`
  stopping,    // told to end
  failed,      // gave up, or ended with a policy that does not start it again
  finished,    // ended with status 0 and is not started again
  resting,  // not wanted now: its volumes wait for it or, if the app was taken down, for their end
};

const char* to_string(Phase phase);
// failed or finished: nothing starts it again but a change of the app, or retry.
bool is_over(Phase phase);

// While a change is rolled out the next instance of place N stands beside the one that serves.
inline constexpr std::uint32_t next_place = std::uint32_t{1} << 31;
inline bool is_next(std::uint32_t index) { return index >= next_place; }
inline std::uint32_t place_of(std::uint32_t index) { return index & (next_place - 1); }

// Recent failures of an instance that were the app's own. Unlike Instance::failures, which sets the
// backoff, they outlive a retry.
struct Crashes {
  std::uint32_t count = 0;
  std::int64_t version_ms = 0;  // App::configured_ms of what crashed
  Duration forgotten_after;     // of running
  std::string cause;            // of the last one
  std::string last_line;
  bool was_ready = false;  // before one of them

  friend bool operator==(const Crashes&, const Crashes&) = default;
};

// What executors have reported of a task's health check to this leader. They report changes and
// failures, not every success.
struct CheckResults {
  std::uint32_t failures = 0;  // in a row
  std::int64_t first_success_ms = 0;
  std::int64_t last_success_ms = 0;

  friend bool operator==(const CheckResults&, const CheckResults&) = default;
};

// The part of a task's resources that is statically reserved for a role.
struct ReservedShare {
  std::string role;
  resources::Quantities scalars;
  std::set<std::uint32_t> ports;

  friend bool operator==(const ReservedShare&, const ReservedShare&) = default;
};

// What a launch takes that is not plain, unreserved resources of its offer.
struct Allotment {
  std::set<std::uint32_t> unoffered;  // published ports
  ReservedShare reserved;
  std::vector<Disk> disks;  // for each of the volumes that are to be made

  friend bool operator==(const Allotment&, const Allotment&) = default;
};

// Persistent volumes of an instance that a user has asked to delete.
struct WipedVolumes {
  std::string agent_id;
  std::int64_t generation = 0;

  friend bool operator==(const WipedVolumes&, const WipedVolumes&) = default;
};

// The agent whose capacity is held for an instance, and the tasks that it has preempted there.
struct Nomination {
  std::string agent_id;
  std::string agent_name;
  std::vector<std::string> victims;

  friend bool operator==(const Nomination&, const Nomination&) = default;
};

// Of an app with a minAvailable. Its task is stopped only once that is stored: the next leader
// would take a task in its grace period for a ready one.
enum class Eviction : std::uint8_t { none, storing, stored };

// What this leader knows of an instance's home, while it has no task (failover/lost_nodes.h).
struct HomeWatch {
  Instant since;                     // its task was lost then at the latest
  Instant asks_at = Instant::max();  // the master, next
  bool is_lost = false;              // by the last answer

  friend bool operator==(const HomeWatch&, const HomeWatch&) = default;
};

// What this leader has heard of a task's primary check (failover/primary.h).
struct PrimaryClaim {
  std::int64_t since_ms = 0;  // by its agent's clock; 0: the check fails
  std::int64_t rank = 0;      // the highest one wins

  friend bool operator==(const PrimaryClaim&, const PrimaryClaim&) = default;
};

// Place N of an app. The name a user sees is "<app>.<index>"; every launch has its own task id.
struct Instance {
  std::uint32_t index = 0;  // from 1; of a next one N + next_place
  Phase phase = Phase::waiting;
  std::string task_id;  // empty unless storing, launching, running or stopping
  std::string agent_id;
  std::string agent_name;
  std::string host;  // by which others reach it
  std::vector<std::uint32_t> ports;
  std::map<std::string, std::string> traits;  // of its agent: what the constraints ask for
  std::int64_t staged_ms = 0;                 // WallTime of the launch, and of the first running
  std::int64_t started_ms = 0;
  std::optional<bool> healthy;  // what its checks say
  bool ready = false;           // its readiness check was answered once
  std::uint64_t version = 0;    // of the app, at launch
  std::uint32_t failures = 0;   // in a row
  std::uint32_t restarts = 0;   // ever
  Instant since;                // of the phase
  Instant until;                // restarting: when to go on; launching, stopping: when to ask again
  std::string last;             // why it ended last, in words; empty if it never did
  std::string lost_task;        // given up with its agent, and not replaced yet
  std::uint32_t losses = 0;     // launches in a row that were lost before they ran
  bool ends_for_good = false;   // stopping: its user ended it
  bool is_late = false;         // stopping: it had not begun in time
  bool must_move = false;       // its agent is drained, whatever version is wanted
  bool has_left = false;        // nobody is told of it any more
  // The agent that has its volumes, from the first launch there on; new until it ran.
  std::string home;
  std::string home_name;
  bool home_is_new = false;
  // Its reservation is named after this number; those with a lower one were wiped or set aside. It
  // is a WallTime, so that records restored from a backup never take newer volumes for older ones.
  std::int64_t generation = 0;
  std::int64_t next_generation = 0;  // its volumes are wiped once its task has ended; 0: no
  bool has_wiped_volumes = false;    // that no offer has brought yet
  std::vector<WipedVolumes> wiped;   // the only ones that are destroyed while its app exists
  std::uint64_t queued = 0;          // waiting: its number among all that ever did
  bool proven = false;               // running, and for long enough to replace another one
  Instant alarm = Instant::max();    // under which the core has its timer
  Instant passes_since;              // running: since its checks pass
  std::string probe;                 // running: the result of its last probe, if that failed
  Crashes crashes;
  CheckResults check_results;
  std::string address;                   // of its container, if that has a network of its own
  std::string exposed;                   // with it: the ports that its image declares
  bool may_have_volumes = false;         // as its task has reported
  Allotment allotment;                   // storing: for its launch
  std::optional<Nomination> nomination;  // until it runs
  std::string preempted_by;              // an app; until it has its next task
  Eviction eviction = Eviction::none;
  bool is_forced_out = false;  // must_move, even below the app's minAvailable
  Duration stop_time;  // self_stop_time() of its latest task, which the app may no longer have
  HomeWatch home_watch;
  std::optional<PrimaryClaim> primary;
  std::uint64_t lost_version = 0;  // of its last task that was lost with its agent

  friend bool operator==(const Instance&, const Instance&) = default;
};

// It is launched, and has not been told to stop.
inline bool is_alive(const Instance& instance) {
  return instance.phase == Phase::launching || instance.phase == Phase::running;
}
inline bool is_evicted(const Instance& instance) {
  return instance.eviction != Eviction::none || !instance.preempted_by.empty();
}

// Its task was lost with its agent and may still run. It has a home only to wait for that agent.
inline bool is_in_doubt(const App& app, const Instance& instance) {
  return app.keeps != Keeps::volumes && may_have_home(app) && !instance.home.empty() &&
         !instance.lost_task.empty();
}

// It runs, after failures that are not forgotten yet.
bool is_recovering(const Instance& instance);

// "db.1", and after a wipe "db.1#1766738400000".
std::string reservation_name(const std::string& instance, std::int64_t generation);

// The agent to which a place of a global app belongs.
struct Node {
  std::string agent_id;
  std::string name;
  Instant offered_at = {};  // not stored
};

// One instance is replaced by one on another agent, in a rolling update to the same definition.
struct Move {
  std::uint32_t place = 0;
  std::string agent_id;
  std::string agent_name;
  std::uint64_t version = 0;  // that it leads to; a later one makes it void
};

// Instances that an operation keeps stopped.
struct Suspension {
  std::set<std::uint32_t> instances;  // empty: all
  std::string reason;                 // "volume move by ann"
  bool is_half_done = false;          // its operation has failed, and a user has to end it
  std::uint32_t count = 0;            // of the app's places when it began
};

// What is stored of an app: enough for the next leader to take over without a second launch.
struct Record {
  App app;
  std::optional<App> former;  // what serves until `app` does
  bool removed = false;       // being taken down
  // The change waits until these are there; so many instances run on meanwhile.
  std::set<std::string> after;
  std::uint32_t held = 0;
  std::set<std::uint32_t> places;       // empty: 1 to `instances`
  std::map<std::uint32_t, Node> nodes;  // of a global app, by place
  std::uint32_t canary_step = 0;        // of the change: so many shares it has had
  bool canary_passed = false;           // it has proven itself with this one, and is held
  // Those that have a task, a home, or are over (failed, finished). Of one with a task only index,
  // task_id, agent_id, agent_name, ports, version and restarts are stored; of one that is over its
  // phase and `last` as well; of one with a home that and the task that was lost there.
  std::vector<Instance> instances;
  std::vector<App> overtaken;  // versions between `former` and `app` that still run
  AppStatus status;
  bool in_blocks = false;  // these are stored in blocks, each as it stands (BlockSizes)
  std::optional<Move> move = {};
  std::map<std::string, Suspension> suspensions = {};  // by operation
};

// What is reserved for one instance on an agent, as an offer brings it.
struct Kept {
  synod::resources::Quantities scalars;  // beside the disk of its volumes
  std::string resources;                 // for the face alone; empty: nothing is reserved yet
  bool has_volumes = true;               // else they were never created, or a task holds them
};

struct Offer {
  std::string id;
  std::string agent_id;
  std::string agent_name;
  resources::Quantities scalars;  // unreserved, like `ports`
  std::vector<PortRange> ports;
  std::string host = {};
  std::map<std::string, std::string> traits = {};  // by the names that constraints use
  bool may_reserve = false;                        // it was made to a role of our own
  std::map<std::string, Kept> kept = {};           // by reservation_name()
  std::string address = {};                        // of its agent, as numbers
  std::string folder = {};  // made to the role of this one, and for its apps alone
  Pool reserved = {};       // statically, for that role
  std::vector<Disk> disks = {};
};

}  // namespace synod::services::core
