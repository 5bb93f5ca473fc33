#include "cli/data/volume_reservations.h"

#include <utility>

#include "orchestration/containerizer/volume_seeds.h"
#include "orchestration/services/spec/app_parts.h"

namespace synod::cli {
namespace {

std::string reservation_label(const json::Value& resource) {
  const auto& stack = resource["reservations"].items();
  if (stack.empty()) {
    return "";
  }
  for (const json::Value& label : stack.back()["labels"]["labels"].items()) {
    if (label["key"].as_string() == "synod_instance") {
      return std::string(label["value"].as_string());
    }
  }
  return "";
}

Result<http::Response> post_resources(Session& session, const Target& target, const char* route,
                                      const std::string& agent_id, const std::string& field,
                                      const json::Value& resources) {
  http::Request request;
  request.method = "POST";
  request.target = route;
  request.headers.set("content-type", "application/x-www-form-urlencoded");
  request.body = "slaveId=" + http::percent_encode(agent_id) + "&" + field + "=" +
                 http::percent_encode(json::to_string(resources));
  return call_master(session, target, request);
}

}  // namespace

Result<VolumeReservations> VolumeReservations::read(Session& session, const Target& target,
                                                    const std::string& agent_id) {
  SYNOD_TRY_ASSIGN(
      const json::Value answer,
      ask_master(session, target, "/slaves?slave_id=" + http::percent_encode(agent_id)));
  VolumeReservations found;
  found.agent_id_ = agent_id;
  for (const json::Value& agent : answer["slaves"].items()) {
    if (agent["id"].as_string() != agent_id) {
      continue;
    }
    // The master writes both formats of a reservation, but accepts only one.
    for (const json::Value& resource : agent["reserved_resources_full"]["synod"].items()) {
      found.resources_.push_back(
          services::without_member(services::without_member(resource, "role"), "reservation"));
    }
  }
  return found;
}

const json::Value* VolumeReservations::volume_at(const std::string& path) const {
  for (const json::Value& resource : resources_) {
    const std::string id(resource["disk"]["persistence"]["id"].as_string());
    if (path == std::string(containerizer::app_volumes_directory) + id) {
      return &resource;
    }
  }
  return nullptr;
}

std::string VolumeReservations::name_for(const std::string& path) const {
  const json::Value* volume = volume_at(path);
  return volume == nullptr ? "" : reservation_label(*volume);
}

Status VolumeReservations::destroy(Session& session, const Target& target,
                                   const std::string& path) const {
  const json::Value* volume = volume_at(path);
  if (volume == nullptr) {
    return Error{ErrorCode::not_found, "the master does not know the volume " + path};
  }
  SYNOD_TRY_ASSIGN(const http::Response destroyed,
                   post_resources(session, target, "/destroy-volumes", agent_id_, "volumes",
                                  json::Value::array().push(*volume)));
  if (destroyed.status / 100 != 2) {
    return Error{ErrorCode::io, "the volume was not deleted: " + sentence_of(destroyed)};
  }
  json::Value rest = json::Value::array().push(services::without_member(*volume, "disk"));
  for (const json::Value& resource : resources_) {
    if (reservation_label(resource) == reservation_label(*volume) &&
        resource["disk"]["persistence"].is_null()) {
      rest.push(resource);
    }
  }
  SYNOD_TRY_ASSIGN(const http::Response released,
                   post_resources(session, target, "/unreserve", agent_id_, "resources", rest));
  constexpr int conflict = 409;  // the app scheduler has released it first
  if (released.status / 100 != 2 && released.status != conflict) {
    return Error{ErrorCode::io, "the volume was deleted, but its space is still reserved: " +
                                    sentence_of(released)};
  }
  return {};
}

}  // namespace synod::cli
