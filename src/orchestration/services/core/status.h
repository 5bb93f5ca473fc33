// The status of an app: its health, its recent deployments, and which versions were stable. The
// core maintains it (status.cc) and stores it in the app's record; everything else displays it.
//
// Format   docs/formats/status.md.
// Times    `*_ms` are WallTime.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/base/instant.h"

namespace synod::services::core {

enum class HealthState { healthy, progressing, degraded, pending, failed, stopped };
inline constexpr std::array health_state_names = {"Healthy", "Progressing", "Degraded",
                                                  "Pending", "Failed",      "Stopped"};
inline const char* to_string(HealthState state) {
  return health_state_names.at(static_cast<std::size_t>(state));
}

// `paused` is never stored: it is a running deployment whose plan is on hold.
enum class DeploymentState { running, paused, succeeded, failed, rolled_back };
inline constexpr std::array deployment_state_names = {"running", "paused", "succeeded", "failed",
                                                      "rolled_back"};
inline const char* to_string(DeploymentState state) {
  return deployment_state_names.at(static_cast<std::size_t>(state));
}

// Reason codes. They are stored and served as text, so that a release can pass on one that it does
// not know.
namespace reasons {
inline constexpr char ready[] = "Ready";
inline constexpr char starting[] = "Starting";
inline constexpr char rolling_update[] = "RollingUpdate";
inline constexpr char scaling[] = "Scaling";
inline constexpr char draining[] = "Draining";
inline constexpr char rebalancing[] = "Rebalancing";
inline constexpr char suspended[] = "Suspended";
inline constexpr char deleting[] = "Deleting";
inline constexpr char pulling_image[] = "PullingImage";
inline constexpr char image_pull_failed[] = "ImagePullFailed";
inline constexpr char min_healthy_time[] = "MinHealthyTime";
inline constexpr char canary[] = "Canary";
inline constexpr char canary_no_traffic[] = "CanaryNoTraffic";
inline constexpr char canary_failed[] = "CanaryFailed";
inline constexpr char paused[] = "Paused";
inline constexpr char awaiting_promotion[] = "AwaitingPromotion";
inline constexpr char waiting_for_dependency[] = "WaitingForDependency";
inline constexpr char waiting_for_offer[] = "WaitingForOffer";
inline constexpr char unschedulable[] = "Unschedulable";
inline constexpr char preempted[] = "Preempted";
inline constexpr char health_check_failing[] = "HealthCheckFailing";
inline constexpr char instance_failed[] = "InstanceFailed";
inline constexpr char instances_not_ready[] = "InstancesNotReady";
inline constexpr char no_primary[] = "NoPrimary";
inline constexpr char multiple_primaries[] = "MultiplePrimaries";
inline constexpr char crash_loop[] = "CrashLoop";
inline constexpr char restart_limit_reached[] = "RestartLimitReached";
inline constexpr char progress_deadline_exceeded[] = "ProgressDeadlineExceeded";
inline constexpr char never_ready[] = "NeverReady";
inline constexpr char superseded[] = "Superseded";
inline constexpr char cancelled[] = "Cancelled";
inline constexpr char scaled_to_zero[] = "ScaledToZero";
inline constexpr char completed[] = "Completed";
inline constexpr char running_to_completion[] = "RunningToCompletion";
inline constexpr char dependency_failed[] = "DependencyFailed";
inline constexpr char no_matching_nodes[] = "NoMatchingNodes";
}  // namespace reasons

struct Cause {
  std::string reason;
  std::string message;  // one sentence, without a final stop and without the tasks' output
};

struct Health {
  HealthState state = HealthState::pending;
  Cause cause;                 // without a reason: never assessed
  std::string last_line = {};  // of the failure that the message describes
};

struct InstanceFailure {
  std::uint32_t place = 0;
  std::string message;
  std::string last_line;
};

// One app's part in a deployment. It outlives the Plan, which ends when another one takes any of
// its apps over.
struct AppDeployment {
  std::string id;
  std::int64_t started_ms = 0;
  std::int64_t ended_ms = 0;
  std::uint64_t version = 0;  // the version_number() that it leads to
  DeploymentState state = DeploymentState::running;
  Cause cause = {};                             // once it has ended
  std::string next = {};                        // the deployment that superseded or reverted it
  bool is_revert = false;                       // which is not reverted in turn
  std::optional<InstanceFailure> failure = {};  // the last crash of the new version
};
inline constexpr std::size_t app_deployments_max = 8;

struct VersionMark {
  std::int64_t version_ms = 0;  // App::configured_ms
  bool is_stable = false;       // else it failed
  std::int64_t marked_ms = 0;
  Cause cause = {};
};

// Time without progress.
struct ProgressClock {
  std::uint32_t best = 0;     // the most new instances that counted at once
  Duration elapsed;           // before it was last started
  std::int64_t since_ms = 0;  // when that was; 0: it is stopped
  // The same moment. Not stored: a new leader derives it from `since_ms`.
  std::optional<Instant> since;
};

struct AppStatus {
  Health health;  // as last assessed
  std::int64_t health_since_ms = 0;
  std::uint64_t restarts = 0;
  std::vector<AppDeployment> deployments;  // the oldest first
  std::vector<VersionMark> marks;          // the oldest first
  ProgressClock clock;
  bool is_stalled = false;    // the progress deadline passed, and the app has not converged since
  bool awaits_image = false;  // the change begins once agents have pulled it
};

// Null if the version has no mark yet.
const VersionMark* mark_of(const AppStatus& status, std::int64_t version_ms);
bool is_deploying(const AppStatus& status);

// The last answer on whether old instances can be replaced (replacements/checks.h).
struct ReplacementAnswers {
  std::uint64_t version = 0;
  Instant expires_at;
  std::map<std::string, std::string> obstacles;  // by task; empty: its replacement can start
};

// What a leader keeps beside the stored status.
struct StatusTracking {
  bool is_dirty = false;        // no record has it yet
  bool is_unconfirmed = false;  // no master has reported its tasks to this leader yet
  Instant assessed_at;
  std::optional<Instant> alarm;  // when it is assessed again at the latest
  std::optional<Cause> revert;   // why a rollback is queued
  Instant revert_at;
  std::optional<Cause> pull;  // the progress or failure of the awaited image
  ReplacementAnswers replacements;
};

}  // namespace synod::services::core
