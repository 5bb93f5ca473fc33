// /synod/v1/plan: what a change of apps would do, without doing it.
#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "orchestration/services/apply/fields.h"
#include "orchestration/services/apply/merge.h"
#include "orchestration/services/explain/differences.h"
#include "orchestration/services/explain/forecast_view.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/api.h"
#include "orchestration/services/records/record_json.h"
#include "orchestration/services/spec/network/allow_from.h"
#include "orchestration/services/spec/pods.h"
#include "orchestration/services/spec/scaling/autoscale.h"
#include "platform/http/long_answer.h"

namespace synod::services {
namespace {

using Json = json::Value;

// Ports of an agent that each instance has to have.
std::set<std::uint32_t> fixed_ports_of(const core::App& app) {
  std::set<std::uint32_t> ports;
  for (const core::Port& port : app.ports) {
    if (const std::uint32_t demanded = core::demanded_port(app, port);
        demanded != 0 && !port.published) {
      ports.insert(demanded);
    }
  }
  return ports;
}

// Records keep part of `upgradeStrategy` beside the app.
Json compared_form(const core::App& app) {
  Json json = stored_app(app);
  if (is_pod(app)) {
    return json.set("pod", pod_to_json(app).set("servicePorts", json["pod"]["servicePorts"]));
  }
  if (app.priority != placement::default_priority) {
    json.set("priority", app.priority);
  }
  if (app.min_available != 0) {
    json.set("minAvailable", app.min_available);
  }
  write_autoscale(app, "autoscale", &json);
  write_allow_from(app, &json);
  return json.set("upgradeStrategy", app_to_json(app)["upgradeStrategy"]);
}

// `there`: null if there is none of that name.
Json planned(const core::Core::Entry* there, const core::App& app) {
  const bool runs_on = there != nullptr && core::runs_the_same(app, there->app);
  const std::uint32_t before = there == nullptr ? 0 : there->app.instances;
  Json fields = Json::array();
  const Json now = compared_form(there == nullptr ? new_app() : there->app);
  for (const Difference& difference : differences(now, compared_form(app))) {
    if (difference.path != "id") {  // of a new one
      fields.push(Json::object(
          {{"path", difference.path}, {"before", difference.before}, {"after", difference.after}}));
    }
  }
  const char* action = there == nullptr          ? "create"
                       : !runs_on                ? "replace"
                       : before != app.instances ? "scale"
                       : !fields.items().empty() ? "update"
                                                 : "none";
  // Those that both versions have are replaced one by one.
  const std::uint32_t replaced = there == nullptr || runs_on ? 0 : std::min(before, app.instances);
  // An old instance ends before the next one begins where both would write to the same folders.
  const bool ends_first = replaced != 0 && (app.keeps != core::Keeps::nothing ||
                                            there->app.keeps != core::Keeps::nothing);
  const bool stops_first = replaced != 0 && !ends_first && core::replaces_in_turn(app);
  const std::set<std::uint32_t> held =
      there == nullptr ? std::set<std::uint32_t>() : fixed_ports_of(there->app);
  const std::set<std::uint32_t> wanted = fixed_ports_of(app);
  Json fixed_ports = Json::array();
  for (const std::uint32_t port : wanted) {
    fixed_ports.push(port);
  }
  // What an old instance frees when it ends.
  const bool holds_ports =
      replaced != 0 && std::includes(held.begin(), held.end(), wanted.begin(), wanted.end());
  return Json::object(
      {{"name", app.name},
       {"action", action},
       {"fields", fields},
       {"instances", Json::object({{"before", before}, {"after", app.instances}})},
       {"replaced", replaced},
       {"ends_first", ends_first || stops_first},
       {"stops_first", stops_first},
       {"global", app.global},
       {"canary", replaced == 0 || app.canary.empty() ? 0U : app.canary.front()},
       {"holds_ports", holds_ports},
       {"started", replaced + (app.instances > before ? app.instances - before : 0)},
       {"changing", there != nullptr && there->former.has_value()},
       {"constraints", static_cast<std::uint64_t>(app.constraints.size())},
       {"each", Json::object({{"cpus", static_cast<double>(app.cpus_milli) / 1000},
                              {"mem", static_cast<double>(app.mem_milli) / 1000},
                              {"disk", static_cast<double>(app.disk_milli) / 1000},
                              {"ports", static_cast<std::uint64_t>(app.ports.size())},
                              {"fixed_ports", fixed_ports}})}});
}

// The texts of `files` that change, by path.
Json changed_files(const core::App* before, const core::App& after) {
  std::map<std::string, Json> files;
  for (const auto& [when, app] : {std::pair("before", before), {"after", &after}}) {
    const Json setup = app == nullptr ? Json() : json::parse(app->setup).value_or({});
    for (const Json& file : setup["files"].items()) {
      const Json& text = file.find("template") != nullptr ? file["template"] : file["content"];
      files[std::string(file["path"].as_string())].set("path", file["path"]).set(when, text);
    }
  }
  Json changed = Json::array();
  for (const auto& [path, file] : files) {
    if (!(file["before"] == file["after"])) {
      changed.push(file);
    }
  }
  return changed;
}

Json list_of_texts(const std::vector<std::string>& texts) {
  return Json::Array(texts.begin(), texts.end());
}

// `file`: null unless it is applied.
Json planned_in_full(const core::Core::Entry* there, const core::App& app, const Json* file,
                     const forecast::ChangeForecast* forecast, const SeesApp& sees) {
  Json one = planned(there, app);
  // A global app has no count of its own.
  if (app.global ? there == nullptr || !core::runs_the_same(app, there->app)
                 : one["started"].as_int() > 0) {
    one.set("where", placement_view(forecast != nullptr ? forecast->of(app.name) : nullptr, sees));
  }
  if (file != nullptr) {
    if (Json files = changed_files(there == nullptr ? nullptr : &there->app, app);
        !files.items().empty()) {
      one.set("files", std::move(files));
    }
    std::vector<std::string> reset;
    if (there != nullptr) {
      std::ranges::set_difference(there->app.applied_fields, app.applied_fields,
                                  std::back_inserter(reset));
    }
    one.set("guessed", there != nullptr &&
                           is_complete_app(*file, nullptr) != is_complete_app(*file, &there->app));
    one.set("reset", list_of_texts(reset));
    one.set("kept", list_of_texts(kept_fields(app, *file)));
    one.set("partial", !is_complete_app(*file, there == nullptr ? nullptr : &there->app) &&
                           file->find("containers") == nullptr);
  }
  return one;
}

}  // namespace

// The body is a list of apps, each as PUT /v2/apps/ID takes it.
void Api::plan(const http::Request& request, http::Responder responder) {
  http::Response refused;
  auto json = body_of(request, &refused);
  if (!json) {
    responder.respond(std::move(refused));
    return;
  }
  const auto reading = std::make_shared<Reading>(
      Reading{without_body(request), std::move(responder), std::move(*json)});
  read_changes(reading, PathsBy::name, [this, reading] {
    if (!turn_away(reading->responder)) {
      draft(reading, [this, reading](core::Draft& looked_at) { tell_plan(reading, looked_at); });
    }
  });
}

void Api::draft(const std::shared_ptr<Reading>& reading, std::function<void(core::Draft&)> then) {
  reading->change.force = true;
  const auto looked_at = std::make_shared<core::Draft>(core_, std::move(reading->change),
                                                       core::Draft::Looks::in_turns);
  turns_.run([this, reading, looked_at, then = std::move(then)] {
    lane_.working_on("the plan of a change");
    if (looked_at->look()) {
      return true;
    }
    if (const auto& refused = looked_at->refused()) {
      reading->responder.respond(refusal(Faults{{"/", refused->error}}));
    } else {
      then(*looked_at);
    }
    return false;
  });
}

void Api::tell_plan(const std::shared_ptr<Reading>& reading, core::Draft& draft) {
  for (const core::App& app : draft.change().apps) {
    if (auto no = why_not(reading->request.pass, app)) {
      reading->responder.respond(std::move(*no));
      return;
    }
  }
  if (auto conflict = host_conflict(reading->request.pass, draft.change())) {
    reading->responder.respond(std::move(*conflict));
    return;
  }
  const std::string steps = json::to_string(steps_to_json(draft.plan()));
  reading->change = std::move(draft.change());
  if (flag(reading->request, "check")) {
    answer_plan(reading, steps, nullptr);
    return;
  }
  snapshots_(
      forecast::Freshness::current, [this, reading, steps](const forecast::SnapshotPtr& snapshot) {
        if (snapshot == nullptr) {
          answer_plan(reading, steps, nullptr);
          return;
        }
        const auto run =
            std::make_shared<forecast::ChangeForecast>(core_, *snapshot, reading->change.apps);
        turns_.run([this, reading, steps, run] {
          lane_.working_on("the dry run of a change");
          if (run->step()) {
            return true;
          }
          answer_plan(reading, steps, run);
          return false;
        });
      });
}

void Api::answer_plan(const std::shared_ptr<Reading>& reading, const std::string& steps,
                      const std::shared_ptr<const forecast::ChangeForecast>& forecast) {
  const bool are_files = reading->request.path.ends_with("/apps");
  auto write = [this, steps, forecast, reading, are_files,
                next = std::size_t{0}](Bytes& text) mutable {
    const std::vector<core::App>& apps = reading->change.apps;
    text += next == 0 ? "{\"steps\":" + steps + ",\"apps\":[" : "";
    if (next < apps.size()) {
      const core::App& app = apps[next];
      const Json* file = are_files ? &reading->json.items()[next] : nullptr;
      Json one =
          planned_in_full(find(app.name), app, file, forecast.get(), [&](const std::string& other) {
            return reading->request.pass.may(access::Right::see, place_of(core_, other));
          });
      one.set("warnings", list_of_texts(warnings_of(app)));
      text += (next++ == 0 ? "" : ",") + json::to_string(one);
    }
    text += next == apps.size() ? "]}" : "";
    return next < apps.size();
  };
  http::answer_at_length(turns_, http::json_response(200, ""), std::move(reading->responder),
                         std::move(write));
}

}  // namespace synod::services
