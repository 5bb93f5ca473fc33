// The words of the master's core: ids, frameworks, agents, tasks, statuses, operations.
//
// Source   Mesos 1.11, include/mesos/v1/mesos.proto. Numbers of Source and Reason are the wire's.
// Memory   Values. Members called `bytes` are serialized v1 messages that no rule here reads: the
//          face made them and gets them back as they were.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <string>
#include <vector>

#include "orchestration/allocator/events.h"
#include "orchestration/master/core/maintenance.h"
#include "orchestration/resources/operations.h"
#include "orchestration/resources/quota.h"
#include "orchestration/resources/resources.h"
#include "orchestration/resources/task_state.h"
#include "orchestration/resources/text.h"
#include "platform/base/bytes.h"
#include "platform/base/ids.h"
#include "platform/base/instant.h"
#include "platform/base/strong_id.h"

namespace synod::master::core {

using resources::is_terminal;
using resources::Milli;
using resources::Resources;
using resources::TaskState;
using resources::to_string;

// A text that is an id of one kind and of no other.
template <typename Tag>
struct TextId {
  std::string value;

  bool empty() const { return value.empty(); }
  friend auto operator<=>(const TextId&, const TextId&) = default;
  friend std::ostream& operator<<(std::ostream& out, const TextId& id) { return out << id.value; }
};

using FrameworkId = TextId<struct FrameworkIdTag>;  // "<master id>-0007"
using AgentId = TextId<struct AgentIdTag>;          // "<master id>-S3"
using OfferId = TextId<struct OfferIdTag>;          // "<master id>-O12"
using TaskId = TextId<struct TaskIdTag>;
using ExecutorId = TextId<struct ExecutorIdTag>;

// Short handles minted by the core, for what is compared and walked often. Never reused.
using FrameworkKey = allocator::FrameworkKey;
using AgentKey = allocator::AgentKey;
using OfferKey = StrongId<struct OfferKeyTag, std::uint64_t>;

// One connection of a framework or an agent; minted by the face, never reused, 0 is none.
using Stream = StrongId<struct StreamTag, std::uint64_t>;

// One request to the registry; minted by the core, echoed by RegistryDone and RegistryFailed.
using OperationKey = StrongId<struct OperationKeyTag, std::uint64_t>;

// The right by which this master acts: stamped on every effect toward agents and registry, which
// refuse a lower counter of the same lineage.
struct Leadership {
  Uuid lineage;
  MasterEpoch epoch;

  friend auto operator<=>(const Leadership&, const Leadership&) = default;
};

enum class StatusSource : std::uint8_t { master = 0, agent = 1, executor = 2 };

// The reasons that the master itself gives; those of agents pass through as numbers.
// mesos.v1.OperationState.
namespace operation_state {
inline constexpr std::int32_t finished = 2;
inline constexpr std::int32_t error = 4;
inline constexpr std::int32_t recovering = 8;
inline constexpr std::int32_t unknown = 9;
}  // namespace operation_state

namespace reason {
inline constexpr std::int32_t framework_removed = 3;
inline constexpr std::int32_t invalid_offers = 6;
inline constexpr std::int32_t reconciliation = 9;
inline constexpr std::int32_t agent_disconnected = 10;
inline constexpr std::int32_t agent_removed = 11;
inline constexpr std::int32_t task_invalid = 14;
inline constexpr std::int32_t task_unauthorized = 15;
inline constexpr std::int32_t task_group_invalid = 25;
inline constexpr std::int32_t agent_removed_by_operator = 31;
inline constexpr std::int32_t agent_reregistered = 32;
inline constexpr std::int32_t agent_draining = 34;
}  // namespace reason

// mesos.v1.TaskStatus. When `bytes` is set it is the status as the agent sent it, and the other
// fields repeat what rules read; the face sends `bytes` unchanged. Else the face makes a message of
// the fields.
struct TaskStatus {
  TaskId task;
  TaskState state = TaskState::staging;
  StatusSource source = StatusSource::master;
  std::optional<std::int32_t> reason;
  std::string message;
  AgentId agent;             // "" is absent
  ExecutorId executor;       // "" is absent
  std::optional<Uuid> uuid;  // set: the framework must acknowledge it
  WallTime timestamp;
  std::optional<bool> healthy;
  std::optional<WallTime> unreachable_time;
  bool reason_is_ours = false;  // `reason` replaces what `bytes` say
  Bytes bytes;
  // Without `bytes`: mesos.v1.TaskStatus, the newest that its agent sent. Answers about a task
  // repeat its health, its check and its container.
  Bytes known;
  std::optional<Duration> lease_age = {};  // mesos/lease.h

  friend bool operator==(const TaskStatus&, const TaskStatus&) = default;
};

struct Capabilities {
  bool revocable_resources = false;
  bool task_killing_state = false;
  bool gpu_resources = false;
  bool shared_resources = false;
  bool partition_aware = false;
  bool multi_role = false;
  bool reservation_refinement = false;
  bool region_aware = false;

  friend bool operator==(const Capabilities&, const Capabilities&) = default;
};

// mesos.v1.FrameworkInfo, as far as rules read it.
struct FrameworkInfo {
  std::string name;
  std::string user;
  std::string principal;
  std::optional<std::string> role;       // as it stood; nullopt when absent
  std::vector<std::string> multi_roles;  // `roles` as it stood
  // nullopt: no duration can be made of it, which refuses the subscription.
  std::optional<Duration> failover_timeout = Duration();
  bool checkpoint = false;
  Capabilities capabilities;
  // What its offers must be like; not kept by the registry, since it comes with each subscription.
  std::shared_ptr<const allocator::Constraints> constraints;
  std::string malformed;  // what a look at the messages alone found wrong; "" if nothing
  Bytes bytes;            // FrameworkInfo without id
  // From its labels: what no other framework may be offered. Counts only if it starts_apps().
  std::map<AgentId, Resources> rooms = {};
  // Likewise: agents that it is offered although they are cordoned.
  std::set<AgentId> cordon_exceptions = {};

  // What it subscribes to: `multi_roles` with MULTI_ROLE, else `role` or "*".
  std::vector<std::string> roles() const;

  friend bool operator==(const FrameworkInfo&, const FrameworkInfo&) = default;
};

// Whether it is our own scheduler of apps: who may subscribe to "*" owns everything, so that nobody
// else can pass for it.
bool starts_apps(const core::FrameworkInfo& info);

// mesos.v1.AgentInfo, as far as rules read it.
struct AgentInfo {
  std::string hostname;
  std::string ip;
  std::int32_t port = 5051;
  Resources total;
  resources::Attributes attributes;
  std::string region;  // "": it names no domain
  std::string zone;
  bool has_gpus() const { return total.scalar("gpus") > 0; }
  Bytes bytes;                       // AgentInfo without id and resources
  std::string user_credential = {};  // that it showed in place of a node's: "certificate CN=ann"
  std::string release = {};          // "0.6.0" (operations/core/release.h); empty: not known

  friend bool operator==(const AgentInfo&, const AgentInfo&) = default;
};

// Its attribute `name`, else its host.
std::string shown_name(const AgentInfo& info);

enum class ExecutorType : std::uint8_t { unknown = 0, by_default = 1, custom = 2 };

struct ExecutorSpec {
  ExecutorId id;
  FrameworkId framework;  // "" is filled in
  ExecutorType type = ExecutorType::custom;
  Resources resources;  // may carry allocation roles; the core checks and strips them
  bool has_command = true;
  Bytes bytes;  // ExecutorInfo

  friend bool operator==(const ExecutorSpec&, const ExecutorSpec&) = default;
};

// mesos.v1.TaskInfo, as far as rules read it.
struct TaskSpec {
  TaskId id;
  std::string name;
  AgentId agent;
  Resources resources;  // may carry allocation roles; the core checks and strips them
  std::optional<ExecutorSpec> executor;
  bool has_command = false;
  // What a look at the message alone found wrong (translate); "" if nothing.
  std::string malformed;
  std::string unauthorized;  // why its framework may not run it; "" if it may
  Bytes bytes;               // TaskInfo
  std::string job = {};      // of which its labels say that it is a run

  friend bool operator==(const TaskSpec&, const TaskSpec&) = default;
};

enum class OperationType : std::uint8_t {
  launch = 1,
  reserve = 2,
  unreserve = 3,
  create = 4,
  destroy = 5,
  launch_group = 6,
  grow_volume = 11,
  shrink_volume = 12,
  create_disk = 13,
  destroy_disk = 14,
};
// "LAUNCH"
const char* to_string(OperationType type);

// One operation of an ACCEPT. Tasks belong to launch and launch_group.
struct Operation {
  OperationType type = OperationType::launch;
  std::string id;  // "" is absent: no feedback is wanted
  std::vector<TaskSpec> tasks;
  // What it is to make or to end. May carry allocation roles; the core checks and strips them.
  Resources resources;
  Resources beside;       // the disk by which a volume is to grow or to shrink
  std::string malformed;  // what a look at the message alone found wrong; "" if nothing

  friend bool operator==(const Operation&, const Operation&) = default;
};

// A task as an agent reports it when it subscribes.
struct ReportedTask {
  FrameworkId framework;
  TaskId id;
  std::string name;
  ExecutorId executor;                   // "" for command tasks
  TaskState state = TaskState::running;  // the latest
  Resources resources;
  std::optional<TaskState> update_state;  // of the oldest unacknowledged update
  std::optional<Uuid> update_uuid;
  Bytes bytes;           // mesos.v1.Task
  Bytes status;          // mesos.v1.TaskStatus: the newest of those in it
  std::string job = {};  // of which its labels say that it is a run

  friend bool operator==(const ReportedTask&, const ReportedTask&) = default;
};

struct ReportedExecutor {
  FrameworkId framework;
  ExecutorSpec spec;

  friend bool operator==(const ReportedExecutor&, const ReportedExecutor&) = default;
};

struct ReportedFramework {
  FrameworkId id;
  FrameworkInfo info;

  friend bool operator==(const ReportedFramework&, const ReportedFramework&) = default;
};

// ---- what the registry holds

struct AgentRecord {
  AgentId id;
  std::string hostname;
  std::string ip;
  std::int32_t port = 0;
  Bytes bytes;                                      // AgentInfo
  std::optional<std::string> user_credential = {};  // as in AgentInfo; nullopt: never looked at
  std::string name = {};  // its attribute `name`, which the registry reads from `bytes`; or empty
  std::string release = {};  // as in AgentInfo

  friend bool operator==(const AgentRecord&, const AgentRecord&) = default;
};

struct LostAgentRecord {  // unreachable or gone
  AgentId id;
  WallTime since;
  std::string name = {};  // as users call it; empty if nobody knows
  std::string hostname = {};
  std::string ip = {};
  std::int32_t port = 0;
  std::string release = {};  // as in AgentInfo

  friend bool operator==(const LostAgentRecord&, const LostAgentRecord&) = default;
};

// An agent that gets no new tasks, by its operator's wish.
struct Drain {
  bool ends_tasks = false;                 // those that run there, too
  std::optional<Duration> grace_max = {};  // of each task, whatever its kill policy says
  bool mark_gone = false;                  // once nothing runs there
  WallTime since;

  friend bool operator==(const Drain&, const Drain&) = default;
};

struct FrameworkRecord {
  enum class State : std::uint8_t { connected = 1, disconnected = 2, completed = 3 };

  FrameworkId id;
  State state = State::connected;
  WallTime since;  // of that state
  FrameworkInfo info;

  friend bool operator==(const FrameworkRecord&, const FrameworkRecord&) = default;
};

struct WeightRecord {
  std::string role;
  Milli weight = 1000;

  friend bool operator==(const WeightRecord&, const WeightRecord&) = default;
};

// Of a role without a parent. An empty quota takes it away.
struct QuotaRecord {
  std::string role;
  resources::Quota quota;

  friend bool operator==(const QuotaRecord&, const QuotaRecord&) = default;
};

struct RegistrySnapshot {
  std::vector<AgentRecord> admitted;
  std::vector<LostAgentRecord> unreachable;
  std::vector<LostAgentRecord> gone;
  std::map<AgentId, Drain> drains;
  std::vector<FrameworkRecord> frameworks;
  std::vector<WeightRecord> weights;
  std::vector<QuotaRecord> quotas;
  MaintenanceRecord maintenance;
  // Agents that have shown no node credential yet, with the user's that they did show, if any.
  std::map<AgentId, std::string> unverified_agents = {};
};

}  // namespace synod::master::core
