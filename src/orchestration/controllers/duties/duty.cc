#include "orchestration/controllers/duties/duty.h"

#include <algorithm>

#include "coordination/election/election.h"
#include "orchestration/controllers/nodes/node_routes.h"
#include "orchestration/rights/keeper.h"

namespace synod::duties {
namespace {

constexpr std::size_t waiting_max = 100;
constexpr std::size_t body_size_max = 65'536;
// Nodes of a large cluster report less often.
constexpr std::int64_t report_life_ms_min = 6000;
constexpr std::int64_t report_life_ms_each = 60;

std::string why_malformed(const json::Value& body, const json::Value& shape) {
  for (const auto& [name, value] : body.members()) {
    if (value.kind() != shape[name].kind()) {
      return "unknown or invalid field \"" + name + "\"";
    }
  }
  return body.is_object() ? "" : "the body must be a JSON object of at most 64 KiB";
}

}  // namespace

std::string name_at(const nodes::NodeRound& round, const std::string& host) {
  const auto& machines = round.stored.records.machines;
  const auto found = machines.find(host);
  return found == machines.end() || found->second.name.empty() ? host : found->second.name;
}

Duty::Duty(const master::ExtensionHost& host, const master::Options& options,
           const nodes::Controller& nodes, std::string name)
    : host_(host),
      nodes_(nodes),
      name_(std::move(name)),
      store_(host.lane, host.session,
             {options.zk.path + rights::records_path, election::private_acl_for(options.zk)}),
      runner_({host.lane, store_, host.is_leading}, name_, *this) {
  runner_.lead(store_, {name_});
  host.router.add("GET", "/synod/v1/" + name_, {access::Right::see, access::Where::behind},
                  host.relayed_to_leader([this](const http::Request& request, http::Responder to) {
                    to.respond(show(request.pass));
                  }));
}

http::Response Duty::show(const access::Pass& pass) const {
  const nodes::NodeRound* round = nodes_.last_round();
  if (nodes_.is_idle() || (round != nullptr && !round->stored.records.is_managed)) {
    return http::error_response(404, "this cluster does not manage its nodes");
  }
  return round == nullptr || !is_known_
             ? http::error_response(503, "the node controller is starting")
             : http::json_response(200, json::to_string(document(*round, pass)));
}

void Duty::add_route(const char* method, const json::Value& shape, const Change& change) {
  add_route(method, "", {access::Right::own, access::Where::root}, shape,
            [change](const access::Pass&) { return change; });
}

void Duty::add_route(const char* method, const std::string& suffix, access::Need need,
                     const json::Value& shape,
                     const std::function<Change(const access::Pass&)>& change_by) {
  const auto serve = [=, this](const http::Request& request, http::Responder to) {
    json::Value body =
        json::parse(request.body.empty() ? "{}" : request.body, {.size_bytes_max = body_size_max})
            .value_or({});
    if (const std::string why = why_malformed(body, shape); !why.empty()) {
      return to.respond(http::error_response(400, why));
    }
    if (http::Response now = show(request.pass); now.status != 200) {
      return to.respond(std::move(now));
    }
    if (waiting_.size() >= waiting_max) {
      return to.respond(http::error_response(503, "too many requests are waiting"));
    }
    waiting_.push_back(
        {change_by(request.pass), std::move(body), request.pass, nodes::reply_to(std::move(to))});
    runner_.wake(name_);
  };
  host_.router.add(method, "/synod/v1/" + name_ + suffix, need, host_.relayed_to_leader(serve));
}

json::Value Duty::exchange(const std::string& host, const json::Value& report) {
  reports_[host] = {lane().now(), report};
  return is_known_ ? order_for(host) : json::Value();
}

json::Value Duty::report_of(const std::string& host) const {
  const auto found = reports_.find(host);
  const Duration life =
      Duration::millis(std::max(report_life_ms_min, report_life_ms_each * std::ssize(reports_)));
  return found != reports_.end() && lane().now() - found->second.first < life ? found->second.second
                                                                              : json::Value();
}

json::Value Duty::last_report_of(const std::string& host) const {
  const auto found = reports_.find(host);
  return found == reports_.end() ? json::Value() : found->second.second;
}

void Duty::observe(const std::string& /*subject*/, ports::Scope& scope,
                   const std::function<void(Status)>& done) {
  using Record = operations::VersionedStore::Record;
  store_.get(name_, scope.wrap([this, done](const Result<Record>& stored) {
    if (!stored) {
      return done(stored.error());
    }
    json::Value record = json::parse(stored->data).value_or({});
    if (stored->version && record["format"].as_int() != 1) {
      return done(Error{ErrorCode::unsupported, "the record " + name_ + " has an unknown format"});
    }
    record_ = std::move(record);
    version_ = stored->version;
    is_known_ = true;
    std::ranges::move(std::exchange(waiting_, {}), std::back_inserter(taken_));
    done({});
  }));
}

operations::Decision Duty::decide(const std::string& /*subject*/,
                                  const operations::Progress& /*progress*/) {
  operations::Decision decision;
  if (record_.is_null() && taken_.empty()) {
    return decision;
  }
  decision.again = Duration::seconds(1);
  const nodes::NodeRound* round = nodes_.last_round();
  if (round == nullptr || round->picture == nullptr) {
    on_failure(name_, {ErrorCode::unreachable, "the node controller is starting"});
    return decision;
  }
  json::Value next = record_.is_null() ? record_ : advance(*round);
  for (Request& request : taken_) {
    const auto changed = request.change(next, request.body, *round);
    request.outcome = changed ? Status() : changed.error();
    next = changed ? *changed : next;
  }
  if (next != record_) {
    decision.store = {name_, json::to_string(next), version_};
  }
  decision.stored = [this, next] {
    record_ = next;
    for (const Request& one : std::exchange(taken_, {})) {
      if (!one.outcome && one.outcome.error().code == ErrorCode::busy) {
        taken_.push_back(one);
        continue;
      }
      one.reply(one.outcome ? show(one.pass)
                            : http::error_response(
                                  one.outcome.error().code == ErrorCode::invalid_argument    ? 400
                                  : one.outcome.error().code == ErrorCode::permission_denied ? 403
                                                                                             : 409,
                                  one.outcome.error().message));
    }
  };
  return decision;
}

void Duty::on_failure(const std::string& /*subject*/, const Error& error) {
  for (auto* list : {&taken_, &waiting_}) {
    for (const Request& one : std::exchange(*list, {})) {
      one.reply(http::error_response(503, error.message));
    }
  }
}

}  // namespace synod::duties
