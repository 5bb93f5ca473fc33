#include "orchestration/controllers/autoscale/controller.h"

#include <algorithm>
#include <utility>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/scaling/rescaling.h"
#include "platform/http/members.h"

namespace synod::autoscale {
namespace {

namespace core = services::core;

// Without a check nothing tells when a start is over. Rolling updates assume the same.
constexpr Duration unchecked_warm_up = Duration::seconds(5);
constexpr std::size_t query_size_max = 4000;

bool is_warm(const core::Core::Entry& entry, const core::Instance& instance, Instant now) {
  const core::App& app = core::Core::ran(entry, instance);
  return core::Core::is_good(entry, instance) &&
         now - std::max(instance.since, instance.passes_since) >=
             std::max(app.min_healthy, core::has_checks(app) ? Duration() : unchecked_warm_up);
}

}  // namespace

Controller::Controller(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
                       const core::Core& core, Callbacks callbacks)
    : lane_(lane),
      client_(lane, network, {.tls = tls}),
      core_(core),
      callbacks_(std::move(callbacks)) {}

void Controller::count_requests(const std::string& app, std::uint64_t count) {
  if (const auto found = apps_.find(app); found != apps_.end()) {
    found->second.requests += count;
  }
}

void Controller::tick() {
  lane_.after(Duration::seconds(1), scope_.wrap([this] { tick(); }));
  const std::optional<ports::HostPort> master = callbacks_.master();
  auto before = std::exchange(apps_, {});
  std::vector<core::Rescale> changes;
  for (const auto& [name, entry] : core_.apps()) {
    if (!entry.app.autoscale || entry.removed) {
      continue;
    }
    Scaled& scaled = apps_[name] = std::move(before[name]);
    scaled.last = master ? decide(entry, scaled)
                         : Decision{entry.app.instances, "MissingData", "it waits for a master"};
    scaled.decided_at = lane_.wall();
    if (scaled.last.instances != entry.app.instances) {
      changes.push_back({lane_.now(), name, scaled.last.instances, scaled.last.message});
    }
  }
  for (const core::Rescale& change : changes) {
    callbacks_.submit(change);
  }
  if (master && !apps_.empty() && !is_asking_) {
    ask(*master);
  }
}

Decision Controller::decide(const core::Core::Entry& entry, Scaled& scaled) const {
  const core::App& app = entry.app;
  if (!app.autoscale || !core::Rescaling::is_possible(core_, entry)) {
    return {app.instances, "Paused", "the app is stopped, or another operation is changing it"};
  }
  Observation seen{.now = lane_.now(),
                   .policy = *app.autoscale,
                   .instances = app.instances,
                   .allowed = core::Rescaling::within_quota(core_, app, app.autoscale->max),
                   .cpus_milli = app.cpus_milli,
                   .cpus_limit_milli = app.cpus_max_milli,
                   .is_rolling_out = entry.former.has_value(),
                   .are_nodes_heard = are_nodes_heard_,
                   .requests = scaled.requests,
                   .mem_milli = app.mem_milli};
  for (const auto& [index, instance] : entry.instances) {
    if (instance.phase == core::Phase::running) {
      // Such an app keeps its lowest numbers, so shrinking would stop this one for those that wait.
      if ((app.stable_identity || !app.layer.empty()) && !core::is_next(index)) {
        seen.unplaced = 0;
      }
      const auto sample = samples_.find(instance.task_id);
      seen.tasks.push_back(
          {instance.task_id, is_warm(entry, instance, seen.now),
           sample == samples_.end() ? std::nullopt : std::optional(sample->second)});
    } else if (instance.phase == core::Phase::waiting && !core::is_next(index) &&
               instance.last.empty() && instance.lost_task.empty()) {
      ++seen.unplaced;
    }
  }
  return scaled.scaler.decide(seen);
}

void Controller::ask(const ports::HostPort& master) {
  std::string prefixes;
  for (const auto& [name, scaled] : apps_) {
    prefixes.append(prefixes.empty() ? "" : ",").append(core::as_word(name)).append(".");
  }
  http::Request request;
  request.target = "/synod/v1/cpu-usage?tasks=" +
                   http::percent_encode(prefixes.size() > query_size_max ? "" : prefixes);
  http::sign(&request.headers, callbacks_.vouch, access::of_the_cluster());
  http::CallOptions options;
  options.timeout = Duration::seconds(5);
  is_asking_ = true;
  call_ = client_.request(
      master, std::move(request), options, [this](const Result<http::Response>& response) {
        is_asking_ = false;
        take_usage(
            response && response->status == 200
                ? json::parse(response->body, {.size_bytes_max = SIZE_MAX, .values_max = SIZE_MAX})
                      .value_or({})
                : json::Value());
      });
}

void Controller::take_usage(const json::Value& usage) {
  are_nodes_heard_ = usage["unresponsive_agents"].as_int(-1) == 0;
  samples_.clear();
  const std::string framework = callbacks_.framework_id();  // others may use the same task IDs
  for (const json::Value& task : usage["tasks"].items()) {
    if (task["framework_id"].as_string() == framework) {
      samples_.emplace(
          task["id"].as_string(),
          Sample{task["at_ms"].as_int(), task["cpu_ms"].as_int(), task["mem_milli"].as_int()});
    }
  }
}

void Controller::serve(http::Router& router, const operations::FindLeader& leader) const {
  const auto show = [this](const http::Request& request, http::Responder to) {
    const auto found = apps_.find(core::absolute_name(request.params.at("id"), ""));
    if (found == apps_.end() || !request.pass.may(access::Right::read, "/" + found->first)) {
      return to.respond(http::error_response(404, "no such app has autoscale"));
    }
    const Scaled& scaled = found->second;
    to.respond(http::json_response(
        200, json::to_string(json::Value::object({{"instances", scaled.last.instances},
                                                  {"reason", scaled.last.reason},
                                                  {"message", scaled.last.message},
                                                  {"decided_at_ms", scaled.decided_at.millis}}))));
  };
  router.add("GET", "/synod/v1/autoscalers/{id...}", {access::Right::see, access::Where::behind},
             operations::leader_route(leader, show));
}

}  // namespace synod::autoscale
