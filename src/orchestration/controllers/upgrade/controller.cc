#include "orchestration/controllers/upgrade/controller.h"

#include <fmt/format.h>

#include <algorithm>

#include "coordination/election/election.h"
#include "orchestration/master/views/health.h"
#include "orchestration/rights/keeper.h"
#include "platform/access/digest.h"
#include "platform/ports/entropy.h"

namespace synod::upgrade {
namespace {

constexpr char upgrade_node[] = "upgrade";
constexpr std::size_t waiting_max = 100;
constexpr std::size_t note_size_max = 300;

operations::Claim voters_claim() {
  return {upgrade_node, "the upgrade of the cluster", {operations::cluster_voters_lock()}};
}

}  // namespace

Controller::Controller(const master::ExtensionHost& host, const master::Options& options,
                       const nodes::Controller& nodes)
    : host_(host),
      nodes_(nodes),
      ip_(options.listen.host),
      store_(host.lane, host.session,
             {options.zk.path + rights::records_path, election::private_acl_for(options.zk)}),
      runner_({host.lane, store_, host.is_leading}, upgrade_node, *this) {
  runner_.lead(store_, {upgrade_node});
}

void Controller::submit(Request request) {
  if (waiting_.size() >= waiting_max) {
    return request.reply(http::error_response(503, "too many requests are waiting"));
  }
  waiting_.push_back(std::move(request));
  runner_.wake(upgrade_node);
}

void Controller::show(const Reply& reply) {
  reply(is_known_ ? document() : http::error_response(503, "the upgrade's record is being read"));
}

void Controller::begin(const Upgrade& wanted, const Reply& reply) {
  submit({[wanted, this](Upgrade& upgrade) { return check_start(wanted, upgrade); }, reply});
}

Status Controller::check_start(const Upgrade& wanted, Upgrade& upgrade) const {
  const bool undoes = wanted.is_rollback && wanted.size == 0;
  if (undoes && upgrade.id.empty()) {
    return Error{ErrorCode::refused, "there has been no upgrade; name the package to return to"};
  }
  // A rollback replaces an upgrade that is paused. A node that still installs finishes that first.
  if (upgrade.is_running() && (upgrade.is_rollback || !wanted.is_rollback)) {
    if (upgrade.is_rollback != wanted.is_rollback || (!undoes && upgrade.sha256 != wanted.sha256)) {
      return Error{ErrorCode::refused,
                   "the upgrade to " + upgrade.file +
                       " is under way; to end it: synod cluster upgrade --cancel"};
    }
    upgrade.is_canary |= wanted.is_canary;
    upgrade.batch = wanted.batch > 0 ? wanted.batch : upgrade.batch;
    return {};
  }
  if (!view_.problem.empty() && !wanted.is_rollback) {
    return Error{ErrorCode::refused, "an upgrade needs a healthy control plane: " + view_.problem};
  }
  const Upgrade last = std::exchange(upgrade, wanted);
  if (undoes) {
    upgrade.sha256 = last.sha256;
    upgrade.file = last.size == 0 ? last.file : "the release before " + last.file;
  }
  auto& known = upgrade.known_conditions.emplace();
  for (const auto& [key, cause] : view_.conditions) {
    known.insert(key);
  }
  upgrade.id = fmt::format("{:016x}", host_.lane.entropy().next());
  // The release that is undone may be unable to take a backup.
  upgrade.step = wanted.is_rollback ? Step::distribute : Step::backup;
  upgrade.unhealthy_apps = view_.unhealthy_apps;
  // What the first attempt has broken must stop this one too, until `--cancel` accepts it.
  if (!wanted.is_rollback && !last.is_rollback && last.sha256 == wanted.sha256 &&
      !last.is_dismissed && last.known_conditions &&
      (last.step == Step::halted || last.is_canary)) {
    upgrade.known_conditions = last.known_conditions;
    upgrade.unhealthy_apps = last.unhealthy_apps;
  }
  if (upgrade.batch == 0) {
    upgrade.batch = std::max<std::int64_t>(1, std::ssize(view_.nodes) / 10);
  }
  for (const auto& [host, seen] : view_.nodes) {
    upgrade.nodes[host] = {names_.at(host), seen.is_up ? NodeState::pending : NodeState::skipped,
                           seen.is_up ? "" : "it was down", seen.backup_at};
  }
  return {};
}

void Controller::cancel(const std::string& by, const Reply& reply) {
  const auto change = [by](Upgrade& upgrade) {
    if (upgrade.is_running()) {
      upgrade.step = Step::halted;
      upgrade.failure = "cancelled by " + by;
    }
    upgrade.is_dismissed = upgrade.step == Step::halted;
    return Status();
  };
  submit({change, reply});
}

http::Response Controller::document() const {
  json::Value all = to_json(stored_);
  all.set("waits_for", waits_for_);
  if (stored_.step < Step::install && !has_package()) {
    all.set("upload_from", std::ssize(package_));
  }
  return http::json_response(200, json::to_string(all));
}

// A piece that is not the next one is ignored: the answer says which is.
http::Response Controller::add_piece(std::string_view id, std::size_t offset,
                                     std::string_view piece) {
  if (!is_known_) {
    return http::error_response(503, "the upgrade's record is being read");
  }
  if (id == stored_.id && stored_.step < Step::install && offset == package_.size() &&
      !has_package()) {
    package_ += piece;
    if (std::ssize(package_) >= stored_.size &&
        (!has_package() || access::to_hex(access::sha256(package_)) != stored_.sha256)) {
      package_.clear();
      return http::error_response(400, "the package does not have the stated size and SHA-256");
    }
  }
  return document();
}

http::Response Controller::piece_at(std::string_view id, std::size_t offset) const {
  if (id != stored_.id || !has_package() || offset >= package_.size()) {
    return http::error_response(404, "there is no such piece of a package");
  }
  return {200, {{"Content-Type", "application/octet-stream"}}, package_.substr(offset, piece_size)};
}

json::Value Controller::exchange(const std::string& host, const json::Value& report) {
  const auto node = stored_.nodes.find(host);
  if (!stored_.is_running() || node == stored_.nodes.end()) {
    return is_known_ ? json::Value::object({{"id", ""}}) : json::Value();
  }
  if (!report.is_null()) {
    reports_[host] = report;
  }
  const NodeState state = node->second.state;
  const auto seen = view_.nodes.find(host);
  return json::Value::object(
      {{"id", stored_.id},
       {"sha256", stored_.sha256},
       {"size", stored_.size},
       {"rollback", stored_.is_rollback},
       {"registered", seen != view_.nodes.end() && seen->second.is_up},
       {"fetch", state == NodeState::pending && stored_.step == Step::distribute && has_package()},
       {"install", state == NodeState::installing}});
}

bool Controller::wants_backup_at(const std::string& host) const {
  const auto node = stored_.nodes.find(host);
  const auto report = nodes_.reports.find(host);
  return stored_.step == Step::backup && has_package() && node != stored_.nodes.end() &&
         report != nodes_.reports.end() && report->second.backup_at <= node->second.backup_at;
}

std::vector<operations::Summary> Controller::summaries() const {
  const bool has_halted = stored_.step == Step::halted && !stored_.is_dismissed;
  if (!stored_.is_running() && !has_halted) {
    return {};
  }
  using State = operations::Summary::State;
  return {{stored_.id, "upgrade", "the cluster", "/", stored_.by, name_of(stored_.step), waits_for_,
           has_halted ? State::failed : State::running, stored_.failure}};
}

std::vector<master::Problem> Controller::problems() const {
  std::vector<master::Problem> all;
  if (stored_.step == Step::halted && !stored_.is_dismissed) {
    all.push_back({"UpgradeHalted",
                   fmt::format("the upgrade to {} has halted: {}", stored_.file, stored_.failure),
                   stored_.id, "/"});
  }
  for (const auto& [host, node] : stored_.nodes) {
    if (stored_.is_running() && node.state == NodeState::installing && view_.nodes.contains(host) &&
        !view_.nodes.at(host).is_up) {
      all.push_back(
          {"NodeUpgrading", node.name + " is down because it is being upgraded", node.name});
    }
  }
  return all;
}

void Controller::observe_conditions(const master::Moment& moment) {
  view_.problem = moment.apps->is_known ? "" : "no app scheduler reports the health of apps";
  for (const conditions::Condition& one : master::conditions_of(moment)) {
    // The rollout knows which nodes it has skipped. No release causes a team's wrong route.
    const bool is_node_down = one.code == "AgentUnresponsive" || one.code == "AgentUnreachable";
    if (one.kind == "app") {
      view_.unhealthy_apps.insert(one.object);
    } else if (one.degrades && !is_node_down && (one.kind == "cluster" || one.kind == "node")) {
      view_.conditions[one.key()] = one.cause;
    }
  }
}

void Controller::observe(const std::string& /*subject*/, ports::Scope& scope,
                         const Observed& done) {
  const auto take = scope.wrap([this, done](const master::Moment& moment) {
    const nodes::NodeRound* round = nodes_.last_round();
    if (round == nullptr) {
      return done(Error{ErrorCode::unreachable, "the node controller is starting"});
    }
    view_ = {round->view.now, {}, {}, ""};
    observe_conditions(moment);
    observe_nodes(*round);
    done({});
  });
  using Record = operations::VersionedStore::Record;
  store_.get(upgrade_node, scope.wrap([this, take, done](const Result<Record>& record) {
    auto stored = !record           ? record.error()
                  : record->version ? decode_upgrade(record->data)
                                    : Upgrade();
    if (!stored) {
      return done(stored.error());
    }
    stored_ = *std::move(stored);
    version_ = record->version;
    is_known_ = true;
    std::ranges::move(std::exchange(waiting_, {}), std::back_inserter(taken_));
    stored_.is_running() || !taken_.empty() ? host_.assess(take) : done({});
  }));
}

void Controller::observe_nodes(const nodes::NodeRound& round) {
  names_.clear();
  for (const auto& [host, machine] : round.stored.records.machines) {
    names_[host] = machine.name.empty() ? host : machine.name;
  }
  for (const auto& [host, node] : round.stored.records.nodes) {
    if (!node.is_vacated) {
      names_.try_emplace(host, host);
      view_.nodes[host].is_control_plane = true;
    }
  }
  for (const auto& agent : round.picture->view->agents) {
    names_.try_emplace(agent->info->ip, agent->info->hostname);
    view_.nodes[agent->info->ip].is_up |= agent->state == master::core::AgentView::State::connected;
  }
  for (const auto& [host, name] : names_) {
    NodeView& seen = view_.nodes[host];
    const auto last = nodes_.reports.find(host);
    seen.leads = host == ip_;
    seen.is_up &= last != nodes_.reports.end();
    seen.backup_at = last == nodes_.reports.end() ? WallTime() : last->second.backup_at;
    if (nodes::server_at(round.view, host) != nullptr &&
        !(seen.is_up && nodes::works(round.view, host))) {
      view_.problem = "the servers of " + name + " are not all up";
    }
    if (const auto report = reports_.find(host); report != reports_.end()) {
      const json::Value& said = report->second;
      seen.state = said["id"].as_string() != stored_.id
                       ? NodeState::pending
                       : node_state_named(said["state"].as_string());
      seen.note = said["note"].as_string().substr(0, note_size_max);
    }
  }
}

operations::Decision Controller::decide(const std::string& /*subject*/,
                                        const operations::Progress& progress) {
  view_.has_package = has_package();
  view_.holds_voters = progress.holds(voters_claim());
  Next next = upgrade::decide(stored_, view_, timers_);
  for (Request& request : taken_) {
    request.outcome = request.change(next.upgrade);
  }
  operations::Decision decision;
  if (next.upgrade != stored_) {
    decision.store = {upgrade_node, json::to_string(to_json(next.upgrade)), version_};
  }
  if (next.upgrade.is_running()) {
    decision.again = Duration::seconds(1);
    decision.claims.assign(next.needs_voters ? 1 : 0, voters_claim());
  }
  decision.stored = [this, next] {
    if (next.upgrade.id != stored_.id || next.upgrade.step >= Step::install) {
      Bytes().swap(package_);
    }
    if (next.upgrade.step != stored_.step) {
      host_.lane.log().info("upgrade", "{}: {} {}", next.upgrade.file, name_of(next.upgrade.step),
                            next.upgrade.failure);
      reports_.clear();
    }
    stored_ = next.upgrade;
    waits_for_ = stored_.is_running() ? next.waits_for : "";
    for (const Request& one : std::exchange(taken_, {})) {
      one.reply(one.outcome ? document() : http::error_response(409, one.outcome.error().message));
    }
  };
  return decision;
}

void Controller::on_failure(const std::string& /*subject*/, const Error& error) {
  for (auto* list : {&taken_, &waiting_}) {
    for (const Request& one : std::exchange(*list, {})) {
      one.reply(http::error_response(503, error.message));
    }
  }
}

}  // namespace synod::upgrade
