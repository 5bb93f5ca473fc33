#include "cli/projects/image_digests.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/projects/image_pulls.h"
#include "orchestration/compose/service.h"
#include "orchestration/containerizer/images/reference.h"
#include "orchestration/content/object.h"
#include "server/calls/services_client.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

// The digest is empty where the app names only the tag.
std::map<std::string, std::string> unchanged_images(const OpenProject& open, const Survey& survey) {
  std::map<std::string, std::string> written;
  for (const compose::Node& service : open.project.model["services"].children) {
    written[service.key] = service["image"].text;
  }
  std::map<std::string, std::string> digests;
  for (const json::Value& app : survey.apps) {
    const auto service =
        written.find(std::string(app["labels"][compose::service_label].as_string()));
    if (service == written.end() || !is_of_project(app, open)) {
      continue;
    }
    const std::string digest(app["labels"][compose::digest_label].as_string());
    if (app["container"]["docker"]["image"].as_string() ==
        service->second + (digest.empty() ? "" : "@" + digest)) {
      digests[service->first] = digest;
    }
  }
  return digests;
}

struct ServiceImage {
  std::string service;
  std::string image;
  std::set<std::string> agents;
  bool refreshes = false;
  bool is_deployed = false;  // with this `image`
  bool may_fail = false;     // the agents are a guess, which the service's constraints may exclude
  std::string login = {};
  bool is_needed_now = false;  // on each of its agents
};

// Those that it is tied to or runs on; else any one, which resolves the tag for all.
void choose_agents(const Survey& survey, const compose::Site& site, const json::Value& running,
                   const compose::Node& service, ServiceImage* one) {
  const auto pin = site.placement.agent_of(service.key);
  std::string first;
  for (const compose::Agent& agent : survey.agents) {
    if (!agent.is_active) {  // also one that has fallen silent
      continue;
    }
    const std::string id = agent.id_and_name.substr(0, agent.id_and_name.find(' '));
    first = first.empty() ? id : first;
    if (pin ? agent.pin == *pin
            : std::ranges::any_of(running["tasks"].items(), [&id](const json::Value& task) {
                return task["agent_id"].as_string() == id;
              })) {
      one->agents.insert(id);
    }
  }
  if (one->agents.empty() && !first.empty()) {
    one->agents.insert(first);
    one->may_fail = !service["deploy"]["placement"]["constraints"].children.empty();
  }
}

// What its agents have answered.
struct Resolution {
  std::set<std::string> digests = {};
  std::optional<Error> failure = {};  // only if no agent has the image, or all need it
};

Resolution resolution_of(const ServiceImage& one, const PullOutcomes& outcomes) {
  Resolution found;
  bool has_image = false;
  for (const std::string& agent : one.agents) {
    const Result<std::string>& outcome = outcomes.at({one.image, agent, one.refreshes, one.login});
    has_image = has_image || outcome;
    if (outcome && !outcome->empty()) {
      found.digests.insert(*outcome);
    } else if (!outcome && (!found.failure || outcome.error().code == ErrorCode::not_found)) {
      found.failure = outcome.error();
    }
  }
  found.failure = has_image && !one.is_needed_now ? std::nullopt : found.failure;
  return found;
}

class ImageResolver {
 public:
  ImageResolver(Pulls pulls, Digests digests) : pulls_(pulls), digests_(std::move(digests)) {}

  // Returns the services to ask about once more, the other way.
  Result<std::vector<ServiceImage>> take(const std::vector<ServiceImage>& images,
                                         const PullOutcomes& outcomes, bool may_ask_again) {
    std::vector<ServiceImage> again;
    for (const ServiceImage& one : images) {
      const Resolution found = resolution_of(one, outcomes);
      const bool has_failed = found.failure && found.failure->code == ErrorCode::not_found;
      // The registry settles a disagreement, and an agent's copy stands in for a silent registry.
      if (may_ask_again &&
          (one.refreshes ? has_failed && !one.is_deployed && pulls_ != Pulls::always
                         : found.digests.size() > 1)) {
        again.push_back(one);
        again.back().refreshes = !one.refreshes;
      } else if (found.failure) {
        SYNOD_TRY(tolerate(one, *found.failure));
      } else if (!found.digests.empty()) {
        digests_[one.service] = *found.digests.begin();
      }
    }
    return again;
  }

  const Digests& digests() const { return digests_; }

 private:
  Status tolerate(const ServiceImage& one, const Error& failure) const {
    const bool was_asked = failure.code == ErrorCode::not_found;
    const std::string why =
        one.service + ": " +
        (was_asked ? failure.message
                   : "no agent could be asked to pull " + one.image + ": " + failure.message);
    if (pulls_ == Pulls::always || one.is_needed_now ||
        (was_asked && !one.is_deployed && !one.may_fail)) {
      return Error{ErrorCode::io, why + "; nothing was changed"};
    }
    stdio::println(stderr, " warning: {}; {}", why,
                   one.is_deployed ? "it keeps its image" : "it is pulled when the service starts");
    return {};
  }

  const Pulls pulls_;
  Digests digests_;
};

std::set<ImageOnAgent> pulls_for(const std::vector<ServiceImage>& images) {
  std::set<ImageOnAgent> wanted;
  for (const ServiceImage& one : images) {
    for (const std::string& agent : one.agents) {
      wanted.insert({one.image, agent, one.refreshes, one.login});
    }
  }
  return wanted;
}

}  // namespace

Digests deployed_digests(const OpenProject& open, const Survey& survey) {
  Digests digests = unchanged_images(open, survey);
  std::erase_if(digests, [](const auto& one) { return one.second.empty(); });
  return digests;
}

Result<Digests> resolve_images(Session& session, const Target& target, const OpenProject& open,
                               const Survey& survey, const compose::Site& site,
                               const compose::Translation& translation, Pulls pulls,
                               bool stops_first, const ChangeOptions& options) {
  SYNOD_TRY_ASSIGN(const json::Value all, ask_services(session, target, ""));
  std::map<std::string, json::Value> running;  // by app ID
  for (const json::Value& app : all["apps"].items()) {
    running["/" + std::string(app["name"].as_string())] = app;
  }
  const Digests unchanged = unchanged_images(open, survey);
  std::vector<ServiceImage> images;
  for (const compose::ServiceApp& app : translation.apps) {
    const compose::Node& service = open.project.model["services"][app.service];
    ServiceImage one{app.service, service["image"].text, {}};
    one.is_deployed = unchanged.contains(app.service);
    one.refreshes = !one.image.contains('@') && (pulls == Pulls::always || site.is_stack ||
                                                 service["pull_policy"].text == "always");
    // Built images are files too.
    const auto reference = containerizer::parse_reference(
        std::string(app.app["container"]["docker"]["image"].as_string()));
    if (reference && reference->file.empty() && reference->host != content::store_host &&
        compose::replicas_of(service) != 0 &&
        (!one.is_deployed || one.refreshes || pulls != Pulls::changed)) {
      choose_agents(survey, site, running[std::string(app.app["id"].as_string())], service, &one);
      const auto login = site.logins.find(app.service);
      one.login = login == site.logins.end() ? "" : login->second.config;
      // An agent pulls a deployed image again for another login.
      one.is_needed_now = stops_first && (!one.is_deployed || !one.login.empty());
      // Only its tasks can read a stored login.
      const bool has_stored_login = login != site.logins.end() && one.login.empty();
      if (has_stored_login && one.is_needed_now) {
        return Error{ErrorCode::busy,
                     fmt::format("{} must be pulled before the services stop, and that needs your "
                                 "login. Nothing was changed; pass --with-registry-auth",
                                 one.image)};
      }
      if (!has_stored_login || pulls == Pulls::always) {
        images.push_back(std::move(one));
      }
    }
  }
  ImageResolver resolver(pulls, site.digests);
  for (const bool may_ask_again : {true, false}) {
    SYNOD_TRY_ASSIGN(
        const PullOutcomes outcomes,
        pull_images(session, survey.view.master_leader(), open.group, options, pulls_for(images)));
    SYNOD_TRY_ASSIGN(images, resolver.take(images, outcomes, may_ask_again));
  }
  return resolver.digests();
}

}  // namespace synod::cli
