// /v2/groups: apps in folders, changed together.
#include <algorithm>
#include <memory>
#include <utility>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/past.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/api.h"
#include "orchestration/services/marathon/group_json.h"
#include "orchestration/services/records/record_json.h"
#include "orchestration/services/spec/time_text.h"
#include "platform/http/long_answer.h"

namespace synod::services {
namespace {

using Json = json::Value;

http::Response no_such_group(const std::string& name) {
  return refusal(404, "Group '/" + name + "' does not exist");
}

}  // namespace

void Api::get_group(const http::Request& request, http::Responder responder) {
  const Asked asked = asked_of(request);
  const auto reach = std::make_shared<Reach>(request.pass);
  if (!is_group(core_, asked.name, *reach)) {
    responder.respond(no_such_group(asked.name));
    return;
  }
  if (asked.what != "versions") {
    tell_group(asked, all_of(request, "embed"), *reach, std::move(responder));
    return;
  }
  const auto versions = versions_of(core_, asked.name, *reach);
  if (asked.which.empty()) {
    Json all = Json::array();
    for (const std::int64_t at : versions) {
      all.push(time_text(at));
    }
    responder.respond(answer(200, all));
    return;
  }
  const auto at = time_from(asked.which);
  if (!at || !std::ranges::contains(versions, *at)) {
    responder.respond(
        refusal(404, "Group '/" + asked.name + "' does not exist in version " + asked.which));
    return;
  }
  responder.respond(answer(200, past_group_view(core_, asked.name, *at, *reach)));
}

void Api::tell_group(const Asked& asked, const std::vector<std::string>& parts, const Reach& reach,
                     http::Responder responder) {
  const Embedded embedded = Embedded::from(parts, {.counts = false, .deployments = false});
  const bool is_plain = parts.empty();
  AppText text = [this, embedded, is_plain, of = reach](const Entry& entry) mutable {
    const bool reads = of.reads(entry);
    if (is_plain) {
      return texts_.of(entry, AppTexts::What::definition, reads).text;
    }
    const Json app = app_view(entry, embedded, failures_, lane_.wall().millis);
    return json::to_string(reads ? app : as_seen(app));
  };
  if (asked.what == "apps") {
    answer_in_turns({"{\"apps\":[", ",", "]}",
                     [text, of = reach](const Entry& entry) mutable {
                       return core::is_shown(entry) && of.sees(entry) ? text(entry) : "";
                     },
                     asked.name},
                    http::json_response(200, ""), std::move(responder));
    return;
  }
  http::answer_at_length(turns_, http::json_response(200, ""), std::move(responder),
                         [group = GroupText(core_, asked.name, std::move(text), parts, reach)](
                             Bytes& to) mutable { return group.add_more(to); });
}

// `by_name`: the caller named no app in it.
std::optional<http::Response> Api::forbid_group(const http::Request& request,
                                                const core::Deploy& change,
                                                const std::string& group, bool by_name) const {
  for (const core::App& app : change.apps) {
    if (auto no = by_name ? std::nullopt
                          : forbidden(request.pass, access::Right::change, "/" + app.name)) {
      return no;
    }
  }
  const bool is_empty = change.apps.empty() && change.removed.empty() && change.groups.empty();
  return is_empty ? forbidden(request.pass, access::Right::change, "/" + group)
                  : forbidden(request.pass, core_, change);
}

void Api::create_group(const http::Request& request, http::Responder responder) {
  http::Response refused;
  auto json = body_of(request, &refused);
  if (!json) {
    responder.respond(std::move(refused));
    return;
  }
  const std::string base = asked_of(request).name;
  const std::string name = core::absolute_name((*json)["id"].as_string(), base);
  if (auto no = forbidden(request.pass, access::Right::change, "/" + name)) {
    responder.respond(std::move(*no));
    return;
  }
  if (find(name) != nullptr) {
    refuse(std::move(responder), refusal(409, "An app with id [/" + name + "] already exists."));
    return;
  }
  if (is_group(core_, name)) {
    refuse(std::move(responder),
           refusal(409, "Group /" + name + " is already created. Use PUT to change this group."));
    return;
  }
  const auto reading = std::make_shared<Reading>(
      Reading{without_body(request), std::move(responder), std::move(*json)});
  read_group(reading, name, [this, reading] {
    deploy(reading->request, std::move(reading->responder), std::move(reading->change), nullptr,
           false, 201);
  });
}

void Api::read_group(const std::shared_ptr<Reading>& reading, const std::string& name,
                     UniqueFunction<void()> then) {
  const auto apps = apps_sent(name, reading->json);
  const std::size_t count = apps.size();
  in_turns(
      count,
      [reading, apps](std::size_t index) {
        const auto& [group, json] = apps[index];
        reading->apps.emplace(json, read_app(group, *json));
      },
      [this, reading, name, then = std::move(then)]() mutable {
        reading->change = group_change(core_, name, reading->json, &reading->faults,
                                       std::exchange(reading->apps, {}));
        if (reading->faults.empty()) {
          then();
        } else {
          reading->responder.respond(refusal(reading->faults));
        }
      });
}

void Api::change_group(const http::Request& request, http::Responder responder) {
  const Asked asked = asked_of(request);
  Json wish;
  if (asked.what == "versions" && !asked.which.empty()) {
    wish = Json::object({{"version", asked.which}});  // the Python client's way back
  } else {
    http::Response refused;
    auto json = body_of(request, &refused);
    if (!json) {
      responder.respond(std::move(refused));
      return;
    }
    wish = std::move(*json);
  }
  Reach reach(request.pass);
  const access::Pass& pass = request.pass;
  // Those who see nothing there are told the same whether there is something or not.
  if (auto no = forbidden(pass, access::Right::change, "/" + asked.name);
      no && !pass.sees_within("/" + asked.name)) {
    responder.respond(std::move(*no));
    return;
  }
  const bool by_name = wish.find("scaleBy") != nullptr || wish.find("version") != nullptr;
  if (by_name && !is_group(core_, asked.name, reach) &&
      versions_of(core_, asked.name, reach).empty()) {
    responder.respond(no_such_group(asked.name));
    return;
  }
  const auto reading = std::make_shared<Reading>(
      Reading{without_body(request), std::move(responder), std::move(wish)});
  read_group(reading, asked.name, [this, reading, name = asked.name, by_name] {
    if (auto no = forbid_group(reading->request, reading->change, name, by_name)) {
      reading->responder.respond(std::move(*no));
    } else if (flag(reading->request, "dryRun")) {
      draft(reading, [reading](core::Draft& looked_at) {
        reading->responder.respond(
            answer(200, Json::object({{"steps", steps_to_json(looked_at.plan())}})));
      });
    } else {
      deploy(reading->request, std::move(reading->responder), std::move(reading->change));
    }
  });
}

void Api::delete_group(const http::Request& request, http::Responder responder) {
  const std::string name = asked_of(request).name;
  Reach reach(request.pass);
  if (!is_group(core_, name, reach)) {
    refuse(std::move(responder), no_such_group(name));
    return;
  }
  deploy(request, std::move(responder), group_removal(core_, name));
}

}  // namespace synod::services
