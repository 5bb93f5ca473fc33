#include "orchestration/controllers/nodes/node_controller.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>

#include "coordination/coordinator/config/zoo_config.h"
#include "coordination/election/election.h"
#include "network/names/core/subnets.h"
#include "orchestration/controllers/nodes/machines.h"
#include "orchestration/controllers/nodes/node_status.h"
#include "orchestration/rights/keeper.h"

namespace synod::nodes {
namespace {

constexpr Duration round_interval = Duration::seconds(1);
constexpr Duration operation_interval = Duration::millis(200);
constexpr Duration round_age_max = Duration::seconds(20);
constexpr Duration report_life_min = Duration::seconds(8);
constexpr Duration report_life_each = Duration::millis(60);
constexpr std::size_t waiting_requests_max = 1000;
constexpr char control_plane_operation[] = "@control-plane";

std::int64_t members_version_in(std::string_view text) {
  constexpr std::string_view key = "version=";
  std::int64_t version = 0;
  if (const std::size_t at = text.rfind(key); at != std::string_view::npos) {
    std::from_chars(text.data() + at + key.size(), text.data() + text.size(), version, 16);
  }
  return version;
}

// As `synod join` writes it; an observer's election port marks a reservation
// (docs/decisions/consensus.md).
std::string line_of(const Server& server) {
  const auto at = [&server](std::uint16_t port) {
    return ports::to_string(ports::HostPort{server.host, port});
  };
  return fmt::format("server.{}={}:{};;{}", server.number, at(node_peer_port),
                     server.votes ? "3888:participant" : "3889:observer", at(2181));
}

ports::HostPort client_address_of(const coordinator::ServerLine& server, bool by_tls) {
  const auto& client = by_tls ? server.secure_client : server.client;
  const bool is_any = !client || client->host == "0.0.0.0" || client->host == "::";
  return {is_any ? server.peer.host : client->host, client ? client->port : std::uint16_t{2181}};
}

void observe_agents(const Records& records, const master::core::View& all, View* view) {
  using State = master::core::AgentView::State;
  if (records.operations.empty()) {
    return;
  }
  for (const auto& agent : all.agents) {
    if (records.operations.contains(agent->id.value)) {
      view->agents[agent->id.value] = {
          agent->state == State::recovered ? Agent::State::recovering : Agent::State::up,
          agent->drain.has_value(), agent->tasks.size()};
    }
  }
  for (const auto& lost : all.unreachable) {
    view->agents.try_emplace(lost.id.value, Agent{Agent::State::unreachable});
  }
}

std::vector<SeenAgent> seen_agents(const master::core::View& all) {
  std::vector<SeenAgent> seen;
  for (const auto& agent : all.agents) {
    const master::core::AgentInfo& info = *agent->info;
    Machine says{"", agent->id.value, master::core::shown_name(info), info.region, info.zone};
    for (const auto& attribute : info.attributes) {
      const auto* text = std::get_if<std::string>(&attribute.value);
      if (attribute.name == names::core::subnet_attribute && text != nullptr) {
        says.subnet = *text;
      }
    }
    seen.push_back({info.ip, says, agent->state == master::core::AgentView::State::connected});
  }
  for (const auto& lost : all.unreachable) {
    seen.push_back({lost.ip, {"", lost.id.value, lost.name}});
  }
  return seen;
}

// A drain loses no data, so it needs none.
std::optional<operations::Claim> claim_of(const Operation& operation) {
  if (!operation.removes || operation.agent.empty()) {
    return std::nullopt;
  }
  return operations::Claim{operation.agent,
                           "the removal of " + operation.name,
                           {operations::node_lock(operation.agent)}};
}

}  // namespace

std::string host_of_address(const std::string& address) {
  return ports::parse_host_port(address, 0).value_or(ports::HostPort{}).host;
}

Controller::Controller(const master::ExtensionHost& host, ports::Network& network,
                       const master::Options& options, std::shared_ptr<ClusterCa> ca)
    : host_(host),
      network_(network),
      zk_(options.zk),
      ca_(std::move(ca)),
      health_(host, network, options),
      peer_check_(host.lane, network, options.tls),
      store_(host.lane, host.session,
             {zk_.path + rights::records_path, election::private_acl_for(zk_), options.planted}),
      runner_({host.lane, store_, host.is_leading, options.planted}, "nodes", *this) {
  runner_.lead(store_, {nodes_node});
}

const NodeRound* Controller::last_round() const {
  return last_ && host_.is_leading() && host_.lane.now() - last_->view.now < round_age_max
             ? &*last_
             : nullptr;
}

void Controller::submit(Request request, Reply reply) {
  if (waiting_.size() >= waiting_requests_max) {
    reply(http::error_response(503, "too many requests about nodes are waiting"));
    return;
  }
  waiting_.push_back({std::move(request), std::move(reply)});
  runner_.wake(nodes_node);
}

std::string Controller::note_of(const std::string& key) const {
  const auto check = checks_.find(key);
  if (check == checks_.end()) {
    return "";
  }
  const auto operation = round_.stored.records.operations.find(key);
  const bool leaves = operation != round_.stored.records.operations.end() &&
                      operation->second.step == Operation::Step::leave_ensemble;
  const std::string wait = runner_.lock_wait(leaves ? control_plane_operation : key);
  return !wait.empty() ? wait : check->second.is_done ? steps_.at(key).note : check->second.note;
}

std::set<std::string> Controller::moving(const std::string& key) const {
  const auto step = steps_.find(key);
  return step == steps_.end() ? std::set<std::string>() : step->second.moving;
}

std::vector<operations::Summary> Controller::summaries() const {
  const NodeRound* round = last_round();
  auto all = round == nullptr ? std::vector<operations::Summary>() : summaries_of(*this, *round);
  for (const operations::Controller* other : other_operations) {
    std::ranges::move(other->summaries(), std::back_inserter(all));
  }
  return all;
}

void Controller::observe(const std::string& /*subject*/, ports::Scope& scope,
                         const Observed& done) {
  using Record = operations::VersionedStore::Record;
  store_.get(nodes_node, scope.wrap([this, &scope, done](const Result<Record>& record) {
    auto stored = !record           ? record.error()
                  : record->version ? decode_nodes(record->data)
                                    : StoredNodes();
    if (!stored) {
      return done(stored.error());
    }
    round_ = {*std::move(stored), {}, {}, {}};
    version_ = record->version;
    round_.stored.is_idle() && waiting_.empty() && !last_ ? done({}) : read_members(scope, done);
  }));
}

// After the records, so that it is at least as new as they are.
void Controller::read_members(ports::Scope& scope, const Observed& done) {
  store_.get_members(scope.wrap([this, &scope, done](const zkclient::Answer<zkclient::Data>& data) {
    if (!data && data.error().code != zkwire::Code::no_node &&
        data.error().code != zkwire::Code::no_auth) {
      return done(Error{ErrorCode::io, zkclient::to_string(data.error())});
    }
    round_.members = data ? data->data : "";
    probe(scope, done);
  }));
}

// Only the first look at a list of servers is waited for: a dead one answers late.
void Controller::probe(ports::Scope& scope, const Observed& done) {
  const auto members = coordinator::parse_members(round_.members).value_or({}).servers;
  zkclient::ConnectString connect = zk_;
  connect.roster = nullptr;
  connect.servers.clear();
  for (const coordinator::ServerLine& server : members) {
    if (server.client || server.secure_client) {
      connect.servers.push_back(client_address_of(server, zk_.tls.enabled()));
    }
  }
  if (coordinators_ == nullptr || connect.servers != probed_) {
    probed_ = connect.servers;
    coordinators_ = std::make_unique<master::Coordinators>(host_.lane, network_, connect);
    has_probed_ = false;
  }
  auto go_on = scope.wrap([this, &scope, done, members] {
    has_probed_ = true;
    for (const coordinator::ServerLine& server : members) {
      const auto& all = coordinators_->last();
      const auto seen = std::ranges::find(all, client_address_of(server, zk_.tls.enabled()),
                                          &master::CoordinatorView::endpoint);
      // Of one that cannot be asked, the ensemble itself judges whether a change keeps a quorum.
      const bool serves = seen == all.end() || seen->state == "leader" ||
                          seen->state == "follower" || seen->state == "observer";
      round_.view.servers.push_back({coordinator::number_of(server.id),
                                     server.peer.port == node_peer_port ? server.peer.host : "",
                                     !server.observer, serves});
    }
    host_.look(scope.wrap([this, done](std::shared_ptr<const master::Picture> picture) {
      round_.picture = std::move(picture);
      observe_servers();
      done({});
    }));
  });
  // A master that has had no rounds for a while knows nothing recent.
  if (has_probed_ && last_ && host_.lane.now() - last_->view.now < round_interval * 3) {
    coordinators_->look(round_interval / 2, [] {});
    go_on();
  } else {
    coordinators_->look(Duration(), go_on);
  }
}

void Controller::observe_servers() {
  View& view = round_.view;
  view.now = host_.lane.now();
  view.wall = host_.lane.wall();
  for (const master::Identity& one : round_.picture->masters) {
    view.masters.insert(one.ip);
  }
  for (const master::Server& one : round_.picture->schedulers) {
    view.schedulers.insert(host_of_address(one.address));
  }
  const Duration life = report_life_min + report_life_each * std::ssize(reports);
  std::erase_if(reports, [&](const auto& report) { return view.now - report.second.at > life; });
  for (const auto& [host, report] : reports) {
    view.reporting.insert(host);
  }
}

operations::Decision Controller::decide(const std::string& /*subject*/,
                                        const operations::Progress& progress) {
  operations::Decision decision;
  if (round_.picture == nullptr) {
    is_idle_ = true;
    return decision;
  }
  const StoredNodes before = round_.stored;
  if (before.records.is_managed) {
    health_.update(*round_.picture, round_.view);
    round_.subnet_conflicts =
        track_machines(round_.stored, seen_agents(*round_.picture->view), round_.view.now, timers_);
  }
  taken_ = std::exchange(waiting_, {});
  std::vector<http::Response> responses;
  responses.reserve(taken_.size());
  for (const Waiting& one : taken_) {
    responses.push_back(one.request(round_));
  }
  observe_agents(round_.stored.records, *round_.picture->view, &round_.view);
  review_operations(progress);
  const Decision next = nodes::decide(round_.stored.records, round_.view, timers_);
  add_steps(next, progress, &decision);
  if (next.reconfiguration) {
    add_reconfiguration(*next.reconfiguration, &decision);
  }
  round_.stored.records = next.records;
  if (round_.stored != before) {
    decision.store = {nodes_node, encode_nodes(round_.stored), version_};
  }
  decision.stored = [this, responses = std::move(responses)] {
    last_ = round_;
    is_idle_ = round_.stored.is_idle();
    const std::vector<Waiting> taken = std::exchange(taken_, {});
    for (std::size_t i = 0; i < taken.size(); ++i) {
      taken[i].reply(responses[i]);
    }
  };
  if (!round_.stored.is_idle()) {
    decision.again = next.records.operations.empty() ? round_interval : operation_interval;
  }
  return decision;
}

// Tells the core which steps are done, and ends the operations that were refused.
void Controller::review_operations(const operations::Progress& progress) {
  const StepContext context{host_, ca_.get(), peer_check_, *round_.picture, progress.outcomes};
  checks_.clear();
  steps_.clear();
  auto& all = round_.stored.records.operations;
  for (const auto& [key, operation] : all) {
    const auto claim = claim_of(operation);
    const Sequence& checks = checks_[key] =
        !claim || progress.holds(*claim) ? checks_of(operation, context) : Sequence();
    const Sequence& step = steps_[key] = step_of(operation, context);
    if (!checks.is_done) {
      round_.view.unchecked.insert(key);
    }
    if (step.is_done) {
      round_.view.confirmed.insert(key);
    }
    refusals_.erase(key);
    if (const std::string& why = checks.refusal.empty() ? step.refusal : checks.refusal;
        !why.empty()) {
      host_.lane.log().warning("nodes", "gave up the drain or removal of {}: {}", operation.name,
                               why);
      refusals_[key] = why;
    }
  }
  std::erase_if(all, [this](const auto& one) { return refusals_.contains(one.first); });
}

void Controller::add_steps(const Decision& next, const operations::Progress& progress,
                           operations::Decision* decision) const {
  for (const auto& [key, operation] : next.records.operations) {
    if (auto claim = claim_of(operation)) {
      decision->claims.push_back(*std::move(claim));
    }
    if (operation != round_.stored.records.operations.at(key)) {
      continue;
    }
    std::ranges::copy(checks_.at(key).actions, std::back_inserter(decision->actions));
    // What has begun continues while the core waits, or stores the step of another operation.
    const bool is_due = std::ranges::contains(next.steps, key);
    std::ranges::copy_if(steps_.at(key).actions, std::back_inserter(decision->actions),
                         [&](const operations::Action& one) {
                           return is_due || progress.outcomes.contains(one.name);
                         });
  }
}

// Replacing a dead node never waits for a lock.
void Controller::add_reconfiguration(const Reconfiguration& change,
                                     operations::Decision* decision) {
  if (std::ranges::any_of(round_.view.servers, [&change](const Server& one) {
        return one.votes && one.serves && std::ranges::contains(change.leaving, one.number);
      })) {
    decision->claims.push_back({control_plane_operation,
                                "the change of the control plane",
                                {operations::cluster_voters_lock()}});
  }
  std::vector<std::string> lines(change.joining.size());
  std::ranges::transform(change.joining, lines.begin(), line_of);
  const std::string joining = fmt::format("{}", fmt::join(lines, ","));
  const std::string leaving = fmt::format("{}", fmt::join(change.leaving, ","));
  const std::int64_t version = members_version_in(round_.members);
  const auto run = [=, this](ports::Scope&, const operations::Action::Done& done) {
    store_.reconfigure(joining, leaving, version, [=, this](const auto& answer) {
      const zkwire::Code code = answer ? zkwire::Code::ok : answer.error().code;
      reconfiguration_problem_ = code == zkwire::Code::no_auth
                                     ? "the masters may not change the ensemble's members"
                                 : code == zkwire::Code::reconfig_disabled
                                     ? "the coordinators' zoo.cfg does not set reconfigEnabled=true"
                                     : "";
      if (!answer) {
        return done(Error{ErrorCode::refused, zkclient::to_string(answer.error())});
      }
      host_.lane.log().info("nodes", "reconfigured the ensemble: add [{}], remove [{}]", joining,
                            leaving);
      done(Bytes());
    });
  };
  decision->actions.push_back({"reconfigure", run, control_plane_operation, true});
}

// Every request may be repeated.
void Controller::on_failure(const std::string& /*subject*/, const Error& error) {
  for (auto* list : {&taken_, &waiting_}) {
    for (const Waiting& one : std::exchange(*list, {})) {
      one.reply(http::error_response(503, "the node records are not available: " + error.message));
    }
  }
  is_idle_ = false;
}

}  // namespace synod::nodes
