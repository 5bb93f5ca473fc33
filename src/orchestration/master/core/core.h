// The master's rules: who is registered, what is offered, what runs. Events in, effects out.
//
// Source      Mesos 1.11, master/master.cpp; docs/design.md, section 6.
// Invariants  M1 the ledger's own (ledger.h): nothing is given out twice or beyond the total.
//             M2 every offer outstanding belongs to a connected framework and a connected agent.
//             M3 an agent hears Registered only after the registry holds it as admitted.
//             M4 a task's amount is held exactly from its launch (or report) until its latest state
//                is terminal or its agent is removed.
//             M5 tasks are told unreachable only after the registry holds their agent as such.
//             M6 what the allocator thinks free on an agent is what the ledger says is free.
//             M7 nothing is asked of an agent or the registry without this master's Leadership.
//             M8 a task is told not known only after the registry has confirmed, since the
//             question,
//                that this master leads.
// Purity      Same options and events, same effects.
// Threads     Confined to the owning Lane. Views may be read anywhere.
// Memory      Agents, frameworks, tasks, offers; completed ones and lost agents within bounds.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "orchestration/allocator/allocator.h"
#include "orchestration/master/core/effects.h"
#include "orchestration/master/core/events.h"
#include "orchestration/master/core/ledger.h"
#include "orchestration/master/core/options.h"
#include "orchestration/master/core/view.h"

namespace synod::master::core {

// Answer to "may this call be made?", and the HTTP status that Mesos gives for it.
enum class CallCheck {
  ok,                 // 202
  not_recovered,      // 503
  unknown_framework,  // 400
  wrong_principal,    // 400
  disconnected,       // 403
  wrong_stream,       // 400
};

class Core {
 public:
  explicit Core(Options options);

  // Appends effects. Any event a peer can cause is answered, never asserted.
  void step(const Event& event, Effects& effects);

  // True once Recovered was heard.
  bool recovered() const { return recovered_; }
  // Pure questions; the face asks before it answers the HTTP request. `principal` is the
  // authenticated one, nullopt where nobody is authenticated.
  CallCheck check_call(const FrameworkId& framework, Stream stream,
                       const std::optional<std::string>& principal) const;
  // True if the stream is the current one of a registered or registering agent.
  bool is_agent_stream(Stream stream) const;
  // A framework as it is: whoever acts as it reaches all of this.
  struct Standing {
    FrameworkInfo info;
    std::set<std::string> roles;  // its own, and those under which something of it still runs
  };
  std::optional<Standing> standing_of(const FrameworkId& id) const;
  // As in RegistrySnapshot.
  std::map<AgentId, std::string> unverified_agents() const;
  // What an operator must be told instead of what the event asks for, and the HTTP status that
  // Mesos gives for it; nullopt: it can be done.
  struct OperatorError {
    int status = 400;
    std::string message;
    std::string code = {};  // for programs, where the status is not enough
  };
  std::optional<OperatorError> operator_error(const EventBody& event) const;

  // Pieces that changed since the last call are made anew; the rest is shared with it.
  std::shared_ptr<const View> view();
  // Makes some of them ahead, so that no step is long: so many agents' at most. False if none is
  // left.
  bool make_pieces(std::size_t agents_max);
  // While on, steps log their changes until these are taken. Nothing else depends on it.
  void log_changes(bool on) { logs_changes_ = on; }
  std::vector<Change> take_changes() { return std::exchange(changes_, {}); }
  // How many agents and frameworks there are by state, without making a view.
  struct Summary {
    std::size_t agents_registered = 0;  // connected
    std::size_t agents_disconnected = 0;
    std::size_t agents_recovered = 0;  // admitted, not back since the failover
    std::size_t frameworks_connected = 0;
    std::size_t frameworks_disconnected = 0;
    std::size_t offers = 0;
    std::size_t tasks = 0;
  };
  Summary summary() const;
  const Counters& counters() const { return counters_; }
  const Ledger& ledger() const { return ledger_; }
  const allocator::Allocator& allocator() const { return allocator_; }
  // Why does this framework get nothing, or where would this amount fit? Lines for people.
  allocator::Explanation explain(const FrameworkId& framework, const std::string& role,
                                 const allocator::Shape& shape) const;

  std::uint64_t digest() const;
  // Empty if all invariants hold, else the first broken one in words.
  std::string check() const;

 private:
  struct Task {
    TaskView view;                    // what everybody may see
    mutable TaskViews::Shared shown;  // the same for pictures; nullptr: changed since it was made
    FrameworkKey framework;
    bool holds = true;    // its amount is still held in the ledger
    std::string charged;  // the role for whose quota it counts, if that is not its own
    // Of the newest update forwarded to the framework; the uuid only while it is unacknowledged.
    std::optional<TaskState> update_state;
    std::optional<Uuid> update_uuid;
    // The ACCEPT it came from, by which a repeated one is known.
    std::vector<OfferId> offers;
    bool kill_wanted = false;
    Bytes kill_policy;
  };
  struct Executor {
    ExecutorSpec spec;
    std::string role;
    FrameworkKey framework;
  };
  using TaskKey = std::pair<FrameworkKey, TaskId>;
  using ExecutorKey = std::pair<FrameworkKey, ExecutorId>;

  enum class AgentState {
    admitting,     // the registry is asked; not in the ledger yet
    connected,     // registered, and its stream is open
    disconnected,  // registered, and its stream is gone
  };
  struct Agent {
    AgentKey key;
    AgentId id;
    AgentState state = AgentState::admitting;
    std::shared_ptr<const AgentInfo> info;
    Stream stream;         // none while disconnected
    Stream registered_by;  // the last stream that it registered on
    // A subscription that waits for the registry.
    std::optional<AgentSubscribe> waiting;
    // The registry write that will take it away.
    std::optional<OperationKey> removal;
    // The registry did not hold it as admitted when it came: its frameworks were told that its
    // tasks are lost, by whichever master. Until its report is taken, which tells them better.
    bool returns = false;
    bool accepts_tasks = true;
    std::string why_not;
    WallTime registered_at;
    WallTime reregistered_at;
    std::uint64_t pings = 0;
    Instant heard;   // the last sign of life
    Instant pinged;  // when the last ping was sent
    // It has no stream, or left a ping unanswered: it gets nothing new. Counted in silent_.
    bool silent = false;
    Instant next_ping = Instant::max();    // of its timer
    Instant silence_end = Instant::max();  // of its timer; may lie before heard + limit
    std::map<TaskKey, Task> tasks;
    std::map<ExecutorKey, Executor> executors;
    std::set<OfferKey> offers;
    std::shared_ptr<const AgentView> piece;  // nullptr: changed since it was made
  };
  struct Framework {
    FrameworkKey key;
    FrameworkId id;
    FrameworkInfo info;
    FrameworkView::State state = FrameworkView::State::connected;
    Stream stream;  // none unless connected
    std::set<std::string> suppressed;
    WallTime registered_at;
    WallTime reregistered_at;
    Instant failover_end = Instant::max();      // of its timer
    std::map<TaskId, AgentKey> tasks;           // where they run
    std::map<AgentKey, std::size_t> executors;  // how many of its executors run where
    std::set<OfferKey> offers;
    // Over all agents, so scalars only: equal ports of two agents are two things.
    resources::Quantities offered;
    resources::Quantities allocated;
    std::deque<Task> completed;
    std::map<TaskId, TaskViews::Shared> unreachable;
    // With an id, carried out, and not acknowledged yet.
    std::map<std::string, std::shared_ptr<const OperationView>> operations;
    std::shared_ptr<const FrameworkView> piece;  // nullptr: changed since it was made
  };
  struct OutstandingOffer {
    OfferId id;
    FrameworkKey framework;
    AgentKey agent;
    std::string role;
    WallTime since;
    Instant end = Instant::max();  // of its timer
  };
  // What a framework wants to know. Some are answered in each step.
  struct Questions {
    FrameworkId framework;
    std::vector<Reconcile::Item> tasks;
    bool about_all = false;
    std::size_t answered = 0;  // of `tasks`
    TaskId last = {};          // of all, the last one that was told of
  };
  struct RecoveredAgent {
    AgentRecord record;
    std::optional<OperationKey> removal;
    // It came back while its removal was on its way.
    std::optional<AgentSubscribe> waiting;
  };
  struct LostAgent {
    LostAgentRecord record;
    bool gone = false;
    Instant leases_renewed = {};  // at the latest
  };
  // What a registry operation was for.
  struct Pending {
    enum class Kind {
      admit,
      unreachable,
      gone,
      remove,
      drain,
      weights,
      quotas,
      maintenance,
      question,
      other
    };

    Kind kind = Kind::other;
    AgentId agent;
    WallTime since;
    std::optional<Drain> drain;
    std::vector<WeightRecord> weights;
    std::vector<QuotaRecord> quotas;
    MaintenanceRecord maintenance;
    FrameworkId framework;  // question
    std::vector<Reconcile::Item> questions;
  };
  enum class TimerKind : std::uint8_t {
    ping,
    silence,
    failover,
    offer,
    reregister,
    allocator,
    forget,
    maintenance,
  };
  using Timer = std::tuple<Instant, TimerKind, std::uint64_t>;
  using Refusal = std::optional<Duration>;

  // core.cc: the process, timers, the registry's answers
  void on(const Recovered& event);
  void on(const Wake& event);
  void on(const Turn& event);
  void on(const RegistryDone& event);
  void on(const RegistryFailed& event);
  void on(const StreamClosed& event);
  void finish_step();
  void set_timer(Instant& slot, Instant at, TimerKind kind, std::uint64_t key);
  void fire(TimerKind kind, std::uint64_t key);
  OperationKey ask_registry(decltype(ToRegistry::body) body, Pending pending);
  void note(NoteLevel level, std::string text);
  void allocate(allocator::EventBody body);

  // frameworks.cc
  void on(const Subscribe& event);
  void on(const Teardown& event);
  void on(const ChangeFramework& event);
  std::optional<OperatorError> change_refusal(const ChangeFramework& event) const;
  void on(const OperatorTeardown& event);
  void on(const Revive& event);
  void on(const Suppress& event);
  std::optional<std::string> refuse_subscription(const Subscribe& event) const;
  Framework& add_framework(const FrameworkId& id, const FrameworkInfo& info);
  allocator::AddFramework for_allocator(const Framework& framework, bool active) const;
  void connect(Framework& framework, const Subscribe& event, const FrameworkInfo& info);
  void wait_for(Framework& framework, Duration timeout);
  void tell_agents(Framework& framework);
  void set_info(Framework& framework, const FrameworkInfo& info);
  void keep_room(const Agent& agent);
  void disconnect(Framework& framework, bool revoked);
  void recover_framework(const FrameworkRecord& record);
  Framework& reported_framework(const ReportedFramework& report);
  void remove_framework(FrameworkKey key, const std::string& why);
  void remember_completed(std::shared_ptr<const FrameworkView> view);
  void tell(const Framework& framework, decltype(ToFramework::body) body);
  void record(const Framework& framework);
  Framework* find(const FrameworkId& id);
  const Framework* find(const FrameworkId& id) const;
  Framework& at(FrameworkKey key);
  bool is_completed(const FrameworkId& id) const;
  bool roles_are_its(const Framework& framework, const std::vector<std::string>& roles) const;

  // agents.cc
  void on(const AgentSubscribe& event);
  void on(const AgentPong& event);
  void on(const AgentAcceptsTasks& event);
  void on(const AgentGoodbye& event);
  void on(const AgentAbandoned& event);
  void on(const MarkAgentGone& event);
  void on(const AgentExecutorExited& event);
  void on(const AgentMessage& event);
  void remove_replaced(const AgentInfo& info);
  void subscribe_known(Agent& agent, const AgentSubscribe& event);
  void subscribe_unknown(const AgentId& id, const AgentSubscribe& event);
  Agent& add_agent(const AgentId& id);
  void refuse(const AgentSubscribe& event, Refused::Reason reason, const std::string& why);
  void registered(Agent& agent);
  void take_info(Agent& agent, const AgentSubscribe& report);
  void take_reports(Agent& agent, const AgentSubscribe& report);
  void take_task(Agent& agent, Framework& framework, const ReportedTask& report);
  void take_executor(Agent& agent, Framework& framework, const ExecutorSpec& spec);
  void answer_reports(Agent& agent, const AgentSubscribe& report);
  void disconnect(Agent& agent, const std::string& why);
  void remove_later(const AgentId& id, Pending::Kind kind);
  void forget_lost_agents();
  void removed(const Pending& done);
  void removed_known(Agent& agent, const Pending& done);
  void forget_agent(Agent& agent, TaskState aware, TaskState unaware, std::int32_t why,
                    std::optional<WallTime> unreachable_since, const std::string& message);
  void update_offerable(Agent& agent);
  // Whether all frameworks may have it.
  bool update_active(const Agent& agent);
  AgentRecord record_of(const AgentId& id, const AgentInfo& info) const;
  std::shared_ptr<const allocator::Place> place_of(const AgentInfo& info) const;
  void tell(const Agent& agent, decltype(ToAgent::body) body);
  Agent* find(const AgentId& id);
  const Agent* find(const AgentId& id) const;
  Agent& at(AgentKey key);

  // admission.cc
  bool admits_credential(const AgentSubscribe& event) const;
  void keep_credential(const Agent& agent);

  // silence.cc: pings, and how long an agent may be silent
  // The registered agent whose current stream this is; nullptr if none. A sign of life.
  Agent* speaking(Stream stream);
  void ping(Agent& agent);
  void set_silent(Agent& agent, bool silent);
  void watch_silence(Agent& agent);
  void judge_silence(Agent& agent);
  void judge_missing();
  Duration silence_limit() const;
  Duration patience_with(const Agent& agent) const;
  bool most_are_silent() const;
  Instant given_up_at(const Agent& agent) const;
  Instant missing_given_up_at() const;
  Instant given_up_at(Instant heard, Duration patience, Duration outage_patience) const;
  bool waits_for_network(Instant end);
  WallTime wall_at(Instant at) const;

  // drain.cc: agents that their operator empties, or keeps new tasks from
  void on(const DrainAgent& event);
  void on(const ReactivateAgent& event);
  bool is_known(const AgentId& id) const;
  void drain_changed(const Pending& done);
  void end_drained_tasks(Agent& agent);
  void follow_emptied();
  const Framework* excepted_from_cordon(const AgentId& id) const;
  bool ended_by_drain(const Agent& agent, const TaskStatus& status) const;

  // offers.cc
  void on(const Accept& event);
  void on(const Decline& event);
  void make_offers(std::vector<allocator::Allocation> allocations);
  std::optional<std::string> offers_error(const Framework& framework, const Accept& event) const;
  void void_accept(Framework& framework, const Accept& event, const std::string& why);
  void launch(Framework& framework, Agent& agent, const Accept& event, const TaskSpec& spec,
              OfferKey pool);
  // What an order gives to an executor or a task leaves the offer.
  void book_executor(Framework& framework, Agent& agent, const ExecutorSpec& spec, OfferKey pool);
  void book_task(Framework& framework, Agent& agent, const Accept& event, const TaskSpec& spec,
                 OfferKey pool);
  bool is_repeated(const Framework& framework, const Accept& event, const TaskId& task) const;
  // What of `made` the offer still holds is offered again at once, whatever is refused.
  void give_back(OfferKey offer, Refusal refuse, const Resources& made = {});
  void rescind(OfferKey offer);
  OutstandingOffer* find(const OfferId& id);
  const OutstandingOffer* find(const OfferId& id) const;

  // groups.cc
  void launch_group(Framework& framework, Agent& agent, const Accept& event,
                    const Operation& operation, OfferKey pool);
  void refuse_tasks(const Framework& framework, const AgentId& agent, const Operation& operation,
                    std::int32_t why, const std::string& message);

  // quotas.cc: quotas and weights of roles
  void on(const UpdateQuotas& event);
  void on(const UpdateWeights& event);
  struct QuotaUse {
    // Of top-level roles: what is reserved, what of the rest their frameworks use, and the apps of
    // their folders.
    std::map<std::string, resources::Quantities> of_role;
    resources::Quantities free;  // and not reserved
    resources::Quantities total;
  };
  QuotaUse quota_use() const;
  std::optional<OperatorError> quota_refusal(const UpdateQuotas& event) const;
  void quotas_changed(const std::vector<QuotaRecord>& quotas);
  void take_back_for_quotas();
  // Of a task that begins to hold something, and ends to. `job`: as in TaskSpec.
  void charge(const Framework& framework, Task& task, const std::string& job);
  void discharge(Task& task);
  void take_back_for_charges();
  std::optional<OperatorError> weights_refusal(const UpdateWeights& event) const;
  void recount_asked();
  void weights_changed(const std::vector<WeightRecord>& weights);

  // maintenance.cc
  struct Inverse {  // offer
    OfferId id;
    bool is_open = false;
    InverseStatus status = InverseStatus::unknown;
    WallTime answered;
    Instant again;  // not before
  };
  void on(const UpdateMaintenance& event);
  void on(const SetMachines& event);
  void on(const AnswerInverse& event);
  std::optional<OperatorError> maintenance_refusal(const UpdateMaintenance& event) const;
  std::optional<OperatorError> maintenance_refusal(const SetMachines& event) const;
  const Window* window_of(const AgentInfo& info) const;
  bool is_down(const AgentInfo& info) const;
  void ask_maintenance(MaintenanceRecord wanted);
  void maintenance_changed(const MaintenanceRecord& now);
  void take_back_inverse(AgentKey agent);
  void ask_holders();
  MaintenanceView maintenance_view() const;

  // operations.cc
  void on(const ChangeResources& event);
  std::optional<std::string> operation_violation(const Agent& agent, const std::string& role,
                                                 const Operation& operation,
                                                 const Resources& remaining) const;
  void carry_out(Framework& framework, Agent& agent, const Operation& operation, OfferKey pool,
                 Resources& made);
  void refuse_operation(const Framework& framework, const AgentId& agent,
                        const Operation& operation, const std::string& why);
  // feedback.cc
  void on(const AcknowledgeOperation& event);
  void on(const ReconcileOperations& event);
  void tell_done(Framework& framework, const AgentId& agent, const std::string& role,
                 const Operation& operation, const Resources& made);
  void tell_operations_again(const Framework& framework);
  void resources_changed(Agent& agent);
  Result<resources::Conversion> conversion_of(const ChangeResources& event) const;
  std::optional<OperatorError> change_refusal(const ChangeResources& event) const;

  // tasks.cc
  void on(const AgentUpdate& event);
  void on(const Acknowledge& event);
  void on(const Kill& event);
  void on(const OperatorKill& event);
  void on(const ShutdownExecutor& event);
  void on(const MessageExecutor& event);
  void on(const Reconcile& event);
  void answer_some();
  // True once all is answered. `left`: so many more may be in this step.
  bool answer_about_all(const Framework& framework, Questions& asked, std::size_t& left);
  bool answer_about_named(Questions& asked, std::size_t& left);
  void answer_questions(const FrameworkId& id, const std::vector<Reconcile::Item>& items);
  void answer_confirmed(const Framework& framework, const std::vector<Reconcile::Item>& items);
  bool say_known(const Framework& framework, const Reconcile::Item& item);
  std::optional<TaskStatus> not_known(const Framework& framework,
                                      const Reconcile::Item& item) const;
  TaskStatus status_of(TaskState state, const TaskId& task, std::int32_t why) const;
  TaskStatus status_of(const Task& task, TaskState state, std::int32_t why) const;
  TaskStatus reconciled(const Task& task) const;
  void take_status(Agent& agent, Task& task, const TaskStatus& status, TaskState latest);
  void take_state(Agent& agent, Task& task, TaskState latest);
  void release_task(Agent& agent, Task& task);
  void end_task(Agent& agent, const TaskKey& key);
  void remember_completed(Framework& framework, Task task);
  void end_executor(Agent& agent, const ExecutorKey& key);
  bool has_task(const FrameworkId& framework, const TaskId& task) const;
  const Task* find_task(const Framework& framework, const TaskId& id) const;
  Task* find_task(const Framework& framework, const TaskId& id);
  void changed(Agent& agent) { agent.piece = nullptr; }
  void changed(Framework& framework) { framework.piece = nullptr; }

  // view.cc
  void log_change(Change::Kind kind, const Framework& framework);
  void log_change(Change::Kind kind, const Agent& agent);
  void log_added(const Task& task);
  void log_update(const Task& task, const TaskStatus& status, TaskState latest);
  void log_task(Change::Kind kind, const Framework& framework, TaskView task);
  static std::shared_ptr<FrameworkView> outline_of(const Framework& framework);
  static const TaskViews::Shared& shown(const Task& task);
  std::shared_ptr<const AgentView> make_piece(const Agent& agent) const;
  std::shared_ptr<const FrameworkView> make_piece(const Framework& framework) const;
  std::string check_agent(const Agent& agent) const;
  std::string check_framework(const Framework& framework) const;

  Options options_;
  bool recovered_ = false;
  Ledger ledger_;
  allocator::Allocator allocator_;

  std::map<FrameworkKey, Framework> frameworks_;
  std::map<FrameworkId, FrameworkKey> framework_keys_;
  std::map<Stream, FrameworkKey> framework_streams_;
  std::deque<std::shared_ptr<const FrameworkView>> completed_;
  std::map<AgentKey, Agent> agents_;
  std::set<std::string> charged_lately_;  // in this step: roles with a quota
  std::map<AgentId, AgentKey> agent_keys_;
  std::map<Stream, AgentKey> agent_streams_;
  std::map<AgentId, RecoveredAgent> recovered_agents_;
  std::map<Stream, AgentId> recovered_waiting_;
  // As the registry had them; some have come back or are gone since.
  std::multimap<std::pair<std::string, std::int32_t>, AgentId> recovered_addresses_;
  std::map<std::pair<std::string, std::int32_t>, AgentKey> agent_addresses_;
  std::map<AgentId, LostAgent> lost_agents_;  // unreachable or gone
  std::map<AgentId, Drain> drains_;
  std::map<AgentId, std::string> unverified_agents_;  // some may have been removed since
  std::set<AgentId> emptied_;  // drained ones whose last task has ended in this step
  std::map<OfferKey, OutstandingOffer> offers_;
  std::map<OfferId, OfferKey> offer_keys_;
  std::map<OperationKey, Pending> pending_;
  std::deque<Questions> questions_;
  std::map<std::string, Milli> weights_;
  std::map<std::string, resources::Quota> quotas_;
  // As the registry holds them once it has done all that it was asked.
  std::map<std::string, Milli> asked_weights_;
  std::map<std::string, resources::Quota> asked_quotas_;
  MaintenanceRecord maintenance_;
  std::map<std::pair<FrameworkKey, AgentKey>, Inverse> inverse_;
  Instant look_at_ = Instant::max();  // for those who are to be asked
  std::set<Timer> timers_;
  Instant reregister_end_ = Instant::max();
  Instant recovered_at_;                // when this master began to wait for agents
  Instant agent_returned_at_;           // the latest of those
  Instant unknown_leases_renewed_;      // at the latest, of agents that it does not know
  std::size_t silent_ = 0;              // of agents_
  std::optional<Instant> outage_seen_;  // when most agents were silent last
  Instant allocator_wake_ = Instant::max();
  Instant forget_at_ = Instant::max();

  std::uint64_t next_framework_ = 0;
  std::uint64_t next_agent_ = 0;
  std::uint64_t next_offer_ = 0;
  std::uint64_t keys_made_ = 0;
  std::uint64_t operations_made_ = 0;
  std::uint64_t operations_told_ = 0;
  Counters counters_;
  bool logs_changes_ = false;
  std::vector<Change> changes_;
  Instant wake_asked_ = Instant::max();

  // The step under way.
  Instant now_;
  WallTime wall_;
  Effects* effects_ = nullptr;
};

}  // namespace synod::master::core
