// The service scheduler: keeps the wanted number of instances of every app running.
//
// A framework on the public v1 API in its logic only: events in, effects out; the face
// (src/orchestration/services) speaks HTTP and keeps the records.
//
// Source      Marathon's behaviour for apps (backoff, kill, scale), Mesos v1 scheduler API.
// Invariants  I1 a task is launched only after the record that names it is stored (Stored precedes
//                Accept), so a new leader never launches an instance twice.
//             I2 an instance has at most one task; a task that belongs to no instance is killed.
//             I3 every offer is accepted or declined exactly once, unless rescinded.
//             I4 ports of the tasks launched from one offer are disjoint and inside its ranges.
//             I5 an end after which an instance is not started again is acknowledged only when the
//                record that says so is stored: no leader runs a single run twice.
//             I6 a change ends nothing that serves before what replaces it has proven itself,
//             beyond what the app allows; while its next version fails, the former one serves on.
//             Where both would write to the same folder, or need the same port, the old one ends
//             first, one place at a time, and only if the new one can start.
//             I7 what is believed of a task is asked again: after every subscription and loss of an
//                agent until there is an answer, and every few minutes.
//             I8 a change is taken whole or not at all, also if its leader falls: one of several
//                apps is stored as an intent first, and the next leader does what it finds undone.
//             I9 an instance with a stable identity or a lease gets no task while one that was lost
//                with its agent may still run, and a global app has at most one place on an agent.
//             I10 a task is preempted only after the preemptor's record names it and the agent, so
//                the next leader holds the same capacity and stops the same victims.
// Cost        An event touches what it is about: the index of what waits, of what runs on an agent,
//             of what is due. Only a change of an app, and the writing of its record, walk all of
//             its instances; of the records of one app one is written at a time. What is long is
//             done in turns (GoOn): large changes, apps with thousands of instances, rounds of
//             offers.
// Purity      Same events, same effects. No I/O, clock, chance.
// Threads     Confined to the owning Lane.
// Memory      Apps and instances; offers only between match and Stored.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "orchestration/services/core/canary_answers.h"
#include "orchestration/services/core/catalog.h"
#include "orchestration/services/core/deployment.h"
#include "orchestration/services/core/doubts.h"
#include "orchestration/services/core/events.h"
#include "orchestration/services/core/machines.h"
#include "orchestration/services/core/offers/offer_cycle.h"
#include "orchestration/services/core/past.h"
#include "orchestration/services/core/quotas.h"
#include "orchestration/services/core/types.h"
#include "platform/base/planted.h"
#include "platform/base/planted_tasks.h"

namespace synod::services::core {

// Instances are stored by blocks of as many places, where an app has more than fit into one record
// that is written at each change.
struct BlockSizes {
  std::uint32_t block = 256;
  std::size_t without_blocks_max = 512;

  std::uint32_t block_of(std::uint32_t index) const { return index / block; }
};

// Whether both run the same: what only the scheduler needs to know does not matter.
bool runs_the_same(App a, const App& b);

class Draft;
struct Census;

class Core {
 public:
  // `past` outlives it.
  explicit Core(PlantedTaskBug planted = PlantedTaskBug::none, const Past& past = nothing_kept(),
                BlockSizes sizes = {}, Matches matches = nullptr,
                std::int64_t work_max = without_limit)
      : planted_(planted),
        past_(&past),
        sizes_(sizes),
        matches_(std::move(matches)),
        work_max_(work_max) {}

  void step(const Event& event, Effects& effects);

  void plant(PlantedBug bug) { planted_bug_ = bug; }
  bool has(PlantedBug bug) const { return planted_bug_ == bug; }

  struct Entry {
    App app;
    // What serves while a change is rolled out, until `app` has proven itself.
    std::optional<App> former;
    // Other versions that still run, since changes came before the last one was done.
    std::map<std::uint64_t, App> overtaken;
    std::optional<Move> move;
    std::map<std::string, Suspension> suspensions;  // by operation
    bool removed = false;
    // The change waits until these apps are there; so many instances run on meanwhile.
    std::set<std::string> after;
    std::uint32_t held = 0;
    std::set<std::uint32_t> places;               // that are wanted
    std::map<std::uint32_t, Instance> instances;  // by index
    std::string deployment;                       // that it is in; empty: none
    bool on_hold = false;                         // its deployment is
    Tried tried;
    AppStatus status;
    StatusTracking tracking;

    // What follows is the core's own: indices of the above, and its record on the way.
    std::set<std::uint32_t> waiting;
    std::map<std::string, std::uint32_t> tasks_on;  // how many of its tasks are on each agent
    std::uint64_t writing = 0;                      // serial of the record being written
    std::uint64_t next_record = 0;                  // serial of the one that will follow it
    bool in_line = false;                           // of the round under way
    bool is_unseen = false;                         // since the leader before left it
    std::uint32_t lacking = 0;                      // an instance that was not good last time
    // Another one whenever that may have changed which users are told of it.
    std::uint64_t revision = 0;
    std::set<std::uint32_t> unsaved;  // blocks with changes that no record has yet
    // Its places and instances behind this index are still to be looked at; nullopt: none is.
    std::optional<std::uint32_t> looked_at;
    Instant rolled_out_at;          // when that was last looked at
    std::uint32_t canary_step = 0;  // as in its record
    bool canary_passed = false;
    std::optional<Instant> canary_since;      // since then it serves well
    CanaryAnswers trial;                      // with this share, since this process leads
    bool canary_is_overdue = false;           // its time is over, and it waits for requests
    bool goes_back = false;                   // the new version has failed with its share
    bool in_blocks = false;                   // the last record was written so
    std::set<std::uint32_t> without_volumes;  // places that have given theirs up
    std::string reads_volume_on;              // the agent that a volume of others ties it to
    std::uint64_t untraced_version = 0;       // that wrote to host paths on an unknown agent
    std::string failed_dependency;            // why one that it waits for will not get there
    Overrides overrides;                      // of its last change
    // Of a global app.
    std::map<std::uint32_t, Node> nodes;              // by place
    std::map<std::string, std::uint32_t> place_on;    // the reverse, by the agent's id
    std::map<std::string, std::string> beyond_quota;  // why these agents get no instance
    std::optional<Instant> discovers_until;           // agents may still have to be offered

    // The change has not begun, for its dependencies or its image.
    bool waits() const { return !after.empty() || status.awaits_image; }
    Overrides overrides_now() const { return deployment.empty() ? Overrides() : overrides; }
    Duration kill_grace() const { return overrides_now().kill_grace.value_or(app.kill_grace); }
  };
  const std::map<std::string, Entry>& apps() const { return apps_; }
  const std::map<std::string, Plan>& plans() const { return plans_; }
  // Of apps that this leader has deleted, with their names; the oldest first.
  using DeletedDeployments = std::deque<std::pair<std::string, AppDeployment>>;
  const DeletedDeployments& deleted_deployments() const { return deleted_deployments_; }
  const Past& past() const { return *past_; }
  // Those that are more than the apps in them.
  const Groups& groups() const { return groups_; }
  const std::map<std::string, GroupVersions>& past_groups() const { return past_groups_; }
  const Catalog& catalog() const { return catalog_; }
  const volumes::Catalog& volumes() const { return volumes_; }
  const Machines& machines() const { return machines_; }
  const placement::Occupancy& occupancy() const { return occupancy_; }
  const placement::PendingQueue& queue() const { return queue_; }
  using Place = std::pair<std::string, std::uint32_t>;  // app, index
  // Instances with a nomination.
  const std::set<Place>& nominees() const { return nominees_; }
  const std::set<std::string>& ensembles() const { return ensembles_; }
  // By app, the tasks that its update would stop before their replacements run.
  using Unchecked = std::map<std::string, std::set<std::string>>;
  const Unchecked& unchecked() const { return unchecked_; }
  // Another one whenever an app may have changed.
  std::uint64_t revision() const { return revisions_; }
  // The entry and instance of a task; null if it is of none.
  std::pair<const Entry*, const Instance*> look_up(const std::string& task_id) const;
  // The least that the next Deploy may have as at_ms.
  std::int64_t next_version_ms() const { return newest_ms_ + 1; }
  // Of LIKE and UNLIKE.
  const Matches& matches() const { return matches_; }
  // A change of many apps is looked at, or done.
  bool is_taking() const { return taking_.has_value() || !undone_.empty(); }
  // Some apps are what they are to become, and others of the same change are not yet.
  bool is_between() const { return taking_ && taking_->change != nullptr; }

  const Quotas& quotas() const { return quotas_; }
  // Why a run of a job does not begin though there may be room: its folder has what it may have.
  // "": that is not so.
  std::string waits_for_quota(const Entry& entry) const;
  // Whether the masters keep room for a guarantee that does not serve this app.
  bool is_room_kept_from(const Entry& entry) const;

  // What the instance at `index` is to run: the former version in places whose next one is not
  // there yet.
  static const App& definition(const Entry& entry, std::uint32_t index);
  // An instance that has not begun after this time is ended, and tried anew.
  static Duration patience_with(const App& app, const Instance& instance);
  // The share of the calls, in percent, that the next version has while it is tried out; nullopt:
  // it is not.
  static std::optional<std::uint32_t> canary_share(const Entry& entry);
  // When its trial is over: later, if its answers leave a doubt. nullopt: it does not serve yet.
  static std::optional<Instant> canary_end(const Entry& entry);
  // What it runs.
  static const App& ran(const Entry& entry, const Instance& instance);
  // The condition that the app names for this dependency, or for a group that holds it.
  static std::optional<Condition> condition_on(const App& app, const std::string& other);
  // Instances are replaced by others of the same definition: for a drain or a move.
  static bool is_relocating(const Entry& entry);
  // Whether its checks, if it has any, say that it serves.
  static bool passes(const App& app, const Instance& instance);
  // Whether it serves, as far as anybody can tell.
  static bool is_good(const Entry& entry, const Instance& instance);
  // When a ready instance will have been so for long enough to count; nullopt: it need not wait.
  static std::optional<Instant> proof_due(const Entry& entry, const Instance& instance);

  // Whether a master has told of all tasks that the records name, since this process leads. What an
  // agent that is gone ran nobody tells: it is waited for a few seconds.
  bool knows_what_runs(Instant now) const { return untold_.empty() || now >= known_at_; }
  // The same of one app.
  bool knows_what_runs(Instant now, const std::string& app) const;

  std::uint64_t digest() const;
  // Empty, or the first invariant that does not hold.
  std::string check() const;

 private:
  friend class Draft;
  friend class Rescaling;
  using Pending = OfferCycle::Pending;

  // What waits for a record to be durable.
  struct Write {
    std::string app;
    std::vector<std::uint64_t> requests;
    std::vector<std::string> ends;        // tasks whose ends it tells
    std::vector<std::string> offers;      // that are to run what it names
    std::vector<std::uint32_t> nominees;  // whose victims it names
    std::vector<std::string> evicted;     // tasks
  };

  // What users want is done one after the other.
  using Wish = std::variant<Deploy, Abandon, Hold, Leave>;
  // A change that is looked at, then done, app by app.
  struct Taking {
    std::shared_ptr<Draft> draft;          // while it is looked at
    std::shared_ptr<const Deploy> change;  // while it is done
    std::uint64_t request = 0;
    std::size_t next = 0;            // of its apps
    std::set<std::string> changing;  // the apps of its plan, if there are several
  };
  struct OpenIntent {
    std::shared_ptr<const Deploy> change;
    std::uint64_t request = 0;  // of its user
  };

  // core.cc: users, records, time
  void on(const Learn& event, Effects& effects);
  void on(const Lead& event, Effects& effects);
  void take_in(const Record& record, Instant now);
  void take_in(Entry& entry, const Instance& stored, Instant now, std::set<std::uint32_t>* unsaved);
  void look_at_all();
  void on(const Retry& event, Effects& effects);
  void on(const EndTask& event, Effects& effects);
  void on(const Stored& event, Effects& effects);
  void on(const Tick& event, Effects& effects);
  void alarm(Entry& entry, Instance& instance, Instant now, Effects& effects);
  void wait_anew(Entry& entry, const std::set<std::string>& chosen = {});
  void retry(Entry& entry, Instant now, bool also_finished = false);
  void answer_with(std::uint64_t serial, std::uint64_t request);
  std::uint64_t store(Entry& entry);
  void write_records(Effects& effects);
  Store next_store(Entry& entry);
  // The instance will be in the next record.
  void mark(Entry& entry, std::uint32_t index) const {
    entry.unsaved.insert(sizes_.block_of(index));
  }
  void set_timer(Effects& effects);

  // How long to wait for a sign of life, or of an end, before the master is told again.
  static constexpr Duration ask_again_after = Duration::seconds(10);

  // changes.cc: what users want, one after the other
  void on(const Deploy& event, Effects& effects);
  void on(const Abandon& event, Effects& effects);
  void on(const Hold& event, Effects& effects);
  void on(const Leave& event, Effects& effects);
  void take_wishes(Instant now, Effects& effects);
  void take(Deploy& wish, Instant now, Effects& effects);
  void take_more(Instant now, Effects& effects);
  void begin(Taking& taking, Effects& effects);
  bool is_intended(const Deploy& change) const;
  void change_next(Taking& taking, Instant now, Effects& effects);
  void written(std::uint64_t request, const std::string& why_not, Effects& effects);
  void take_up_intents(const std::vector<Intent>& intents);
  void take_up_intent(const Intent& intent,
                      const std::function<bool(const std::string&)>& is_undone);
  void take_again(const Taking& taking, Effects& effects);

  // deployments.cc: changes of any number of apps
  void take(const Abandon& wish, Effects& effects);
  void take(const Hold& wish, Effects& effects);
  void hold(Plan& plan, bool on_hold, Effects& effects);
  void set_group(const std::string& name, std::optional<std::vector<std::string>> dependencies,
                 const Deploy& event, Effects& effects);
  void change_groups(const Deploy& event, Effects& effects);
  void remove(const std::string& name, const Deploy& event, Effects& effects);
  void put(const App& app, const Deploy& event, Instant now, Effects& effects);
  void restart(const std::string& name, const Deploy& event, Instant now, Effects& effects);
  void join(Entry& entry, const std::string& plan);
  void take_up(const Lead& event, Effects& effects);
  void take_up_groups();
  std::string check_catalog() const;
  void wait_for(Entry& entry, const std::string& other);
  void wait_for_conditions(Entry& entry, bool was_waiting);
  void release_dependants(const std::string& app);
  void check_dependencies(Entry& entry);
  void notify_dependants(const std::string& app);
  void remember(const std::string& app, const App* before, std::int64_t at_ms, const App* now,
                std::uint64_t request, Effects& effects);
  std::uint64_t next_document() { return ++document_; }
  void begin(Plan plan, std::uint64_t request, Effects& effects);
  void give_up(const std::string& id, std::uint64_t request, Effects& effects);
  void look_at_progress(const std::string& app, Effects& effects);
  void there(const std::string& app, Effects& effects);
  void there(const std::string& app, const std::string& plan, Effects& effects);

  // status.cc: health, outcomes of deployments, marks of versions
  void begin_deployment(Entry& entry, const App* before, const Deploy& event);
  void record_end(Entry& entry, Instance& instance, const Update& event, Duration lived);
  void update_status(Entry& entry, Instant now, Effects& effects);
  void set_status_alarm(Entry& entry, std::optional<Instant> at);
  std::optional<Instant> assess(Entry& entry, Instant now, Effects& effects);
  std::optional<Instant> assess_deployment(Entry& entry, const Census& census, Instant now,
                                           Effects& effects);
  std::optional<Instant> fail_deployment(Entry& entry, const Cause& cause, Instant now,
                                         Effects& effects);
  void revert(Entry& entry, App target, const Cause& cause, Instant now);
  void forget_status(Entry& entry, Instant now);
  std::int64_t wall_ms(Instant now) const { return now.millis() + wall_ahead_ms_; }

  // quotas.cc: what folders may want
  void on(const SetQuotas& event, Effects& effects);
  void count_wanted(const App& app, bool is_wanted);
  // The folder whose guarantee it may use; "" if there is none.
  std::string guarantee_for(const Entry& entry) const;
  std::set<std::string> guarantees_wanted() const;  // by those who wait; reserved roles too

  // updates.cc: the start, checks and end of a task
  void on(const Update& event, Effects& effects);
  void ended(Entry& entry, Instance& instance, const Update& event, Effects& effects);
  void ended_by_itself(Entry& entry, Instance& instance, const Update& event, bool recovered,
                       bool by_others, Effects& effects);
  void begin_anew(Entry& entry, Instance& instance, const Update& event, bool asked, bool moves);
  void wait_for_begin(Entry& entry, Instance& instance, Instant now, Effects& effects);
  void hear_checks(Entry& entry, Instance& instance, const Update& event, Effects& effects);
  void hear_health(Entry& entry, Instance& instance, bool healthy, Effects& effects);
  void hear_readiness(Entry& entry, Instance& instance, std::uint32_t status, Effects& effects);
  bool waits_for_record(const Update& event);
  void after_failure(Entry& entry, Instance& instance, Instant now, Effects& effects);

  // instances.cc: their phases
  void set_phase(Entry& entry, Instance& instance, Phase phase, Instant now);
  void watch(Entry& entry, Instance& instance);
  void take_task(Entry& entry, Instance& instance);
  void drop_task(Entry& entry, Instance& instance);
  void ran_until(Entry& entry, Instance& instance, Instant now);
  void stop(Entry& entry, Instance& instance, Instant now, Effects& effects);
  void end(Entry& entry, Instance& instance, Instant now, Effects& effects);
  void settle(Instant now, Effects& effects);
  bool settle(Entry& entry, Instant now, Effects& effects);
  void look_at_next(Entry& entry, Instant now, Effects& effects);
  void settle(Entry& entry, Instance& instance, Instant now, Effects& effects);
  void erase(Entry& entry, std::uint32_t index);
  void finish_removal(const std::string& name, Instant now, Effects& effects);
  std::pair<Entry*, Instance*> find_task(const std::string& task_id);

  // rollout.cc: from one version of an app to the next, while it serves
  void take(const Leave& wish, Effects& effects);
  void evict(Entry& entry, Instance& instance, Instant now, Effects& effects);
  void change(Entry& entry, const App& app, const Deploy& event) const;
  void on(const MoveInstance& event, Effects& effects);
  bool carry_move(Entry& entry, Instant now, Effects& effects);
  bool rolls_out_later(Entry& entry, Instant now);
  void roll_out(Entry& entry, Instant now, Effects& effects);
  void begin_next(Entry& entry, std::uint32_t place, Instant now);
  void drop_next(Entry& entry, Instance& next, Instant now, Effects& effects);
  void take_place(Entry& entry, std::uint32_t place);
  using Unplaced = std::map<std::uint32_t, Instance>::node_type;
  Unplaced take_out(Entry& entry, std::uint32_t index);
  void put_in(Entry& entry, Unplaced unplaced, std::uint32_t index);

  // and a change that comes while another one is rolled out
  bool may_serve(const Entry& entry, const Instance& instance) const;
  std::map<std::uint64_t, std::uint32_t> places_served(const Entry& entry) const;
  void overtake(Entry& entry, const App& before) const;
  void go_back(Entry& entry, const App& before) const;
  bool stands_in(Entry& entry, Instance& next);

  // suspensions.cc
  void on(const Suspend& event, Effects& effects);

  // scaling/rescaling.cc
  void on(const Rescale& event, Effects& effects);

  // images.cc
  void on(const ImageReport& event, Effects& effects);

  // replacements/checks.cc
  void on(const ReplacementsChecked& event, Effects& effects);

  // global.cc: one instance on each matching agent
  static constexpr Duration node_patience = Duration::seconds(30);  // without an offer
  void discover_nodes(Entry& entry, Instant now);
  void follow_nodes(const Offer& offer, Instant now);
  void add_node(Entry& entry, const Offer& offer, Instant now);
  void drop_node(Entry& entry, std::uint32_t place);
  void count_nodes(Entry& entry);
  void lose_node(const std::string& agent_id);
  void wait_for_node(Entry& entry, Instance& instance, Instant now);

  // canary.cc: a share of the calls first
  void on(const Answered& event, Effects& effects);
  void try_out(Entry& entry, Instant now, Effects& effects);
  void end_trial(Entry& entry, Instant now, Effects& effects);
  void pass_canary(Entry& entry, Effects& effects);
  void give_back(Entry& entry, const Instance& next, const std::string& why, Instant now,
                 Effects& effects);

  // doubts.cc: what the master knows of our tasks
  void on(const Subscribed& event, Effects& effects);
  void on(const Disconnected& event, Effects& effects);
  void on(const AgentLost& event, Effects& effects);
  Reconciler::Tasks all_tasks() const;
  void ask_about_all(Instant now, Effects& effects);
  void found_stray(const Update& event, Effects& effects);
  bool may_be_missed(const std::string& name, const Update& event, Effects& effects);
  bool takes_back(const Update& event, Effects& effects);
  void surely_ended(const Update& event, Effects& effects);
  bool hear_of_fence(const Place& place, const Update& event, Effects& effects);
  void hear_of_home(Entry& entry, const Update& event, Effects& effects);

  // placement.cc: offers
  void on(const Offers& event, Effects& effects);
  void on(const GoOn& event, Effects& effects);
  void on(const Rescind& event, Effects& effects);
  void carry_on(Instant now, Effects& effects);
  void open(Round* round, Effects& effects);
  bool take_turns(Round* round, Instant now, Effects& effects);
  void join(Round* round, Instant now, Reconcile* asked);
  void take_turn(Round* round, InLine in_line, Instant now);
  bool takes_offers_of(const Entry& entry, const std::string& role) const;
  void assign(Entry& entry, Instance& instance, Room& room, const placement::Allocation& allocation,
              Instant now, std::int64_t at_ms);
  void end_next_offer(Round* round, Effects& effects);
  void launch_ready(Instant now, Effects& effects);
  void launch(const Pending& pending, Instant now, Effects& effects);
  void withdraw_all(Instant now);
  void withdraw(const std::vector<std::string>& tasks, Instant now);
  void withdraw(Entry& entry, Instance& instance, Instant now);
  void want_offers(Effects& effects);
  void on(const Preempt& event, Effects& effects);
  void on(const SetEnsembles& event, Effects& /*effects*/) { ensembles_ = event.names; }
  void mark_victims(const Place& nominee);
  void drop_nomination(Entry& entry, Instance& instance);

  // volumes.cc: what is reserved for instances
  void on(const ChangeVolumes& event, Effects& effects);
  void rest(Entry& entry, Instance& instance, Instant now);
  bool release(const Offer& offer, Effects& effects);
  void on(const Wipe& event, Effects& effects);
  void relocate(Entry& entry, const Wipe& event, Effects& effects);
  void abandon_volumes(Entry& entry, Instance& instance, bool sets_aside = false);
  void add_unneeded(const Offer& offer, Accept* accept);
  void add_superseded(Entry& entry, Instance& instance, const Kept& kept, bool is_wiped,
                      Accept* accept);

  PlantedTaskBug planted_;
  PlantedBug planted_bug_ = PlantedBug::none;
  std::map<std::string, Entry> apps_;
  std::map<std::string, Plan> plans_;  // deployments under way, by id
  // Apps of the same plans that wait for each; some that do not wait any more.
  std::map<std::string, std::set<std::string>> awaited_;
  std::set<std::string> deferred_;  // whose dependencies are checked once no change is half done
  std::set<std::string> globals_;
  bool has_reserved_roles_ = false;  // some app has named one
  const Past* past_;
  BlockSizes sizes_;
  Matches matches_;
  Groups groups_;
  std::map<std::string, GroupVersions> past_groups_;
  std::set<std::pair<std::int64_t, std::string>> groups_gone_;  // by when
  Quotas quotas_;
  std::set<std::string> guaranteed_;  // folders
  std::deque<Wish> wishes_;
  std::optional<Taking> taking_;
  std::deque<Taking> undone_;                    // by the leader before
  std::map<std::uint64_t, OpenIntent> intents_;  // by a request of our own, which waits for all
  std::uint64_t intents_made_ = 0;
  std::set<std::pair<Instant, std::string>> due_;            // apps to be looked at then
  std::set<std::pair<Instant, std::string>> status_alarms_;  // StatusTracking::alarm of each app
  std::set<std::string> dirty_statuses_;
  DeletedDeployments deleted_deployments_;
  // Of all that is wanted. A Trial changes it and puts it back.
  mutable Catalog catalog_;
  ServicePorts service_ports_;  // of those that are still ending, too
  std::set<std::string> unreadable_;
  std::map<std::string, Instant> missed_;  // apps that run and have no record, until they are ended
  std::int64_t newest_ms_ = 0;             // of all versions
  std::int64_t wall_ahead_ms_ = 0;         // of the Lane's clock, by what was heard last
  std::map<std::string, Place> tasks_;     // by task id
  placement::Occupancy occupancy_;
  Machines machines_;
  volumes::Catalog volumes_;
  std::map<std::string, Place> lost_;  // tasks given up whose instance has no other one yet
  placement::PendingQueue queue_;
  std::set<Place> nominees_;
  std::set<std::string> ensembles_;
  Unchecked unchecked_;
  bool checks_replacements_ = false;
  std::set<std::string> port_claimers_;  // apps that demand fixed ports, or once did
  std::set<Place> releasing_;  // taken down, and an offer is to bring what they had reserved
  std::set<Place> wiping_;     // with has_wiped_volumes
  std::set<Place> unsettled_;  // looked at before the step ends; index 0: the app itself
  std::set<std::tuple<Instant, std::string, std::uint32_t>> alarms_;

  OfferCycle offers_;
  // What one step may do of what can wait, in looks at an offer; and of that the rest.
  std::int64_t work_max_;
  std::int64_t work_left_ = 0;
  bool continues_ = false;                                    // a GoOn is on its way
  std::map<std::uint64_t, Write> writes_;                     // by serial
  std::map<std::uint64_t, std::uint32_t> unanswered_writes_;  // of each request
  std::set<std::string> unwritten_;  // apps whose next record can be written now
  // Ends being recorded, by task; a uuid may still be missing.
  std::map<std::string, Acknowledge> unacknowledged_;

  Reconciler reconciler_;
  Strays strays_;
  std::set<std::string> untold_;  // tasks of the records of which no master has told yet
  Instant known_at_ = Instant::max();

  std::string token_;
  std::uint64_t launches_ = 0;
  std::uint64_t fencing_token_ = 0;
  std::uint64_t serial_ = 0;
  std::uint64_t revisions_ = 0;
  std::uint64_t document_ = 1ULL << 32;  // the same, of what lies beside the records of apps
  Instant timer_ = Instant::max();
  bool learning_ = false;
  bool leading_ = false;
  // The last app of the leader before that was looked at; nullopt: all were.
  std::optional<std::string> looked_at_;
  bool subscribed_ = false;
};

// Whether instances of such an app are ever moved to spread it.
bool is_movable(const App& app);
// And it is in no deployment, and all of them are ready.
bool can_move_now(const Core::Entry& entry);

// Whether users of apps see it: it is wanted, and by them.
bool is_shown(const Core::Entry& entry);

// The version_number() of what it runs, or ran last; 0 if it never did.
std::uint64_t version_number_of(const Core::Entry& entry, const Instance& instance);

// Which places are wanted. `chosen`: tasks that go first where there are to be fewer.
void choose_places(Core::Entry& entry, const std::set<std::string>& chosen);
// Whether some app has persistent volumes: they are reserved for a role of the framework's own.
bool needs_role(const Core& core);
bool has_volumes(const Core::Entry& entry, const Instance& instance);
// Why the app cannot have the volumes that it names; "": it can.
std::string why_not_these_volumes(const Core& core, const App& app);
// Whether its deployment has nothing left to do.
bool is_there(Core::Entry& entry);
// The core's quotas, with what its apps want counted anew.
Quotas counted(const Core& core);
std::string excess_in_words(const Core& core, const Quotas::Excess& excess);

}  // namespace synod::services::core
