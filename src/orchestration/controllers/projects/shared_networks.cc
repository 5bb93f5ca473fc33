#include "orchestration/controllers/projects/shared_networks.h"

#include <algorithm>

#include "orchestration/operations/local_call.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/marathon/author.h"
#include "platform/access/seal.h"

namespace synod::projects {
namespace {

using services::core::Core;

// nullptr if it has a network of its own.
const Core::Entry* network_owner(const Core& core, const services::core::App& app) {
  constexpr std::string_view prefix = "service:";
  if (!app.labels.contains("compose.network") || app.labels.contains("compose.oneoff")) {
    return nullptr;
  }
  const json::Value container = json::parse(app.container).value_or({});
  for (const json::Value& one : container["docker"]["parameters"].items()) {
    if (const std::string value(one["value"].as_string());
        one["key"].as_string() == "network" && value.starts_with(prefix)) {
      const auto owner =
          core.apps().find(services::core::group_of(app.name) + "/" + value.substr(prefix.size()));
      return owner == core.apps().end() ? nullptr : &owner->second;
    }
  }
  return nullptr;
}

// Of its running tasks; 0 if it has none. Both services are on one node, and so have one clock.
std::int64_t first_start(const Core::Entry& entry) {
  std::int64_t first = 0;
  for (const auto& [index, one] : entry.instances) {
    if (one.phase == services::core::Phase::running && (first == 0 || one.started_ms < first)) {
      first = one.started_ms;
    }
  }
  return first;
}

bool has_lost_its_network(const Core& core, const Core::Entry& entry) {
  const Core::Entry* owner = entry.removed ? nullptr : network_owner(core, entry.app);
  return owner != nullptr && first_start(entry) != 0 && first_start(entry) < first_start(*owner);
}

}  // namespace

void SharedNetworks::on_running(const std::string& app) {
  const auto started = core_.apps().find(app);
  if (started == core_.apps().end() || !started->second.app.labels.contains("compose.project")) {
    return;
  }
  const std::string prefix = services::core::group_of(app) + "/";
  for (auto it = core_.apps().lower_bound(prefix);
       it != core_.apps().end() && it->first.starts_with(prefix); ++it) {
    if (has_lost_its_network(core_, it->second) && watched_.try_emplace(it->first).second) {
      check_later(it->first);
    }
  }
}

void SharedNetworks::check_later(const std::string& app) {
  lane_.after(Duration::seconds(1), scope_.wrap([this, app] {
    const auto found = core_.apps().find(app);
    if (found == core_.apps().end() || !has_lost_its_network(core_, found->second)) {
      watched_.erase(app);
      return;
    }
    // A deployment or a command may be about to restart it.
    if (!found->second.former &&
        !std::ranges::contains(projects_.summaries(), "/" + services::core::group_of(app),
                               &operations::Summary::path)) {
      http::Request request =
          http_request_of({"POST", "/v2/apps/" + app + "/restart", {{"force", "true"}}});
      request.headers.set(services::author_header, "synod");
      request.pass = access::Pass(access::of_the_cluster(), nullptr, 0);
      watched_[app] = operations::call_locally(routes_, std::move(request), [](const auto&) {});
    }
    check_later(app);
  }));
}

}  // namespace synod::projects
