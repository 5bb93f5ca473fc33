#include "orchestration/services/rebalance_keeper.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "orchestration/services/explain/loss_view.h"
#include "orchestration/services/marathon/answers.h"

namespace synod::services {
namespace {

json::Value move_row(const forecast::PlannedMove& move) {
  return json::Value::object(
      {{"app", move.app}, {"instance", move.index}, {"from", move.from}, {"to", move.to}});
}

}  // namespace

void RebalanceKeeper::serve(http::Router& router) {
  const auto add = [&](const char* method, access::Right right, Work work) {
    router.add(method, "/synod/v1/rebalance", {right, access::Where::root},
               operations::leader_route(callbacks_.leader_status, std::bind_front(work, this)));
  };
  add("GET", access::Right::read, &RebalanceKeeper::report);
  add("POST", access::Right::change, &RebalanceKeeper::start);
  add("PUT", access::Right::own, &RebalanceKeeper::configure);
}

void RebalanceKeeper::lead(RecordStore& store, std::optional<bool> stored, bool is_new_cluster) {
  store_ = &store;
  is_automatic_ = stored.value_or(is_new_cluster);
  if (!stored && is_new_cluster) {
    store.store_rebalancing(true, [] {});
  }
  tick_later();
}

void RebalanceKeeper::tick_later() {
  is_planning_ = false;
  lane_.cancel(timer_);
  if (!is_automatic_ && !rebalancer_.is_busy()) {
    return;
  }
  // A larger cluster is asked about less often.
  const Duration pause =
      std::max(Duration::millis(500), Duration::millis(2) * static_cast<std::int64_t>(agents_));
  timer_ = lane_.after(rebalancer_.is_busy() ? pause : pause * 20, scope_.wrap([this] { tick(); }));
}

void RebalanceKeeper::tick() {
  if (!callbacks_.leader_status().leads || !rebalancer_.review(core_, is_automatic_, lane_.now())) {
    tick_later();
    return;
  }
  is_planning_ = true;
  callbacks_.snapshots(forecast::Freshness::current, [this](const forecast::SnapshotPtr& snapshot) {
    snapshot == nullptr ? tick_later() : start_moves(snapshot);
  });
}

void RebalanceKeeper::start_moves(const forecast::SnapshotPtr& snapshot) {
  agents_ = snapshot->nodes.size();
  const forecast::Basis basis(core_, snapshot);
  const forecast::RebalanceLimits limits = rebalancer_.limits(*snapshot, lane_.now());
  if (!rebalancer_.is_requested() && limits == limits_at_rest_ && basis.is_same(at_rest_)) {
    rebalancer_.started({});
    tick_later();
    return;
  }
  plan(*snapshot, limits,
       [this, basis, limits, was_requested = rebalancer_.is_requested()](const auto& moves) {
         at_rest_ = moves.empty() ? basis : forecast::Basis();
         limits_at_rest_ = limits;
         // The plan is void if the setting or a request has changed its terms meanwhile.
         if (was_requested == rebalancer_.is_requested() && (was_requested || is_automatic_) &&
             !core_.is_taking() && callbacks_.leader_status().leads) {
           for (const forecast::PlannedMove& move : moves) {
             callbacks_.submit(
                 core::MoveInstance{lane_.now(), move.app, move.index, move.to_id, move.to});
           }
           rebalancer_.started(moves);
         }
         tick_later();
       });
}

void RebalanceKeeper::plan(const forecast::Snapshot& snapshot, forecast::RebalanceLimits limits,
                           Planned then) {
  const auto run = std::make_shared<forecast::RebalancePlan>(core_, snapshot, std::move(limits));
  turns_.run([this, run, then = std::move(then)] {
    lane_.working_on("the plan of a rebalancing");
    if (run->step()) {
      return true;
    }
    then(run->moves());
    return false;
  });
}

json::Value RebalanceKeeper::state() const {
  json::Value finished = json::Value::array();
  for (const forecast::Rebalancer::Outcome& outcome : rebalancer_.outcomes()) {
    finished.push(move_row(outcome.move).set("succeeded", outcome.succeeded));
  }
  return json::Value::object({{"automatic", is_automatic_},
                              {"running", rebalancer_.is_requested()},
                              {"finished", std::move(finished)}});
}

void RebalanceKeeper::report(const http::Request& request, http::Responder responder) {
  if (!flag(request, "dry_run")) {
    responder.respond(answer(200, state()));
    return;
  }
  const auto to = std::make_shared<http::Responder>(std::move(responder));
  callbacks_.snapshots(forecast::Freshness::current, [this, to](const auto& snapshot) {
    if (snapshot == nullptr) {
      to->respond(refusal(503, "no master has answered"));
      return;
    }
    plan(*snapshot, {}, [this, to](const std::vector<forecast::PlannedMove>& moves) {
      json::Value rows = json::Value::array();
      for (const forecast::PlannedMove& move : moves) {
        rows.push(move_row(move));
      }
      json::Value whole = state();
      whole.set("moves", std::move(rows));
      whole.set("on_one_node", apps_on_one_node(core_, [](const std::string&) { return true; }));
      to->respond(answer(200, whole));
    });
  });
}

void RebalanceKeeper::start(const http::Request& /*request*/, http::Responder responder) {
  rebalancer_.request();
  responder.respond(answer(200, state()));
  if (!is_planning_) {
    tick();
  }
}

void RebalanceKeeper::configure(const http::Request& request, http::Responder responder) {
  http::Response refused;
  const auto body = body_of(request, &refused);
  if (!body) {
    responder.respond(std::move(refused));
    return;
  }
  if ((*body)["automatic"].kind() != json::Value::Kind::boolean) {
    responder.respond(refusal(Faults{{"/automatic", "must be true or false", true}}));
    return;
  }
  const bool is_automatic = (*body)["automatic"].as_bool();
  const auto to = std::make_shared<http::Responder>(std::move(responder));
  store_->store_rebalancing(is_automatic, scope_.wrap([this, to, is_automatic] {
    is_automatic_ = is_automatic;
    to->respond(answer(200, state()));
    if (!is_planning_) {
      tick_later();
    }
  }));
}

}  // namespace synod::services
