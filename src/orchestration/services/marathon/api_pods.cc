// /v2/pods: containers that run together. What is to be done to one stands behind its name, after
// "::", and changes go the way of apps.
//
// Source  Marathon 1.11, PodsResource.scala.
#include <algorithm>

#include "orchestration/services/core/names.h"
#include "orchestration/services/core/past.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/api.h"
#include "orchestration/services/marathon/views_pods.h"
#include "orchestration/services/spec/pods.h"
#include "orchestration/services/spec/time_text.h"

namespace synod::services {
namespace {

using Json = json::Value;

struct AskedOfPod {
  std::string name;
  std::string what;   // "status", "versions", "instances"; "": the pod itself
  std::string which;  // one of them; "": all
};

AskedOfPod pod_asked(const http::Request& request) {
  const auto it = request.params.find("id");
  const std::string id = it == request.params.end() ? "" : it->second;
  const std::size_t colons = std::min(id.find("::"), id.size());
  const std::string rest = id.substr(std::min(colons + 2, id.size()));
  const std::size_t slash = std::min(rest.find('/'), rest.size());
  return {core::absolute_name(id.substr(0, colons), ""), rest.substr(0, slash),
          rest.substr(std::min(slash + 1, rest.size()))};
}

http::Response no_such_pod(const std::string& name) {
  return refusal(404, "Pod '/" + name + "' does not exist");
}

}  // namespace

const Api::Entry* Api::find_pod(const http::Request& request, const std::string& name) const {
  const Entry* entry = find(request, name);
  return entry != nullptr && is_pod(entry->app) ? entry : nullptr;
}

json::Value Api::pod_status(const http::Request& request, const Entry& entry) const {
  const bool reads = request.pass.may(access::Right::read, place_of(entry));
  return pod_status_view(entry, {*pods_, around_.runs, lane_.wall().millis, reads});
}

void Api::list_pods(const http::Request& request, http::Responder responder) {
  const bool of_status = pod_asked(request).what == "status";
  auto text_of = [this, request, of_status,
                  reach = Reach(request.pass)](const Entry& entry) mutable -> std::string {
    if (!core::is_shown(entry) || !is_pod(entry.app) || !reach.sees(entry)) {
      return "";
    }
    if (of_status) {
      return json::to_string(pod_status(request, entry));
    }
    const Json pod = pod_view(entry.app);
    return json::to_string(reach.reads(entry) ? pod : pod_as_seen(pod));
  };
  answer_in_turns({"[", ",", "]", std::move(text_of)}, http::json_response(200, ""),
                  std::move(responder));
}

void Api::get_pod(const http::Request& request, http::Responder responder) {
  const AskedOfPod asked = pod_asked(request);
  if (asked.name.empty() && asked.what == "status") {
    return list_pods(request, std::move(responder));
  }
  const Entry* entry = find_pod(request, asked.name);
  if (entry == nullptr) {
    return responder.respond(no_such_pod(asked.name));
  }
  const bool reads = request.pass.may(access::Right::read, place_of(*entry));
  const auto told = [reads](const core::App& app) {
    return answer(200, reads ? pod_view(app) : pod_as_seen(pod_view(app)));
  };
  if (asked.what.empty()) {
    return responder.respond(told(entry->app));
  }
  if (asked.what == "status") {
    return responder.respond(answer(200, pod_status(request, *entry)));
  }
  if (asked.what != "versions") {
    return responder.respond(refusal(404, "a pod has ::status, ::versions and ::instances"));
  }
  if (asked.which.empty()) {
    Json versions = Json::array();
    for (const std::int64_t at : core::versions_of(core_, asked.name)) {
      if (core::app_at(core_, asked.name, at)) {
        versions.push(time_text(at));
      }
    }
    return responder.respond(answer(200, versions));
  }
  const auto at = time_from(asked.which);
  const auto then = at ? core::app_at(core_, asked.name, *at) : std::nullopt;
  if (!then || then->changed_ms != *at || !is_pod(*then)) {
    return responder.respond(
        refusal(404, "Pod '/" + asked.name + "' does not exist in version " + asked.which));
  }
  responder.respond(told(*then));
}

void Api::put_pod(const http::Request& request, http::Responder responder) {
  const bool creates = request.method == "POST";
  const std::string wanted = pod_asked(request).name;
  http::Response refused;
  const auto json = body_of(request, &refused);
  if (!json) {
    return responder.respond(std::move(refused));
  }
  Faults faults;
  core::App pod = pod_from_json(*json, PodFrom::user, &faults);
  if (!faults.empty()) {
    return responder.respond(refusal(faults));
  }
  const std::string name = pod.name;
  if (!creates && name != wanted) {
    return responder.respond(
        refusal(400, "'/" + wanted + "' does not match definition's id ('/" + name + "')"));
  }
  if (auto no = forbidden(request.pass, access::Right::change, "/" + name)) {
    return responder.respond(std::move(*no));
  }
  const Entry* there = find(name);
  if (there != nullptr && (creates || !is_pod(there->app))) {
    return refuse(std::move(responder),
                  refusal(409, std::string(is_pod(there->app) ? "A pod" : "An app") +
                                   " with id [/" + name + "] already exists."));
  }
  events_.tell_pod(request, name, creates ? "pod_created_event" : "pod_updated_event");
  core::Deploy change;
  change.apps.push_back(std::move(pod));
  deploy(request, std::move(responder), std::move(change), [this, name, creates] {
    const Entry* entry = find(name);
    http::Response response = entry == nullptr ? no_such_pod(name)  // somebody was very quick
                                               : answer(creates ? 201 : 200, pod_view(entry->app));
    response.headers.set("Location", "/v2/pods/" + name);
    return response;
  });
}

void Api::delete_pod(const http::Request& request, http::Responder responder) {
  const AskedOfPod asked = pod_asked(request);
  const Entry* entry = find_pod(request, asked.name);
  if (entry == nullptr) {
    return refuse(std::move(responder), no_such_pod(asked.name));
  }
  if (asked.what == "instances") {
    return end_pod_instances(request, *entry, asked.which, std::move(responder));
  }
  if (!asked.what.empty()) {
    return responder.respond(refusal(405, "DELETE is for pods and their ::instances"));
  }
  if (auto no = forbidden(request.pass, access::Right::change, place_of(*entry))) {
    return responder.respond(std::move(*no));
  }
  events_.tell_pod(request, asked.name, "pod_deleted_event");
  core::Deploy change;
  change.removed.push_back(asked.name);
  deploy(request, std::move(responder), std::move(change), [] {
    return http::Response{202, {}, ""};
  });
}

// Each is followed by another one, as with tasks of apps.
void Api::end_pod_instances(const http::Request& request, const Entry& entry,
                            const std::string& which, http::Responder responder) {
  if (auto no = forbidden(request.pass, access::Right::change, place_of(entry))) {
    return responder.respond(std::move(*no));
  }
  std::vector<std::string> wanted = {which};
  if (which.empty()) {
    http::Response refused;
    const auto json = body_of(request, &refused);
    if (!json) {
      return responder.respond(std::move(refused));
    }
    wanted.clear();
    for (const Json& id : json->items()) {
      wanted.emplace_back(id.as_string());
    }
  }
  Json ended = Json::array();
  std::vector<std::string> tasks;
  for (const auto& [index, instance] : entry.instances) {
    if (!instance.task_id.empty() && std::ranges::contains(wanted, instance.task_id)) {
      ended.push(pod_instance_view(entry, instance, {*pods_, around_.runs, lane_.wall().millis}));
      tasks.push_back(instance.task_id);
    }
  }
  if (!which.empty() && tasks.empty()) {
    return responder.respond(refusal(404, "Instance '" + which + "' does not exist"));
  }
  for (const std::string& task : tasks) {
    submit_(core::EndTask{lane_.now(), 0, task});
  }
  responder.respond(answer(200, which.empty() ? ended : ended.items().front()));
}

}  // namespace synod::services
