#include "orchestration/master/controller.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/master/model/framework_access.h"
#include "platform/base/trace.h"
#include "platform/json/writer.h"
#include "platform/ports/entropy.h"

namespace synod::master {

namespace {

constexpr Duration turn_retry = Duration::millis(1);
// Of a framework or an agent; ids and names of a record have their own limits.
constexpr std::size_t description_size_bytes_max = node_size_bytes_max - 10'000;

core::Options core_options(const Options& options, const std::string& master_id,
                           const core::Leadership& leadership) {
  core::Options out;
  out.master_id = master_id;
  out.leadership = leadership;
  out.agent_ping_timeout = options.agent_ping_timeout;
  out.agent_ping_timeouts_max = options.agent_ping_timeouts_max;
  out.agent_reregister_timeout = options.agent_reregister_timeout;
  out.framework_reregister_timeout = options.framework_reregister_timeout;
  out.outage_patience = options.outage_patience;
  out.reregister_outage_patience = options.reregister_outage_patience;
  out.offer_timeout = options.offer_timeout;
  out.role_whitelist = options.roles;
  out.root_submissions = options.root_submissions;
  out.region = options.region;
  out.completed_frameworks_max = options.completed_frameworks_max;
  out.completed_tasks_per_framework_max = options.completed_tasks_per_framework_max;
  out.lost_agent_age_max = options.registry_max_agent_age;
  out.lost_agents_max = options.registry_max_agent_count;
  out.lost_agents_interval = options.registry_gc_interval;
  out.allocator = options.allocator;
  out.planted = options.planted_task_bug;
  return out;
}

RegistryOptions registry_options(const Options& options, const Identity& identity) {
  RegistryOptions out;
  out.path = options.zk.path + ".synod";
  out.master_id = identity.id;
  out.address = address_of(identity);
  out.session_timeout = options.zk_session_timeout;
  out.store_timeout = options.registry_store_timeout;
  out.planted = options.planted;
  out.planted_task_bug = options.planted_task_bug;
  return out;
}

// The verdict for a framework that could have everything.
allocator::Explanation::Verdict verdict_for_anybody(const allocator::Explanation& explanation) {
  using Verdict = allocator::Explanation::Verdict;
  if (explanation.agents == 0) {
    return Verdict::no_agents;
  }
  if (explanation.agents_fit_total == 0) {
    return Verdict::too_large;
  }
  return explanation.agents_fit_free == 0 ? Verdict::waits : Verdict::offered;
}

// Calls back with the name of each of Mesos' message counters, and whether the event is one.
template <typename Count>
void each_message_counter(const core::EventBody& body, const Count& count) {
  const auto* framework = std::get_if<core::Subscribe>(&body);
  const auto* agent = std::get_if<core::AgentSubscribe>(&body);
  count("register_framework", framework != nullptr && framework->id.empty());
  count("reregister_framework", framework != nullptr && !framework->id.empty());
  count("register_slave", agent != nullptr && agent->id.empty());
  count("reregister_slave", agent != nullptr && !agent->id.empty());
  count("unregister_framework", std::holds_alternative<core::Teardown>(body));
  count("unregister_slave", std::holds_alternative<core::AgentGoodbye>(body));
  count("kill_task", std::holds_alternative<core::Kill>(body));
  count("status_update", std::holds_alternative<core::AgentUpdate>(body));
  count("status_update_acknowledgement", std::holds_alternative<core::Acknowledge>(body));
  count("revive_offers", std::holds_alternative<core::Revive>(body));
  count("suppress_offers", std::holds_alternative<core::Suppress>(body));
  count("reconcile_tasks", std::holds_alternative<core::Reconcile>(body));
  count("reconcile_operations", std::holds_alternative<core::ReconcileOperations>(body));
  count("operation_status_update_acknowledgement",
        std::holds_alternative<core::AcknowledgeOperation>(body));
  count("framework_to_executor", std::holds_alternative<core::MessageExecutor>(body));
  count("executor_to_framework", std::holds_alternative<core::AgentMessage>(body));
  count("exited_executor", std::holds_alternative<core::AgentExecutorExited>(body));
}

template <typename Route, typename Body>
bool has_effect(const core::Effects& effects) {
  return std::ranges::any_of(effects, [](const core::Effect& effect) {
    const auto* route = std::get_if<Route>(&effect);
    return route != nullptr && std::holds_alternative<Body>(route->body);
  });
}

// The same for the counters that depend on what the core made of the event.
template <typename Count>
void each_outcome_counter(const core::EventBody& body, const core::Effects& effects,
                          const Count& count) {
  const bool to_executor = std::holds_alternative<core::MessageExecutor>(body);
  const bool to_framework = std::holds_alternative<core::AgentMessage>(body);
  const bool forwarded =
      (to_executor && has_effect<core::ToAgent, core::ExecutorMessage>(effects)) ||
      (to_framework && has_effect<core::ToFramework, core::Message>(effects));
  count("valid_framework_to_executor_messages", to_executor && forwarded);
  count("invalid_framework_to_executor_messages", to_executor && !forwarded);
  count("valid_executor_to_framework_messages", to_framework && forwarded);
  count("invalid_executor_to_framework_messages", to_framework && !forwarded);
  count("slave_removals/reason_registered",
        std::holds_alternative<core::AgentSubscribe>(body) &&
            has_effect<core::ToRegistry, core::RemoveAgent>(effects));
  count("slave_removals/reason_unregistered",
        std::holds_alternative<core::AgentGoodbye>(body) &&
            has_effect<core::ToRegistry, core::RemoveAgent>(effects));
}

// What the ApiServer says in one piece of work.
constexpr std::size_t said_at_once_max = 100;

// Whose pictures are made in one piece of work.
constexpr std::size_t agents_at_once = 32;

}  // namespace

Controller::Controller(ports::Lane& lane, Store& store, const Options& options, Identity identity,
                       ports::Sender<ToApiServer> api_server,
                       std::function<void(const std::string& why)> fatal)
    : lane_(lane),
      store_(store),
      options_(options),
      identity_(std::move(identity)),
      api_server_(lane, std::move(api_server)),
      fatal_(std::move(fatal)),
      turns_(lane) {}

Controller::~Controller() { lane_.cancel(wake_); }

void Controller::end(const std::string& why) {
  if (ended_) {
    return;
  }
  ended_ = true;
  lane_.log().warning("master", "this master exits: {}", why);
  // The ApiServer cuts its streams; nothing more is vouched for, so nothing more is said.
  say(LeaderStatus{});
  while (!operators_.empty()) {
    settle(operators_.begin()->first, 503, "No leader elected");
  }
  fatal_(why);
}

// ---- election

void Controller::follow(std::optional<Identity> leader) {
  if (leader_status_.role != LeaderStatus::Role::following) {
    end("another master is the leader");
    return;
  }
  leader_status_.leader = std::move(leader);
  leader_status_.trouble.clear();
  if (leader_status_.leader) {
    lane_.log().info("master", "{} is the leader", address_of(*leader_status_.leader));
  }
  say(leader_status_);
}

void Controller::masters(std::vector<Identity> all) {
  masters_ = std::move(all);
  for (const Identity& master : masters_) {
    see({Server::Role::master, address_of(master)});
  }
}

void Controller::schedulers(std::vector<Server> all) {
  schedulers_ = std::move(all);
  for (const Server& scheduler : schedulers_) {
    see({Server::Role::scheduler, scheduler.address});
  }
}

void Controller::see(const Server& server) {
  constexpr std::size_t seen_max = 64;
  std::erase_if(seen_servers_,
                [&server](const Server& seen) { return seen.address == server.address; });
  seen_servers_.push_back(server);
  if (seen_servers_.size() > seen_max) {
    seen_servers_.pop_front();
  }
}

void Controller::refused(const std::string& why) {
  if (leader_status_.role == LeaderStatus::Role::following) {
    leader_status_.trouble = why;
    say(leader_status_);
  }
}

void Controller::stand_first() {
  if (options_.planted == PlantedBug::read_registry_before_epoch && registry_ == nullptr) {
    make_registry();
    registry_->read_early();
  }
}

void Controller::make_registry() {
  Registry::Handlers handlers;
  handlers.taken = [this](std::optional<ReignRecord> before) { taken(before); };
  handlers.done = [this](core::OperationKey key) {
    step(core::RegistryDone{key});
    settle(key, 200, "");
  };
  handlers.failed = [this](core::OperationKey key, const std::string& why) {
    step(core::RegistryFailed{key, why});
    settle(key, 503, "The cluster state could not be written: " + why);
  };
  handlers.fatal = [this](const std::string& why) { end(why); };
  registry_ = std::make_unique<Registry>(lane_, store_, registry_options(options_, identity_),
                                         std::move(handlers));
}

void Controller::lead(const core::Leadership& leadership, const std::string& candidate,
                      const std::optional<LeaderLoss>& loss) {
  if (leader_status_.role != LeaderStatus::Role::following) {
    return;
  }
  loss_ = loss;
  elected_at_ = lane_.now();
  elected_wall_ = lane_.wall();
  leader_status_.role = LeaderStatus::Role::recovering;
  leader_status_.leader = identity_;
  leader_status_.leadership = leadership;
  leader_status_.trouble.clear();
  say(leader_status_);
  if (registry_ == nullptr) {
    make_registry();
  }
  registry_->take_over(leadership, candidate, elected_wall_);
}

void Controller::taken(const std::optional<ReignRecord>& before) {
  const core::Leadership& leadership = leader_status_.leadership;
  leader_status_.role = LeaderStatus::Role::leading;
  statistics_.registry_read = lane_.now() - elected_at_;
  each_message_counter(core::Wake{},
                       [this](std::string_view name, bool) { statistics_.messages[name] = 0; });
  each_outcome_counter(core::Wake{}, {},
                       [this](std::string_view name, bool) { statistics_.outcomes[name] = 0; });
  core_ = std::make_unique<core::Core>(core_options(options_, identity_.id, leadership));
  const core::RegistrySnapshot snapshot = registry_->records().snapshot();
  std::string after;
  if (before) {
    begin_failover(*before, snapshot.admitted.size());
    after = fmt::format(", after {} {}", before->address,
                        failover_->died ? "exited" : "became unresponsive");
  }
  lane_.log().info("master", "elected leader, epoch {}{}", leadership.epoch.value(), after);
  say(leader_status_);
  happen("master_elected", fmt::format("{} is the leader, epoch {}{}", address_of(identity_),
                                       leadership.epoch.value(), after));
  step(core::Recovered{snapshot});
  if (!options_.weights.empty() && snapshot.weights.empty()) {
    core::UpdateWeights update;
    for (const auto& weight : options_.weights) {
      update.weights.push_back({weight.first, weight.second});
    }
    step(std::move(update));
  }
}

void Controller::begin_failover(const ReignRecord& before, std::size_t agents) {
  Failover failover;
  failover.from = before.address;
  failover.died = predecessor_died_;
  failover.agents = agents;
  if (loss_) {
    failover.at = loss_->at;
    failover_start_ = loss_->noticed;
    if (!predecessor_died_) {
      // Its last sign of life lies a session timeout back.
      failover.at.millis -= before.session_timeout.millis();
      failover_start_ = failover_start_ - before.session_timeout;
    }
  } else {
    // It was gone before this master looked.
    failover.died = true;
    failover.at = identity_.started;
    failover_start_ = lane_.now() - Duration::millis(lane_.wall().millis - failover.at.millis);
  }
  failover.elected = lane_.now() - failover_start_;
  if (agents == 0) {
    failover.agents_back = failover.elected;
  }
  failover_ = failover;
}

void Controller::predecessor(bool died) {
  if (leader_status_.role != LeaderStatus::Role::leading) {
    predecessor_died_ = died;
  }
}

void Controller::vouch(Instant until) {
  if (leading() && until > lane_.now()) {
    say(Fresh{until});
  }
}

// ---- the core

void Controller::step(core::EventBody body) {
  if (core_ == nullptr || ended_) {
    return;
  }
  lane_.working_on(std::holds_alternative<core::Turn>(body)        ? "an allocation"
                   : std::holds_alternative<core::Wake>(body)      ? "what is due"
                   : std::holds_alternative<core::Recovered>(body) ? "taking the lead"
                                                                   : "an event of the core");
  core::Effects effects;
  const core::Event event{lane_.now(), lane_.wall(), std::move(body)};
  trace(lane_.log(), "master", ">", event);
  core_->step(event, effects);
  if (std::holds_alternative<core::Turn>(event.body)) {
    statistics_.allocation_runs.add(lane_.now() - event.now);
  }
  each_message_counter(event.body, [this](std::string_view name, bool is_one) {
    if (is_one) {
      ++statistics_.messages[name];
    }
  });
  each_outcome_counter(event.body, effects, [this](std::string_view name, bool is_one) {
    if (is_one) {
      ++statistics_.outcomes[name];
    }
  });
  perform(std::move(effects));
  tell_changes();
}

void Controller::tell_changes() {
  Changes some;
  for (core::Change& change : core_->take_changes()) {
    some.changes.push_back(std::move(change));
    if (some.changes.size() == said_at_once_max) {
      say(std::exchange(some, {}));
    }
  }
  if (!some.changes.empty()) {
    say(std::move(some));
  }
}

void Controller::perform(core::Effects effects) {
  watch_failover(effects);
  core::Effects spoken;
  for (core::Effect& effect : effects) {
    trace(lane_.log(), "master", "<", effect);
    chronicle(effect);
    const bool outward = std::holds_alternative<core::ToFramework>(effect) ||
                         std::holds_alternative<core::ToAgent>(effect) ||
                         std::holds_alternative<core::CloseStream>(effect);
    if (outward) {
      spoken.push_back(std::move(effect));
      if (spoken.size() == said_at_once_max) {  // others have their turns between
        say(Say{std::exchange(spoken, {})});
      }
    } else {
      perform_own(effect);
    }
  }
  if (!spoken.empty()) {
    say(Say{std::move(spoken)});
  }
}

void Controller::perform_own(core::Effect& effect) {
  if (auto* change = std::get_if<core::ToRegistry>(&effect)) {
    asked_ = change->operation;
    registry_->change(std::move(*change));
  } else if (const auto* wake = std::get_if<core::WakeAt>(&effect)) {
    wake_at(wake->at);
  } else if (std::holds_alternative<core::Continue>(effect)) {
    turn_later();
  } else if (const auto* note = std::get_if<core::Note>(&effect)) {
    switch (note->level) {
      case core::NoteLevel::info: lane_.log().info("master", "{}", note->text); break;
      case core::NoteLevel::warning: lane_.log().warning("master", "{}", note->text); break;
      case core::NoteLevel::error: lane_.log().error("master", "{}", note->text); break;
    }
  }
}

void Controller::wake_at(Instant at) {
  lane_.cancel(wake_);
  wake_ = ports::TimerId();
  if (at != Instant::max()) {
    wake_ = lane_.after(at - lane_.now(), scope_.wrap([this] { step(core::Wake{}); }));
  }
}

void Controller::turn_later() {
  const auto turn = [this, asked = lane_.now()] {
    statistics_.allocation_waits.add(lane_.now() - asked);
    step(core::Turn{});
  };
  if (!lane_.try_post(scope_.wrap(turn))) {
    lane_.after(turn_retry, scope_.wrap(turn));
  }
}

// How long it took until this reign worked as the one before did.
void Controller::watch_failover(const core::Effects& effects) {
  if (!failover_ || (failover_->agents_back && failover_->first_offer)) {
    return;
  }
  for (const core::Effect& effect : effects) {
    const auto* to_agent = std::get_if<core::ToAgent>(&effect);
    if (to_agent != nullptr && std::holds_alternative<core::Registered>(to_agent->body)) {
      failover_->back = std::min(failover_->back + 1, failover_->agents);
      if (failover_->back == failover_->agents && !failover_->agents_back) {
        failover_->agents_back = lane_.now() - failover_start_;
      }
    }
    const auto* to_framework = std::get_if<core::ToFramework>(&effect);
    if (to_framework != nullptr && std::holds_alternative<core::Offers>(to_framework->body) &&
        !failover_->first_offer) {
      failover_->first_offer = lane_.now() - failover_start_;
    }
  }
}

// What the page's time line shows.
void Controller::chronicle(const core::Effect& effect) {
  if (const auto* to_agent = std::get_if<core::ToAgent>(&effect)) {
    if (std::holds_alternative<core::Registered>(to_agent->body)) {
      happen("agent_registered", fmt::format("agent {} registered", to_agent->agent.value));
    }
  } else if (const auto* to_framework = std::get_if<core::ToFramework>(&effect)) {
    if (const auto* subscribed = std::get_if<core::Subscribed>(&to_framework->body)) {
      happen("framework_subscribed",
             fmt::format("framework {} subscribed", subscribed->framework.value));
    }
  } else if (const auto* change = std::get_if<core::ToRegistry>(&effect)) {
    if (const auto* lost = std::get_if<core::MarkUnreachable>(&change->body)) {
      ++statistics_.unreachable_scheduled;
      happen("agent_unreachable", fmt::format("agent {} is unreachable", lost->agent.value));
    } else if (const auto* gone = std::get_if<core::MarkGone>(&change->body)) {
      happen("agent_gone", fmt::format("agent {} is gone", gone->agent.value));
    } else if (const auto* removed = std::get_if<core::RemoveAgent>(&change->body);
               removed != nullptr && !removed->was_lost) {
      happen("agent_removed", fmt::format("agent {} was removed", removed->agent.value));
    } else if (const auto* drain = std::get_if<core::PutDrain>(&change->body)) {
      happen(drain->drain ? "agent_drained" : "agent_reactivated",
             fmt::format("agent {} {}", drain->agent.value,
                         !drain->drain              ? "accepts tasks again"
                         : drain->drain->ends_tasks ? "is draining"
                                                    : "is cordoned"));
    }
  }
}

void Controller::happen(const std::string& kind, const std::string& text) {
  registry_->note({lane_.wall(), kind, text});
}

// ---- what the ApiServer asks

void Controller::receive(ToController message) {
  ++statistics_.received;
  if (ended_) {
    return;
  }
  std::visit([this](auto&& body) { on(std::forward<decltype(body)>(body)); }, std::move(message));
}

// What the registry could never keep is refused before anything is made of it.
bool Controller::refuse_too_large(const Opened& message) {
  const auto* framework = std::get_if<core::Subscribe>(&message.event);
  const auto* agent = std::get_if<core::AgentSubscribe>(&message.event);
  const std::size_t size =
      framework != nullptr ? framework->info.bytes.size() : agent->info.bytes.size();
  if (size <= description_size_bytes_max) {
    return false;
  }
  const std::string why = fmt::format("the description has {} bytes; the limit is {}", size,
                                      description_size_bytes_max);
  lane_.log().warning(
      "master", "rejected {}: {}",
      framework != nullptr ? "framework " + framework->info.name : "agent " + agent->info.hostname,
      why);
  core::Effects effects;
  if (framework != nullptr) {
    effects.push_back(core::ToFramework{framework->stream, framework->info.capabilities,
                                        core::FrameworkError{"FrameworkInfo: " + why}});
    effects.push_back(core::CloseStream{framework->stream, why});
  } else {
    effects.push_back(core::ToAgent{agent->stream, agent->id, leader_status_.leadership,
                                    core::Refused{core::Refused::Reason::invalid, why}});
    effects.push_back(core::CloseStream{agent->stream, why});
  }
  say(Say{std::move(effects)});
  return true;
}

bool Controller::admit_framework(const access::Pass& caller, core::Subscribe* event) {
  auto known = core_ == nullptr ? std::nullopt : core_->standing_of(event->id);
  if (!known) {
    return true;
  }
  if (const auto why = why_not_resume(caller, event->id, *known)) {
    lane_.log().warning("master", "rejected a subscription: {}", *why);
    say(Say{{core::ToFramework{event->stream, event->info.capabilities, core::FrameworkError{*why}},
             core::CloseStream{event->stream, *why}}});
    return false;
  }
  keep_empty_principal(known->info, &event->info);
  return true;
}

void Controller::tell_standing(core::Stream stream, const core::FrameworkId& framework) {
  if (auto standing = core_ == nullptr ? std::nullopt : core_->standing_of(framework)) {
    say(FrameworkStands{stream, std::move(standing->info), std::move(standing->roles)});
  }
}

void Controller::on(Opened message) {
  auto* framework = std::get_if<core::Subscribe>(&message.event);
  if (refuse_too_large(message) ||
      (framework != nullptr && !admit_framework(message.caller, framework))) {
    return;
  }
  if (framework == nullptr) {
    step(std::get<core::AgentSubscribe>(std::move(message.event)));
    return;
  }
  step(*framework);
  tell_standing(framework->stream, framework->id);
}

void Controller::on(const Closed& message) {
  step(core::StreamClosed{message.stream, message.revoked});
}

void Controller::on(FrameworkCall message) {
  if (core_ == nullptr) {
    answer(message.exchange, 503, "No leader elected");
    return;
  }
  switch (core_->check_call(message.framework, message.stream, message.principal)) {
    case core::CallCheck::ok: break;
    case core::CallCheck::not_recovered:
      answer(message.exchange, 503, "Master has not finished recovery");
      return;
    case core::CallCheck::unknown_framework:
      answer(message.exchange, 400, "Framework cannot be found");
      return;
    case core::CallCheck::wrong_principal:
      answer(message.exchange, 400, "The principal is not the framework's");
      return;
    case core::CallCheck::disconnected:
      answer(message.exchange, 403, "Framework is not subscribed");
      return;
    case core::CallCheck::wrong_stream:
      answer(message.exchange, 400,
             "The stream ID included in this request didn't match the stream ID currently "
             "associated with the framework, or it is missing");
      return;
  }
  auto* change = message.event ? std::get_if<core::ChangeFramework>(&*message.event) : nullptr;
  if (change != nullptr) {
    keep_empty_principal(core_->standing_of(message.framework)->info, &change->info);
  }
  const auto error = message.event ? core_->operator_error(*message.event)
                                   : std::optional<core::Core::OperatorError>();
  if (error) {
    answer(message.exchange, error->status, error->message);
    return;
  }
  if (change != nullptr) {
    // Its next call is authorized against the new roles, so the answer comes last.
    step(*std::move(message.event));
    tell_standing(message.stream, message.framework);
    say(Answer{message.exchange, 200, "", "", true});
    return;
  }
  say(Answer{message.exchange, 202, "", "", true});
  if (message.event) {
    step(*std::move(message.event));
  }
}

void Controller::on(AgentCall message) {
  const bool is_of_closed_stream =
      message.event && std::holds_alternative<core::AgentAbandoned>(*message.event);
  if (core_ == nullptr || !(is_of_closed_stream || core_->is_agent_stream(message.stream))) {
    answer(message.exchange, 409, "The stream is not the agent's, subscribe again");
    return;
  }
  const bool checked = options_.planted != PlantedBug::skip_master_epoch_check;
  if (checked && message.leadership != leader_status_.leadership) {
    answer(message.exchange, 409, "The call is of another epoch, subscribe again");
    return;
  }
  answer(message.exchange, 202, "");
  if (message.event) {
    step(*std::move(message.event));
  }
}

void Controller::on(OperatorCall message) {
  if (core_ == nullptr) {
    answer(message.exchange, 503, "No leader elected");
    return;
  }
  if (const auto error = core_->operator_error(message.event)) {
    say(Answer{message.exchange, error->status, error->message, error->code});
    return;
  }
  asked_.reset();
  // Done in the books, and on its way to the agent.
  const bool is_on_its_way = std::holds_alternative<core::ChangeResources>(message.event);
  step(std::move(message.event));
  if (asked_) {
    operators_.emplace(*asked_, message.exchange);
  } else {
    answer(message.exchange, is_on_its_way ? 202 : 200, "");
  }
}

// What an operator asked for is done, or never will be. It holds before they hear of it: whoever
// has deactivated an agent may rely on its offers being gone.
void Controller::settle(core::OperationKey operation, int status, const std::string& body) {
  if (const auto waiting = operators_.extract(operation)) {
    answer(waiting.mapped(), status, body);
  }
}

void Controller::on(const Explain& message) {
  if (core_ == nullptr) {
    answer(message.exchange, 503, "No leader elected");
    return;
  }
  allocator::Explanation explanation =
      core_->explain(message.framework, message.role, message.shape);
  if (message.framework.empty()) {
    explanation.verdict = verdict_for_anybody(explanation);
  }
  json::Writer out;
  out.begin_object()
      .field("fits", static_cast<std::uint64_t>(explanation.agents_fit_free))
      .field("agents", static_cast<std::uint64_t>(explanation.agents))
      .field("verdict", allocator::to_string(explanation.verdict))
      .field("text", allocator::to_string(explanation))
      .field("advice", allocator::advice(explanation));
  out.key("short_of").begin_array();
  for (const std::string& name : explanation.short_of) {
    out.string(name);
  }
  out.end_array().end_object();
  answer(message.exchange, 200, out.take());
}

void Controller::on(const WantPicture& /*message*/) {
  if (core_ == nullptr) {
    return;  // the ApiServer answers for itself while nobody leads here
  }
  // Where much changes at the same time its last pieces are made by view().
  turns_.run([this, turns = 1 + core_->summary().agents_registered / agents_at_once]() mutable {
    lane_.working_on("a state snapshot");
    if (core_ == nullptr || ended_) {
      return false;
    }
    if (turns-- > 0 && core_->make_pieces(agents_at_once)) {
      return true;
    }
    tell_picture();
    return false;
  });
}

void Controller::tell_picture() {
  Picture picture;
  picture.made_at = lane_.wall();
  picture.leadership = leader_status_.leadership;
  picture.elected_at = elected_wall_;
  picture.view = core_->view();
  picture.summary = core_->summary();
  picture.unverified_agents = core_->unverified_agents();
  picture.masters = masters_;
  picture.schedulers = schedulers_;
  picture.seen_servers.assign(seen_servers_.begin(), seen_servers_.end());
  const auto& happenings = registry_->records().happenings();
  picture.happenings.assign(happenings.begin(), happenings.end());
  picture.failover = failover_;
  picture.registry_trouble = registry_->trouble();
  picture.statistics = statistics_;
  picture.statistics.registry_writes = registry_->write_times();
  picture.statistics.registry_queued = registry_->queued();
  picture.steps = lane_.steps(ports::steps_span);
  say(NewPicture{std::make_shared<const Picture>(std::move(picture))});
}

void Controller::on(const FollowChanges& message) {
  if (core_ == nullptr) {
    return;
  }
  core_->log_changes(message.subscriber != 0);
  if (message.subscriber != 0) {
    say(ChangesBegin{message.subscriber, core_->view()});
  }
}

void Controller::on(const Noticed& message) {
  if (core_ != nullptr) {
    registry_->note(message.happening);
  }
}

void Controller::answer(Exchange exchange, int status, std::string body) {
  say(Answer{exchange, status, std::move(body)});
}

// ---- to the ApiServer

void Controller::say(ToApiServer message) { api_server_.send(std::move(message)); }

}  // namespace synod::master
