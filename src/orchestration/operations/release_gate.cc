#include "orchestration/operations/release_gate.h"

#include <fmt/format.h>

#include <algorithm>

#include "platform/http/members.h"
#include "platform/json/value.h"
#include "platform/ports/lane.h"

namespace synod::operations {
namespace {

constexpr char not_known_yet[] = "their releases are not known yet";
// Then an outage of the masters no longer holds requests up.
constexpr Duration unknown_for_max = Duration::seconds(20);

struct GatedFeature {
  std::string_view path;   // empty: wherever apps and jobs are defined
  std::string_view field;  // at any depth; empty: the route as a whole
  std::string_view name;
};

constexpr GatedFeature gated_features[] = {
    {"", "minAvailable", "minAvailable"},
    {"", "primaryCheck", "primaryCheck"},
    {"", "replaceLostAfterSeconds", "replaceLostAfterSeconds"},
    {"", "requeueOnEviction", "requeueOnEviction"},
    {"", "run.stopAfterSeconds", "a job's stopAfterSeconds"},
    {"/synod/v1/apply/routes", "", "an HTTPRoute"},
    {"/synod/v1/backups", "", "a backup schedule"},
    {"/synod/v1/tls", "add_name", "a cluster name"},
    {"/synod/v1/ingress", "", "the ingress setting"},
    {"/synod/v1/nodes", "preference", "a node's promotion or demotion"},
};

bool sets_field(const json::Value& value, std::string_view field) {
  const json::Value* here = value.at_path(field);
  return (here != nullptr && (here->as_bool() || here->as_int() != 0 ||
                              !here->as_string().empty() || !here->members().empty())) ||
         std::ranges::any_of(value.items(),
                             [field](const auto& one) { return sets_field(one, field); }) ||
         std::ranges::any_of(value.members(), [field](const auto& one) {
           constexpr std::string_view of_users[] = {"env", "environment", "labels", "secrets"};
           return std::ranges::count(of_users, one.first) == 0 && sets_field(one.second, field);
         });
}

}  // namespace

std::string why_wait_for_release(const http::Request& request, const std::string& outdated) {
  if (outdated.empty() || request.body.empty()) {
    return "";
  }
  // A stored apply is accepted, and waits at the step that needs it.
  const bool defines =
      !request.path.starts_with("/synod/") || request.path.starts_with("/synod/v1/apply/");
  for (const GatedFeature& feature : gated_features) {
    const std::string_view key = feature.field.substr(feature.field.rfind('.') + 1);
    if ((feature.path.empty() ? defines : request.path == feature.path) &&
        (key.empty() || (request.body.find(key) != Bytes::npos &&
                         sets_field(json::parse(request.body).value_or({}), feature.field)))) {
      return fmt::format("{} waits until all nodes run {}: {}", feature.name, gated_release,
                         outdated);
    }
  }
  return "";
}

void ReleaseWatch::start(Sources sources) {
  sources_ = std::move(sources);
  agent_ = not_known_yet;
  began_ = lane_.now();
  look();
}

void ReleaseWatch::look() {
  sources_.schedulers_know(gated_release, scope_.wrap([this](const Result<bool>& all) {
    if (all.ok() && *all && !scheduler_.empty() && agent_.empty()) {
      agent_ = not_known_yet;  // the master that was asked may have been too old to tell
      began_ = lane_.now();
    }
    scheduler_ = !all.ok() ? scheduler_ : *all ? "" : "an app scheduler runs an earlier release";
  }));
  const auto master = sources_.master();
  if (!master) {
    return look_again();
  }
  http::Request request;
  request.target = std::string(release_route) + (outdated().empty() ? "" : "?all=true");
  http::sign(&request.headers, sources_.vouch, access::of_the_cluster());
  call_ = http_.request(
      *master, std::move(request), {.timeout = Duration::seconds(5)},
      [this](const Result<http::Response>& answer) {
        if (answer.ok() && (answer->status == 200 || answer->status == 404)) {  // as Mesos answers
          agent_ = json::parse(answer->body).value_or({})["outdated"].as_string();
        }
        look_again();
      });
}

void ReleaseWatch::look_again() {
  const Duration age = lane_.now() - began_;
  if (agent_ == not_known_yet && age > unknown_for_max) {
    agent_.clear();
  }
  const Duration pause = agent_ == not_known_yet ? Duration::millis(20) + age / 4
                                                 : Duration::seconds(outdated().empty() ? 5 : 1);
  lane_.after(pause, scope_.wrap([this] { look(); }));
}

}  // namespace synod::operations
