// /synod/v1/deployments and /synod/v1/health: the status that the core keeps.
#include <algorithm>
#include <memory>
#include <utility>

#include "orchestration/services/core/names.h"
#include "orchestration/services/explain/status_view.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/api.h"

namespace synod::services {
namespace {

json::Value health_row(const core::Core::Entry& entry, const Surroundings& around) {
  const json::Value status = app_status_view(entry, around);
  const std::int64_t now_ms = around.wall_of(around.now);
  // An update that stops first has no ready instance for a while.
  constexpr std::int64_t update_patience_ms = 60'000;
  const core::App& app = entry.app;
  const bool is_down = status["ready"].as_int() == 0 && core::is_service(app);
  const bool is_update_late = app.version > 1 && app.configured_ms >= app.scaled_ms &&
                              !entry.removed && entry.suspensions.empty() &&
                              status["desired"].as_int() > 0 &&
                              now_ms - status["since_at_ms"].as_int() >= update_patience_ms;
  return json::Value::object({{"id", app.name},
                              {"state", status["state"]},
                              {"reason", status["reason"]},
                              {"message", status["message"]},
                              {"down", is_down},
                              {"down_in_update", is_down && is_update_late}});
}

}  // namespace

void Api::deployment_status(const http::Request& request, http::Responder responder) {
  const auto id = request.params.find("id");
  DeploymentQuery query{id == request.params.end() ? "" : id->second,
                        core::absolute_name(query_of(request, "app"), ""), nullptr};
  auto to = std::make_shared<http::Responder>(std::move(responder));
  look_around([this, query, to, pass = request.pass]() mutable {
    Reach reach(pass);
    query.sees = [&reach](const std::string& app) { return reach.sees(app); };
    json::Value all = json::Value::array();
    for (json::Value& deployment : deployment_views(core_, query, around_)) {
      if (!reach.reads_all()) {
        json::Value apps = json::Value::array();
        for (const json::Value& app : deployment["apps"].items()) {
          apps.push(reach.reads(app["name"].as_string()) ? app : without_output(app));
        }
        deployment.set("apps", std::move(apps));
      }
      all.push(std::move(deployment));
    }
    if (query.id.empty()) {
      to->respond(answer(200, json::Value::object({{"deployments", std::move(all)}})));
    } else if (all.items().empty()) {
      to->respond(refusal(404, "Deployment " + query.id + " does not exist"));
    } else {
      to->respond(answer(200, all.items().front()));
    }
  });
}

void Api::app_health(const http::Request& request, http::Responder responder) {
  auto to = std::make_shared<http::Responder>(std::move(responder));
  look_around([this, to, pass = request.pass] {
    auto text_of = [this, reach = Reach(pass)](const Entry& entry) mutable {
      const core::HealthState state = entry.status.health.state;
      if (state == core::HealthState::healthy || state == core::HealthState::stopped ||
          entry.app.name.starts_with(core::run_prefix) || !reach.sees(entry)) {
        return std::string();
      }
      return json::to_string(health_row(entry, around_));
    };
    const std::string overlay = exposure_ == nullptr ? "" : exposure_->overlay_failure();
    const std::string firewall = exposure_ == nullptr ? "" : exposure_->firewall_failure();
    json::Value::Array others = conditions_().items();
    std::erase_if(others, [&pass](const json::Value& one) {
      return !pass.may(access::Right::see, one["path"].as_string());
    });
    const std::string tail =
        "]" + (others.empty() ? "" : ",\"conditions\":" + json::to_string(others)) +
        (overlay.empty() ? "" : ",\"overlay\":" + json::to_string(overlay)) +
        (firewall.empty() ? "" : ",\"firewall\":" + json::to_string(firewall)) + "}";
    answer_in_turns({"{\"apps\":[", ",", tail, std::move(text_of)}, http::json_response(200, ""),
                    std::move(*to));
  });
}

// The last notes of a leader may not have been stored, but why a deployment failed is.
void Api::restore_failure_notes() {
  std::vector<std::pair<std::int64_t, core::Note>> notes;
  for (const auto& [name, entry] : core_.apps()) {
    noted_changes_[name] = entry.app.changed_ms;
    for (const core::AppDeployment& one : entry.status.deployments) {
      const std::string version = "version " + std::to_string(one.version);
      if (one.state == core::DeploymentState::rolled_back) {
        notes.emplace_back(one.ended_ms,
                           core::Note{name, 0, "went_back",
                                      version + " was rolled back: " + one.cause.message, "", ""});
      } else if (one.state == core::DeploymentState::failed &&
                 one.cause.reason != core::reasons::superseded) {
        notes.emplace_back(
            one.ended_ms,
            core::Note{name, 0, "deployment_failed",
                       "deployment of " + version + " failed: " + one.cause.message, "", ""});
      }
    }
  }
  std::sort(notes.begin(), notes.end(),
            [](const auto& a, const auto& b) { return a.first < b.first; });
  for (const auto& [at_ms, note] : notes) {
    notes_.reconstruct(note, at_ms);
  }
}

}  // namespace synod::services
