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
  return feature_missing_in(previous_release, request).has_value();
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

void ReleaseWatch::look() {
  sources_.schedulers_know(gated_release, scope_.wrap([this](const Result<bool>& all) {
    if (all) {
      of_schedulers_ = *all ? gated_release : previous_release;
    }
  }));
  const auto master = sources_.master();
  master ? ask(*master) : look_again();
}

void ReleaseWatch::ask(const ports::HostPort& master) {
  http::Request request;
  request.target = release_route;
  request.target += has_seen_all_ ? "" : "?all=true";
  http::sign(&request.headers, sources_.vouch, access::of_the_cluster());
  call_ = http_.request(master, std::move(request), {.timeout = Duration::seconds(5)},
                        [this](const Result<http::Response>& answer) {
                          const int status = answer ? answer->status : 0;
                          if (status == 200) {
                            const json::Value told = json::parse(answer->body).value_or({});
                            // An earlier master finds nothing outdated about its own release.
                            const std::string why(told["outdated"].as_string());
                            told_.emplace().lower_to(std::string(told["release"].as_string()),
                                                     why.empty() ? master_is_behind : why);
                            has_seen_all_ = told_->outdated.empty();
                          } else if (status == 404) {
                            told_ = LowestRelease();  // a master of Mesos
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
