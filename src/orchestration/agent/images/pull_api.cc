#include "orchestration/agent/images/pull_api.h"

#include <algorithm>

#include "platform/access/fair_share.h"
#include "platform/base/text/strings.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::agent {
namespace {

constexpr std::size_t pulls_max = 1024;
constexpr Duration pull_lifetime = Duration::seconds(60);

std::string pull_parameter(const http::Request& request, const char* name) {
  const auto it = request.query.find(name);
  return it == request.query.end() ? "" : it->second;
}

}  // namespace

void PullApi::serve(http::Router& router) {
  for (const char* method : {"POST", "GET"}) {
    // The handler judges, because a master may ask from another machine.
    router.add(method, "/synod/v1/pulls", {access::Right::read, access::Where::root},
               [this](const http::Request& request, http::Responder responder) {
                 const auto why = host_.refusal(request);
                 responder.respond(why ? http::text_response(403, *why)
                                   : request.method == "POST"
                                       ? begin(request)
                                       : report(pull_parameter(request, "id")));
               });
  }
  for (const char* method : {"GET", "PUT", "DELETE"}) {
    router.add(method, "/synod/v1/content", {access::Right::read, access::Where::root},
               [this](http::Request request, http::Responder responder) {
                 const auto why = host_.refusal(request);
                 const std::string full = why ? "" : why_no_room(request);
                 why             ? responder.respond(http::text_response(403, *why))
                 : !full.empty() ? responder.respond(http::text_response(507, full))
                 : request.query.contains("image")
                     ? responder.respond(host_.images().peers().handle(request))
                     : host_.images().content().handle(std::move(request), std::move(responder));
               });
  }
  router.add("PUT", "/synod/v1/images-in-use", {access::Right::read, access::Where::root},
             [this](const http::Request& request, http::Responder responder) {
               keep(request, std::move(responder));
             });
}

std::string PullApi::why_no_room(const http::Request& request) const {
  const auto object = content::parse_reference(pull_parameter(request, "object"));
  std::string why =
      request.method == "PUT" && object ? host_.admit_content(object->name_space) : "";
  if (object && !why.empty()) {
    host_.images().content().note_rejection(object->text(), why);
  }
  return why;
}

void PullApi::keep(const http::Request& request, http::Responder responder) const {
  if (const auto why = host_.refusal(request)) {
    responder.respond(http::text_response(403, *why));
    return;
  }
  const json::Value body = json::parse(request.body).value_or({});
  if (!body["images"].is_array() || !body["layers"].is_array()) {
    responder.respond(http::text_response(400, "images and layers must be lists"));
    return;
  }
  Images::InUse in_use;
  for (const json::Value& name : body["images"].items()) {
    const auto image =
        containerizer::parse_reference(std::string(name.as_string()), host_.default_registry);
    if (image) {  // else no image has that name
      in_use.images.insert(image->name);
    }
  }
  for (const json::Value& app : body["layers"].items()) {
    in_use.layers.emplace(app.as_string());
  }
  for (const auto& [app, created] : body["deleted"].members()) {
    in_use.deleted.insert(app + "=" + std::string(created.as_string()));
  }
  host_.images().keep(
      std::move(in_use),
      [to = std::make_shared<http::Responder>(std::move(responder))](const Status& kept) {
        to->respond(kept ? http::json_response(200, "{}")
                         : http::text_response(500, kept.error().message));
      });
}

http::Response PullApi::begin(const http::Request& request) {
  const auto image =
      containerizer::parse_reference(pull_parameter(request, "image"), host_.default_registry);
  if (!image) {
    return http::text_response(400, image.error().message);
  }
  // The master has checked that the caller may change apps there.
  const std::string name_space =
      content::namespace_of(access::place_of_app(pull_parameter(request, "group")));
  // A file would be read without the limits of the caller's namespace.
  const auto stored = content::parse_reference(image->name);
  if (!image->file.empty() ||
      (image->host == content::store_host && (!stored || stored->name_space != name_space))) {
    return http::text_response(400, "Only images of a registry or of the group can be pulled");
  }
  const auto own =
      std::ranges::count(pulls_, name_space, [](const auto& one) { return one.second.name_space; });
  if (!access::has_room(pulls_.size(), static_cast<std::size_t>(own), pulls_max)) {
    return http::text_response(429, "This agent has too many pulls; try again in a minute");
  }
  const std::string id = "pull-" + std::to_string(lane_.entropy().next());
  pulls_[id] = {lane_.now(), name_space};
  expire_later(id);
  const std::string modules = pull_parameter(request, "modules");
  for (const std::string_view name : text::fields(modules, ",")) {
    if (!host_.has_module(name)) {
      pulls_[id].digest = Error{ErrorCode::unsupported,
                                "a network volume needs the kernel module " + std::string(name)};
      return report(id);
    }
  }
  const bool refreshes = pull_parameter(request, "refresh") == "true";
  const containerizer::ImageWish wanted{*image, refreshes, request.body};
  // To ask for the digest of a known tag does not keep its image from being collected.
  const bool only_asks = !refreshes && !host_.images().digest_of(wanted).empty();
  host_.images().provide(wanted, id,
                         scope_.wrap([this, id, only_asks, wanted,
                                      name_space](const Result<Images::Provided>& provided) {
                           const auto pull = pulls_.find(id);
                           if (pull == pulls_.end()) {
                             host_.images().release(id);
                           } else if (provided) {
                             pull->second.digest = host_.images().digest_of(wanted);
                             host_.images().share(wanted, name_space);
                             if (only_asks) {
                               host_.images().release(id);
                             }
                           } else {
                             pull->second.digest = provided.error();
                           }
                         }),
                         "", name_space);
  return report(id);
}

http::Response PullApi::report(const std::string& id) {
  const auto pull = pulls_.find(id);
  if (pull == pulls_.end()) {
    return http::text_response(404, "This agent has no such pull");
  }
  pull->second.asked_at = lane_.now();
  json::Value out = json::Value::object({{"id", id}});
  if (const auto& digest = pull->second.digest; !digest) {
    out.set("state", "pulling").set("message", host_.images().progress(id));
  } else if (digest->has_value()) {
    out.set("state", "ready").set("digest", **digest);
  } else {
    out.set("state", "failed").set("message", digest->error().message);
  }
  return http::json_response(200, json::to_string(out));
}

void PullApi::expire_later(const std::string& id) {
  lane_.after(pulls_.at(id).asked_at + pull_lifetime - lane_.now(), scope_.wrap([this, id] {
    if (lane_.now() < pulls_.at(id).asked_at + pull_lifetime) {
      return expire_later(id);
    }
    pulls_.erase(id);
    host_.images().cancel(id);
    host_.images().release(id);
  }));
}

}  // namespace synod::agent
