#include "orchestration/operations/release_gate.h"

#include <fmt/format.h>

#include "orchestration/operations/gated_features.h"
#include "platform/http/members.h"
#include "platform/json/value.h"
#include "platform/ports/lane.h"

namespace synod::operations {
namespace {

// Then an outage of the masters no longer holds requests up.
constexpr Duration unknown_for_max = Duration::seconds(20);

constexpr char master_is_behind[] = "the leading master runs an earlier release";

// An earlier master shows its release by the first of these routes that it has. Mesos has none.
constexpr std::pair<const char*, const char*> routes_of_releases[] = {
    {release_route, gated_release}, {"/synod/v1/nodes", "0.6.0"}, {"/synod/v1/me", "0.5.0"}};

}  // namespace

void LowestRelease::lower_to(const std::string& other, const std::string& why) {
  if (is_earlier_release(other, release)) {
    *this = {other, why};
  }
}

json::Value::Array with_gated_releases(json::Value::Array others) {
  others.insert(others.begin(), std::begin(gated_releases), std::end(gated_releases));
  return others;
}

bool uses_gated_feature(const http::Request& request) {
  return feature_missing_in("0", request).has_value();
}

std::string why_wait_for_release(const http::Request& request, const LowestRelease& lowest) {
  const auto feature =
      lowest.outdated.empty() ? std::nullopt : feature_missing_in(lowest.release, request);
  return feature ? fmt::format("{} waits until all nodes run {}: {}", feature->name,
                               feature->release, lowest.outdated)
                 : "";
}

void ReleaseWatch::start(Sources sources) {
  sources_ = std::move(sources);
  told_.reset();
  has_seen_all_ = false;
  began_ = lane_.now();
  look();
}

LowestRelease ReleaseWatch::lowest() const {
  LowestRelease lowest =
      told_.value_or(LowestRelease{previous_release, "their releases are not known yet"});
  lowest.lower_to(of_schedulers_, "an app scheduler runs an earlier release");
  return lowest;
}

void ReleaseWatch::ask_schedulers(std::size_t step) {
  if (step == std::size(gated_releases)) {
    of_schedulers_ = previous_release;
    return;
  }
  sources_.schedulers_know(gated_releases[step], scope_.wrap([this, step](const Result<bool>& all) {
    if (all.ok() && *all) {
      of_schedulers_ = gated_releases[step];
    } else if (all.ok()) {
      ask_schedulers(step + 1);
    }
  }));
}

void ReleaseWatch::look() {
  ask_schedulers(0);
  const auto master = sources_.master();
  master ? ask(*master, 0) : look_again();
}

void ReleaseWatch::ask(const ports::HostPort& master, std::size_t step) {
  http::Request request;
  request.target = routes_of_releases[step].first;
  request.target += step == 0 && !has_seen_all_ ? "?all=true" : "";
  http::sign(&request.headers, sources_.vouch, access::of_the_cluster());
  call_ = http_.request(
      master, std::move(request), {.timeout = Duration::seconds(5)},
      [this, master, step](const Result<http::Response>& answer) {
        const int status = answer.ok() ? answer->status : 0;
        if (status == 404 && step + 1 < std::size(routes_of_releases)) {
          lane_.after(Duration(), scope_.wrap([this, master, step] { ask(master, step + 1); }));
          return;
        }
        if (status == 200 && step == 0) {
          const json::Value told = json::parse(answer->body).value_or({});
          // An earlier master finds nothing outdated about its own release.
          const std::string why(told["outdated"].as_string());
          told_.emplace().lower_to(std::string(told["release"].as_string()),
                                   why.empty() ? master_is_behind : why);
          has_seen_all_ = told_->outdated.empty();
        } else if (status == 404) {
          told_ = LowestRelease();
        } else if (status != 0 && step != 0) {
          told_ = {routes_of_releases[step].second, master_is_behind};
          has_seen_all_ = false;
        }
        look_again();
      });
}

void ReleaseWatch::look_again() {
  const Duration age = lane_.now() - began_;
  if (!told_ && age > unknown_for_max) {
    told_ = LowestRelease();
  }
  const Duration pause = !told_ ? Duration::millis(20) + age / 4
                                : Duration::seconds(lowest().outdated.empty() ? 5 : 1);
  lane_.after(pause, scope_.wrap([this] { look(); }));
}

}  // namespace synod::operations
