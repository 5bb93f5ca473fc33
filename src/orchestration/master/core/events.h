// What the master's core hears.
//
// Time comes with each event and from nowhere else: `now` for timers, `wall` for what people and
// the registry read.
#pragma once

#include <optional>
#include <ostream>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "orchestration/master/core/types.h"
#include "platform/base/one_of.h"

namespace synod::master::core {

// ---- the process

// The registry as it was read after the epoch was raised: the first event of all. Until then the
// core serves nobody.
struct Recovered {
  RegistrySnapshot registry;
};
// The instant of the last WakeAt has come (or any other time: it never does harm).
struct Wake {};
// The answer to Continue: go on with the allocation under way.
struct Turn {};

// ---- the registry's answers, in any order

struct RegistryDone {
  OperationKey operation;
};
// Surely not applied. What may have been applied must be found out by the face before it speaks.
struct RegistryFailed {
  OperationKey operation;
  std::string reason;
};

// ---- frameworks. Calls name the framework; the face has asked check_call() before.

struct Subscribe {
  Stream stream;
  FrameworkId id;  // "": a new framework
  FrameworkInfo info;
  std::set<std::string> suppressed_roles;
};
// UPDATE_FRAMEWORK: the same without a new stream. What must not change refuses it as a whole.
struct ChangeFramework {
  FrameworkId framework;
  FrameworkInfo info;
  std::set<std::string> suppressed_roles;
};
// The stream of a framework or of an agent broke, or the face cut it.
struct StreamClosed {
  Stream stream;
  bool revoked = false;  // the master closed a framework's, which has lost its access
};
struct Teardown {
  FrameworkId framework;
};
struct Accept {
  FrameworkId framework;
  std::vector<OfferId> offers;
  std::vector<Operation> operations;
  Duration refuse = Duration::seconds(5);  // the face: absent, negative or absurd is 5 s
};
struct Decline {
  FrameworkId framework;
  std::vector<OfferId> offers;
  Duration refuse = Duration::seconds(5);
};
struct AnswerInverse {
  FrameworkId framework;
  std::vector<OfferId> offers;
  bool accepted = true;
  Duration refuse = Duration::seconds(5);  // until it may be asked again
};
struct Revive {
  FrameworkId framework;
  std::vector<std::string> roles;  // empty: all
};
struct Suppress {
  FrameworkId framework;
  std::vector<std::string> roles;  // empty: all
};
struct Kill {
  FrameworkId framework;
  TaskId task;
  AgentId agent;      // "" is absent
  Bytes kill_policy;  // mesos.v1.KillPolicy, "" is absent
};
struct ShutdownExecutor {
  FrameworkId framework;
  AgentId agent;
  ExecutorId executor;
};
struct Acknowledge {
  FrameworkId framework;
  AgentId agent;
  TaskId task;
  Uuid uuid;
};
struct AcknowledgeOperation {
  FrameworkId framework;
  std::string operation;
  Uuid uuid;
};
struct ReconcileOperations {
  struct Item {
    std::string operation;
    AgentId agent;  // "" is absent
  };
  FrameworkId framework;
  std::vector<Item> operations;  // none: all that are known
};
struct Reconcile {
  struct Item {
    TaskId task;
    AgentId agent;  // "" is absent
  };
  FrameworkId framework;
  std::vector<Item> tasks;  // empty: all
};
struct MessageExecutor {
  FrameworkId framework;
  AgentId agent;
  ExecutorId executor;
  Bytes data;
};

// ---- agents

// SUBSCRIBE of orchestration/mesos/internal.proto. The face has checked versions and the lineage.
struct AgentSubscribe {
  Stream stream;
  AgentId id;  // "": a new agent
  AgentInfo info;
  std::vector<ReportedTask> tasks;
  std::vector<ReportedExecutor> executors;
  std::vector<ReportedFramework> frameworks;
  bool accepts_tasks = true;
  std::string why_not;
  bool needs_node_credential = false;
};
struct AgentUpdate {
  Stream stream;
  FrameworkId framework;
  TaskStatus status;
  TaskState latest_state = TaskState::staging;
};
struct AgentPong {
  Stream stream;
  std::uint64_t number = 0;
};
struct AgentExecutorExited {
  Stream stream;
  FrameworkId framework;
  ExecutorId executor;
  std::int32_t status = 0;
};
struct AgentMessage {
  Stream stream;
  FrameworkId framework;
  ExecutorId executor;
  Bytes data;
};
// False: the agent protects itself (full disk, say) and is offered to nobody until true.
struct AgentAcceptsTasks {
  Stream stream;
  bool accepts = true;
  std::string why_not;
};
// The agent ends in order, and its tasks with it.
struct AgentGoodbye {
  Stream stream;
  std::string message;
};

// The agent that had this stream has exited, and so have all its executors.
struct AgentAbandoned {
  Stream stream;
  AgentId agent;
};

// ---- the operator

struct UpdateWeights {
  std::vector<WeightRecord> weights;
};
// All of them or, where one is wrong, none.
struct UpdateQuotas {
  enum class How { update, first, remove };  // first: the role must not have one

  std::vector<QuotaRecord> quotas;
  bool force = false;  // whatever is used by now, and whatever there is
  How how = How::update;
  // "limits.cpus", "guarantees.mem": all other amounts stay as they are. Empty: none stays.
  std::set<std::string> only = {};
};
// The whole schedule; machines that it names no longer are not to be away any more.
struct UpdateMaintenance {
  std::vector<Window> windows;
};
// Scheduled machines go down, or are back.
struct SetMachines {
  std::vector<Machine> machines;
  bool down = true;
};
struct OperatorTeardown {
  FrameworkId framework;
};
// Ends one task, whatever its framework wants; that hears of it as of any end.
struct OperatorKill {
  FrameworkId framework;
  TaskId task;
};
// No new tasks for the agent, and if the drain says so, an end to those that run there.
struct DrainAgent {
  AgentId agent;
  Drain drain;  // since when is filled in
};
// It may have tasks again.
struct ReactivateAgent {
  AgentId agent;
};
// The agent will never come back: its tasks are told gone for good.
struct MarkAgentGone {
  AgentId agent;
};
// An operation on an agent's resources, whoever has an offer of them.
struct ChangeResources {
  AgentId agent;
  resources::Change change = resources::Change::reserve;
  Resources resources;
  // Of RESERVE: what is reserved already, and for whom. Of a volume that grows or shrinks: the disk
  // by which it does. Else empty.
  Resources source;
};

SYNOD_ONE_OF(EventBody, Recovered, Wake, Turn, RegistryDone, RegistryFailed, Subscribe,
             StreamClosed, Teardown, Accept, Decline, Revive, Suppress, Kill, ShutdownExecutor,
             Acknowledge, Reconcile, MessageExecutor, AgentSubscribe, AgentUpdate, AgentPong,
             AgentExecutorExited, AgentMessage, AgentAcceptsTasks, AgentGoodbye, UpdateWeights,
             OperatorTeardown, OperatorKill, DrainAgent, ReactivateAgent, MarkAgentGone,
             ChangeResources, UpdateQuotas, ChangeFramework, UpdateMaintenance, SetMachines,
             AnswerInverse, AcknowledgeOperation, ReconcileOperations, AgentAbandoned);

struct Event {
  Instant now;
  WallTime wall;
  EventBody body;
};

std::ostream& operator<<(std::ostream& out, const Event& event);

}  // namespace synod::master::core
