#include "orchestration/controllers/ensembles/ensemble_controller.h"

#include <algorithm>

#include "orchestration/controllers/ensembles/core/claims.h"
#include "orchestration/controllers/ensembles/ensemble_json.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/core/requests.h"
#include "orchestration/services/records/record_nodes.h"
#include "platform/ports/entropy.h"

namespace synod::services {
namespace {

constexpr std::uint64_t of_ensembles = std::uint64_t{1} << 62;  // among the requests of apps
constexpr Duration look_interval_changing = Duration::millis(100);
constexpr Duration look_interval_at_rest = Duration::seconds(1);
constexpr Duration quick_looks_for = Duration::seconds(10);  // after each step
constexpr Duration order_retry = Duration::millis(500);
constexpr Duration order_refresh = Duration::seconds(10);  // for an agent that has lost its disk
constexpr Duration deploy_retry = Duration::seconds(1);
constexpr Duration spread_patience = Duration::millis(700);
// An offer that was made before the agent was cordoned has arrived by then.
constexpr Duration offer_delay_max = Duration::seconds(2);

std::vector<std::uint32_t> ports_of_site(const ensembles::Site& site) {
  return {site.client_port, site.peer_port, site.http_port};
}

std::string record_name(const std::string& ensemble) {
  return std::string(ensemble_prefix) + core::as_word(ensemble);
}

}  // namespace

EnsembleController::EnsembleController(const operations::Host& host, ports::Network& network,
                                       const core::Core& apps, Callbacks callbacks)
    : lane_(host.lane),
      network_(network),
      apps_(apps),
      callbacks_(std::move(callbacks)),
      runner_(host, "ensembles", *this) {}

void EnsembleController::lead(operations::Store& store, const std::vector<Bytes>& records) {
  std::vector<std::string> names;
  for (const Bytes& record : records) {
    auto ensemble = ensemble_from_record(record);
    if (!ensemble) {
      lane_.log().error("services", "an ensemble's record cannot be read and is ignored: {}",
                        ensemble.error().message);
      continue;
    }
    Kept& kept = all_[ensemble->name];
    kept.record = std::move(*ensemble);
    names.push_back(kept.record.name);
  }
  runner_.lead(store, names);
  announce_names();
}

void EnsembleController::announce_names() {
  core::SetEnsembles event{lane_.now(), {}};
  for (const auto& [name, kept] : all_) {
    event.names.insert(name);
  }
  if (event.names != apps_.ensembles()) {
    callbacks_.submit(event);
  }
}

operations::Write EnsembleController::change(const ensembles::Ensemble& ensemble) {
  Kept& kept = all_[ensemble.name];
  kept.record = ensemble;
  announce_names();
  kept.state = kept.state == ensembles::State::healthy ? ensembles::State::progressing : kept.state;
  kept.stored_at = lane_.now();
  return {record_name(ensemble.name), ensemble_to_record(ensemble)};
}

void EnsembleController::store(const ensembles::Ensemble& ensemble, std::function<void()> done) {
  runner_.store(ensemble.name, change(ensemble), std::move(done));
}

// Orders come first, so that a member that is slow to answer does not delay them.
void EnsembleController::observe(const std::string& name, ports::Scope& scope,
                                 const std::function<void(Status)>& done) {
  if (!all_.contains(name)) {
    return done({});
  }
  Kept& kept = all_.at(name);
  reserve(kept);
  send_orders(kept);
  ensembles::View view;
  for (const auto& [id, news] : kept.news) {
    view.members[id] = {{},
                        {},
                        site_of(kept, id),
                        news.draining,
                        news.answer.restart,
                        news.answer.removed,
                        news.successor};
  }
  if (kept.watch == nullptr) {
    kept.watch = std::make_unique<EnsembleWatch>(lane_, network_);
  }
  kept.watch->look(kept.record, std::move(view),
                   scope.wrap([&kept, done](const ensembles::View& found) {
                     kept.view = found;
                     done({});
                   }));
}

operations::Decision EnsembleController::decide(const std::string& name,
                                                const operations::Progress& progress) {
  if (!all_.contains(name)) {
    return {.has_ended = true};
  }
  Kept& kept = all_.at(name);
  // Who has caught up is known from the second look on.
  const bool is_unsure = ++kept.looks == 1 || kept.watch->doubts_quorum();
  ensembles::Decision step = is_unsure
                                 ? ensembles::Decision{kept.state, kept.message}
                                 : ensembles::decide(kept.record, kept.view, callbacks_.planted);
  if (step.erase) {
    return erase(name);
  }
  operations::Decision decision;
  const ensembles::LockNeed need = ensembles::lock_need(kept.record, kept.view, step);
  if (!need.claim.locks.empty()) {
    decision.claims = {need.claim};
  }
  if (need.must_wait && !progress.holds(need.claim)) {
    const std::string wait = runner_.lock_wait(name);
    step = {.message = wait.empty() ? step.message : wait};
  }
  if (step.message != kept.message) {
    lane_.log().info("services", "ensemble {}: {}", name, step.message);
  }
  kept.state = step.state;
  kept.message = step.message;
  if (step.store) {
    decision.store = change(*step.store);
  } else if (step.reconfigure && kept.view.membership) {
    decision.actions = {reconfiguration(kept, *kept.view.membership, *step.reconfigure)};
  }
  const bool changes =
      kept.state != ensembles::State::healthy && lane_.now() - kept.stored_at < quick_looks_for;
  decision.again = is_unsure ? Duration()
                   : changes ? look_interval_changing
                             : look_interval_at_rest;
  return decision;
}

operations::Decision EnsembleController::erase(const std::string& name) {
  lane_.log().info("services", "ensemble {}: it is deleted", name);
  all_.erase(name);
  announce_names();
  return {.store = operations::Write{record_name(name), std::nullopt}, .has_ended = true};
}

operations::Action EnsembleController::reconfiguration(
    Kept& kept, const ensembles::Membership& from, const std::set<ensembles::MemberId>& voters) {
  const auto run = [this, &kept, from, voters](ports::Scope&,
                                               const operations::Action::Done& done) {
    kept.watch->reconfigure(kept.record, from, voters, [this, &kept, done](const std::string& why) {
      if (why.empty()) {
        return done(Bytes());
      }
      lane_.log().info("services", "ensemble {}: reconfig failed: {}", kept.record.name, why);
      done(Error{ErrorCode::refused, why});
    });
  };
  return {.name = "reconfigure", .run = run, .is_blocking = true};
}

std::vector<operations::Summary> EnsembleController::summaries() const {
  std::vector<operations::Summary> all;
  for (const auto& [name, kept] : all_) {
    const ensembles::Ensemble& ensemble = kept.record;
    const bool restarts =
        ensemble.restarting != 0 || std::ranges::any_of(ensemble.members, [&](const auto& one) {
          return one.restart != ensemble.restart;
        });
    if (restarts || kept.state == ensembles::State::progressing ||
        kept.state == ensembles::State::pending) {
      const char* kind = ensemble.removed    ? "ensemble deletion"
                         : !ensemble.founded ? "ensemble creation"
                         : restarts          ? "ensemble restart"
                                             : "ensemble change";
      const std::string wait = runner_.lock_wait(name);
      all.push_back({name, kind, name, "/" + name, "",
                     wait == kept.message ? "locking" : kept.message, wait});
    }
  }
  return all;
}

const core::Instance* EnsembleController::running_reservation(const Kept& kept,
                                                              ensembles::MemberId id) const {
  const auto app = apps_.apps().find(app_of_member(kept.record.name, id));
  if (app == apps_.apps().end() || app->second.removed || app->second.instances.size() != 1) {
    return nullptr;
  }
  const core::Instance& instance = app->second.instances.begin()->second;
  return instance.phase == core::Phase::running && instance.ports.size() == 3 ? &instance : nullptr;
}

std::optional<ensembles::Site> EnsembleController::site_of(const Kept& kept,
                                                           ensembles::MemberId id) const {
  const core::Instance* instance = running_reservation(kept, id);
  if (instance == nullptr) {
    return std::nullopt;
  }
  const auto known = agents_.find(instance->agent_id);
  const AgentFacts facts = known == agents_.end() ? AgentFacts() : known->second;
  const auto port = [instance](std::size_t i) {
    return static_cast<std::uint16_t>(instance->ports[i]);
  };
  return ensembles::Site{instance->agent_id,
                         instance->agent_name,
                         facts.address.empty() ? instance->host : facts.address,
                         instance->host,
                         facts.zone,
                         port(0),
                         port(1),
                         port(2)};
}

// New members are placed one after the other, each apart from those before.
void EnsembleController::reserve(Kept& kept) {
  const ensembles::Ensemble& ensemble = kept.record;
  std::set<std::string> wanted;
  bool places_one = false;
  for (const ensembles::Member& member : ensemble.members) {
    if (member.is_placed() || !std::exchange(places_one, true)) {
      wanted.insert(app_of_member(ensemble.name, member.id));
      reserve(kept, member);
    }
  }
  core::Deploy change;
  const std::string prefix = ensemble.name + "/";
  for (auto app = apps_.apps().lower_bound(prefix);
       app != apps_.apps().end() && app->first.starts_with(prefix); ++app) {
    if (core::ensemble_of(app->second.app) == ensemble.name && !app->second.removed &&
        !wanted.contains(app->first)) {
      change.removed.push_back(app->first);
    }
  }
  if (!change.removed.empty()) {
    deploy(std::move(change));
  }
}

void EnsembleController::reserve(Kept& kept, const ensembles::Member& member) {
  MemberNews& news = kept.news[member.id];
  const Instant now = lane_.now();
  news.unplaced_since = news.unplaced_since.value_or(now);
  const Duration waited = now - *news.unplaced_since;
  const bool has_zones = std::ranges::any_of(
      kept.record.members, [](const ensembles::Member& one) { return !one.site.zone.empty(); });
  const Duration for_zone = has_zones ? spread_patience : Duration();
  core::App wanted = reservation_of(kept.record, member,
                                    waited < for_zone                     ? Spread::zone
                                    : waited < for_zone + spread_patience ? Spread::machine
                                                                          : Spread::agent);
  const auto found = apps_.apps().find(wanted.name);
  core::Deploy change;
  if (found == apps_.apps().end()) {
    if (!news.refusal.empty() && now - news.deployed_at < deploy_retry) {
      return;
    }
    change.apps = {wanted};
  } else {
    const core::Core::Entry& entry = found->second;
    const core::App& app = entry.app;
    const bool is_over =
        entry.instances.empty() || core::is_over(entry.instances.begin()->second.phase);
    const bool is_resized = std::tie(app.cpus_milli, app.mem_milli, app.disk_milli) !=
                            std::tie(wanted.cpus_milli, wanted.mem_milli, wanted.disk_milli);
    const bool waits_elsewhere = entry.tasks_on.empty() && app.constraints != wanted.constraints;
    const bool runs_elsewhere =
        member.is_placed() && !entry.tasks_on.empty() &&
        (!entry.tasks_on.contains(member.site.agent_id) ||
         entry.instances.begin()->second.ports != ports_of_site(member.site));
    if (entry.removed || !(waits_elsewhere || runs_elsewhere || is_resized ||
                           (is_over && now - news.deployed_at >= deploy_retry))) {
      return;
    }
    change.removed = {wanted.name};  // the next look makes it anew
  }
  news.deployed_at = now;
  requests_[(next_request_ + 1) | of_ensembles] = {kept.record.name, member.id};
  deploy(std::move(change));
}

void EnsembleController::deploy(core::Deploy change) {
  change.now = lane_.now();
  change.request = ++next_request_ | of_ensembles;
  change.id = to_string(lane_.entropy().uuid());
  change.at_ms = std::max(lane_.wall().millis, apps_.next_version_ms());
  change.force = true;
  change.passing = true;
  callbacks_.submit(change);
}

void EnsembleController::on_reply(const core::Reply& reply) {
  const auto request = requests_.extract(reply.request);
  const auto kept = request ? all_.find(request.mapped().first) : all_.end();
  if (kept != all_.end()) {
    kept->second.news[request.mapped().second].refusal = reply.error;
  }
}

void EnsembleController::send_orders(Kept& kept) {
  const ensembles::Ensemble& ensemble = kept.record;
  const auto send = [&](const ensembles::Member& member, const mesos::MemberOrder& order) {
    MemberNews& news = kept.news[member.id];
    const std::string text = mesos::to_text(order);
    const bool is_obeyed = !order.removes && news.answer.restart == order.restart;
    if (text != news.ordered ||
        lane_.now() - news.ordered_at >= (is_obeyed ? order_refresh : order_retry)) {
      news.ordered = text;
      news.ordered_at = lane_.now();
      callbacks_.send(member.site.agent_id, text);
      if (order.removes) {
        send_to_neighbours(member, order);
      }
    }
  };
  for (const ensembles::Member& member : ensemble.members) {
    if (member.is_placed() && ensembles::may_start(ensemble) && !ensemble.removed) {
      mesos::MemberOrder order =
          order_for(ensemble, member, callbacks_.digest_of("super:" + ensemble.password));
      const core::Instance* reservation = running_reservation(kept, member.id);
      order.task = reservation == nullptr ? "" : reservation->task_id;
      send(member, order);
    }
  }
  for (const ensembles::Member& member : ensemble.retired) {
    mesos::MemberOrder order;
    order.key = key_of_member(ensemble, member.id);
    order.removes = true;
    send(member, order);
  }
  std::erase_if(kept.news, [&ensemble](const auto& one) {
    return ensemble.find(one.first) == nullptr &&
           !std::ranges::contains(ensemble.retired, one.first, &ensembles::Member::id);
  });
}

// Its agent may have come back under a new id.
void EnsembleController::send_to_neighbours(const ensembles::Member& member,
                                            const mesos::MemberOrder& order) {
  for (const auto& [id, facts] : agents_) {
    if (id != member.site.agent_id && facts.address == member.site.address) {
      callbacks_.send(id, mesos::to_text(order));
    }
  }
}

void EnsembleController::on_message(const std::string& agent_id, const std::string& data) {
  const auto answer = mesos::member_answer_from(data);
  if (!answer) {
    return;
  }
  const auto sender = agents_.find(agent_id);
  const bool has_it = sender != agents_.end() && (answer->restart || answer->was_here);
  for (auto& [name, kept] : all_) {
    for (const auto* members : {&kept.record.members, &kept.record.retired}) {
      for (const ensembles::Member& member : *members) {
        const bool is_its_agent = member.site.agent_id == agent_id;
        if ((is_its_agent || (has_it && sender->second.address == member.site.address)) &&
            answer->key == key_of_member(kept.record, member.id)) {
          kept.news[member.id].answer = *answer;
          kept.news[member.id].successor = is_its_agent ? "" : agent_id;
        }
      }
    }
  }
}

std::optional<core::Event> EnsembleController::without_members_ports(
    const core::Event& event) const {
  const auto* offers = std::get_if<core::Offers>(&event);
  if (offers == nullptr || all_.empty()) {
    return std::nullopt;
  }
  std::map<std::string, std::vector<std::uint32_t>> held;  // by agent
  for (const auto& [name, kept] : all_) {
    for (const auto* members : {&kept.record.members, &kept.record.retired}) {
      for (const ensembles::Member& member : *members) {
        const auto app = apps_.apps().find(app_of_member(name, member.id));
        if (app == apps_.apps().end() || app->second.removed || !app->second.app.ports_required) {
          std::ranges::copy(ports_of_site(member.site),
                            std::back_inserter(held[member.site.agent_id]));
        }
      }
    }
  }
  core::Offers rest = *offers;
  for (core::Offer& offer : rest.offers) {
    for (const std::uint32_t port : held[offer.agent_id]) {
      core::remove_port(port, &offer.ports);
    }
  }
  return rest;
}

void EnsembleController::hear(const core::Event& event) {
  if (const auto* offers = std::get_if<core::Offers>(&event)) {
    for (const core::Offer& offer : offers->offers) {
      const auto zone = offer.traits.find("@zone");
      agents_[offer.agent_id] = {offer.address, zone == offer.traits.end() ? "" : zone->second};
      if (!core::is_cordoned(offer)) {
        note_agent(offer.agent_id, false);
      }
    }
  } else if (const auto* leave = std::get_if<core::Leave>(&event)) {
    note_agent(leave->agent_id, true);
  } else if (const auto* update = std::get_if<core::Update>(&event);
             update != nullptr && update->drained) {
    note_agent(update->agent_id, true);
  }
}

void EnsembleController::note_agent(const std::string& agent_id, bool draining) {
  for (auto& [name, kept] : all_) {
    for (const ensembles::Member& member : kept.record.members) {
      if (member.site.agent_id != agent_id) {
        continue;
      }
      MemberNews& news = kept.news[member.id];
      if (draining) {
        news.draining_since = lane_.now();
        runner_.wake(name);
      }
      if (draining || lane_.now() - news.draining_since > offer_delay_max) {
        news.draining = draining;
      }
    }
  }
}

}  // namespace synod::services
