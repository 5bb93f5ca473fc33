#include "cli/data/volume_client.h"

#include <algorithm>

#include "cli/client/services_client.h"
#include "cli/cluster/drain.h"
#include "cli/data/volume_reservations.h"
#include "orchestration/containerizer/container.h"
#include "orchestration/containerizer/parameters.h"
#include "orchestration/containerizer/volume_seeds.h"
#include "orchestration/services/core/names.h"

namespace synod::cli {
namespace {

// An agent may flush, measure or delete a large volume before it answers.
constexpr Duration volume_call_patience = Duration::seconds(1800);

StatefulApp stateful_app_from(const json::Value& row) {
  StatefulApp app{std::string(row["app"].as_string()),
                  row["is_pod"].as_bool(),
                  row["instances"].as_int(),
                  row["cpus"].as_double(),
                  row["mem"].as_double(),
                  {},
                  {}};
  for (const json::Value& one : row["persistent"].items()) {
    app.volumes.push_back({false, std::string(one["path"].as_string()), one["size"].as_int(),
                           one["is_on_main_disk"].as_bool(true)});
  }
  containerizer::Container container;
  for (const json::Value& parameter : row["parameters"].items()) {
    static_cast<void>(containerizer::apply_parameter(std::string(parameter["key"].as_string()),
                                                     std::string(parameter["value"].as_string()),
                                                     container));
  }
  for (const containerizer::Mount& mount : container.mounts) {
    const auto is_it = [&](const AppVolume& one) {
      return one.is_named && one.name == mount.source;
    };
    if (mount.is_named && !mount.source.empty() && std::ranges::none_of(app.volumes, is_it)) {
      app.volumes.push_back({true, mount.source, 0});
    }
  }
  for (const json::Value& one : row["homes"].items()) {
    InstanceHome& home = app.homes[one["instance"].as_int()];
    home.has_task = home.has_task || one["has_task"].as_bool();
    if (home.agent_id.empty()) {
      home.agent_id = one["agent_id"].as_string();
      home.agent_name = one["agent"].as_string();
      home.reservation = one["reservation"].as_string();
    }
  }
  return app;
}

}  // namespace

std::string volume_path(const StatefulApp& app, std::int64_t instance, const AppVolume& volume) {
  return volume.is_named
             ? "volumes/" + volume.name
             : containerizer::seed_path(
                   services::core::as_word(app.name) + "." + std::to_string(instance), volume.name);
}

bool is_volume_at(const StoredVolume& stored, const std::string& path,
                  const std::string& reservation) {
  return (stored.path == path || containerizer::matches_seed(stored.path, path)) &&
         (stored.reservation.empty() || reservation.empty() || stored.reservation == reservation);
}

bool was_volume_of(const StoredVolume& stored, const StatefulApp& app) {
  const std::string path = stored.path.substr(0, stored.path.rfind(containerizer::set_aside_mark));
  return std::ranges::any_of(app.homes, [&](const auto& home) {
    return std::ranges::any_of(app.volumes, [&](const AppVolume& volume) {
      const std::string own = volume_path(app, home.first, volume);
      return path == own || containerizer::matches_seed(path, own);
    });
  });
}

bool VolumeClient::is_cut_off(const std::string& id) const {
  return reachable_agent(id).is_null() && std::ranges::any_of(agents(), [&](const auto& one) {
           return one["id"].as_string() == id;
         });
}

json::Value VolumeClient::reachable_agent(const std::string& id) const {
  for (const json::Value& agent : agents()) {
    const std::string_view state = agent["state"].as_string();
    if (agent["id"].as_string() == id &&
        (state == "active" || state == "draining" || state == "deactivated")) {
      return agent;
    }
  }
  return {};
}

Result<json::Value> VolumeClient::named_agent(const std::string& name) const {
  SYNOD_TRY_ASSIGN(const json::Value agent, find_agent(view_, name));
  if (reachable_agent(std::string(agent["id"].as_string())).is_null()) {
    return Error{ErrorCode::unreachable,
                 "the agent " + name + " is " + std::string(agent["state"].as_string())};
  }
  return agent;
}

Result<json::Value> VolumeClient::ask_scheduler(const char* method, const std::string& target,
                                                const json::Value& body) {
  http::Request request;
  request.method = method;
  request.target = target;
  if (!body.is_null()) {
    request.headers.set("content-type", "application/json");
    request.body = json::to_string(body);
  }
  SYNOD_TRY_ASSIGN(const http::Response answer,
                   call_services(session_, target_, std::move(request)));
  if (answer.status == 404 && body.is_null()) {
    return Error{ErrorCode::unsupported, "the app scheduler runs an earlier release: upgrade it"};
  }
  if (answer.status / 100 != 2) {
    return Error{ErrorCode::io, message_of(answer)};
  }
  return json::parse(answer.body);
}

Result<std::vector<StatefulApp>> VolumeClient::apps() {
  SYNOD_TRY_ASSIGN(const json::Value listed, ask_scheduler("GET", "/synod/v1/volumes", {}));
  std::vector<StatefulApp> all;
  for (const json::Value& row : listed["apps"].items()) {
    all.push_back(stateful_app_from(row));
  }
  return all;
}

Result<StatefulApp> VolumeClient::app(const std::string& name) {
  SYNOD_TRY_ASSIGN(const std::vector<StatefulApp> all, apps());
  const auto found = std::ranges::find(all, name, &StatefulApp::name);
  if (found == all.end()) {
    return Error{ErrorCode::not_found, "there is no app \"" + name + "\" with volumes"};
  }
  StatefulApp app = *found;
  if (!app.is_pod) {
    SYNOD_TRY_ASSIGN(const json::Value whole,
                     ask_scheduler("GET", "/v2/apps/" + http::percent_encode(name), {}));
    app.version = whole["app"]["version"].as_string();
  }
  return app;
}

Status VolumeClient::scale(const std::string& app, std::int64_t instances) {
  SYNOD_TRY(ask_scheduler("PUT", "/v2/apps/" + http::percent_encode(app) + "?force=true",
                          json::Value::object({{"instances", instances}})));
  return {};
}

Result<std::optional<InstanceHome>> VolumeClient::dry_run(const std::string& app,
                                                          const Targets& targets) {
  json::Value instances = json::Value::array();
  for (const auto& [instance, agent_id] : targets) {
    instances.push(json::Value::object({{"instance", instance}, {"agent_id", agent_id}}));
  }
  http::Request request;
  request.method = "POST";
  request.target = "/synod/v1/volumes/" + app;
  request.headers.set("content-type", "application/json");
  request.body = json::to_string(json::Value::object({{"instances", std::move(instances)}}));
  SYNOD_TRY_ASSIGN(const http::Response answer,
                   call_services(session_, target_, std::move(request)));
  std::optional<InstanceHome> last;
  if (answer.status == 404 || answer.status == 405) {
    return last;
  }
  if (answer.status != 200) {
    return Error{ErrorCode::io, message_of(answer)};
  }
  SYNOD_TRY_ASSIGN(const json::Value placed, json::parse(answer.body));
  for (const json::Value& one : placed["instances"].items()) {
    if (one["agent_id"].as_string().empty()) {
      return Error{
          one["reason"].as_string() == "constraint" ? ErrorCode::invalid_argument : ErrorCode::full,
          app + " could not run there: " + std::string(one["message"].as_string())};
    }
    last = {std::string(one["agent_id"].as_string()), std::string(one["agent"].as_string())};
  }
  return last;
}

Status VolumeClient::place(const std::string& app, std::int64_t instance, const InstanceHome& home,
                           bool deletes_old) {
  SYNOD_TRY(ask_scheduler("PUT", "/synod/v1/volumes/" + app,
                          json::Value::object({{"instance", instance},
                                               {"agent_id", home.agent_id},
                                               {"agent", home.agent_name},
                                               {"delete_old", deletes_old}})));
  return {};
}

Result<Bytes> VolumeClient::ask_agent(const std::string& agent_id, const char* method,
                                      const std::string& rest, Bytes body) {
  http::Request request;
  request.method = method;
  request.target = "/synod/v1/agents/" + agent_id + "/synod/v1/volumes" + rest;
  request.headers.set("content-type", "application/octet-stream");
  request.body = std::move(body);
  SYNOD_TRY_ASSIGN(http::Response answer,
                   session_.call(view_.master_leader(), std::move(request), volume_call_patience));
  if (auto denial = denial_of(answer, session_.proof())) {
    return *std::move(denial);
  }
  if (answer.status != 200) {
    const bool is_older = answer.status == 404 && rest.empty();
    return Error{ErrorCode::io,
                 "agent " + std::string(reachable_agent(agent_id)["name"].as_string()) + ": " +
                     (is_older ? "it is gone, or runs an earlier release" : sentence_of(answer))};
  }
  return std::move(answer.body);
}

Result<std::vector<StoredVolume>> VolumeClient::stored_on(const std::string& agent_id) {
  if (!stored_.contains(agent_id)) {
    SYNOD_TRY_ASSIGN(const Bytes answer, ask_agent(agent_id, "GET", ""));
    SYNOD_TRY_ASSIGN(const json::Value listed, json::parse(answer));
    SYNOD_TRY_ASSIGN(const auto reserved, VolumeReservations::read(session_, target_, agent_id));
    std::vector<StoredVolume>& all = stored_[agent_id];
    for (const json::Value& one : listed["volumes"].items()) {
      const std::string path(one["volume"].as_string());
      all.push_back({path, one["size_bytes"].as_int(), std::string(one["namespace"].as_string()),
                     std::string(one["user"].as_string()), reserved.name_for(path)});
    }
  }
  return stored_[agent_id];
}

Result<std::optional<StoredVolume>> VolumeClient::find(const std::string& agent_id,
                                                       const std::string& path,
                                                       const std::string& reservation) {
  SYNOD_TRY_ASSIGN(std::vector<StoredVolume> all, stored_on(agent_id));
  std::erase_if(all,
                [&](const StoredVolume& one) { return !is_volume_at(one, path, reservation); });
  if (all.size() > 1) {
    return Error{ErrorCode::busy,
                 "both " + all[0].path + " and " + all[1].path +
                     " exist on that agent: one is about to be deleted, try again"};
  }
  return all.empty() ? std::nullopt : std::optional(all.front());
}

Result<json::Value> VolumeClient::begin_transfer(const std::string& agent_id,
                                                 const std::string& path,
                                                 const std::string& query) {
  SYNOD_TRY_ASSIGN(
      const Bytes answer,
      ask_agent(agent_id, "POST", "/transfers?volume=" + http::percent_encode(path) + "&" + query));
  SYNOD_TRY_ASSIGN(json::Value transfer, json::parse(answer));
  open_transfers_[std::string(transfer["id"].as_string())] = agent_id;
  return transfer;
}

Result<PieceSource> VolumeClient::download(const std::string& agent_id, const std::string& path,
                                           bool is_live) {
  SYNOD_TRY_ASSIGN(const json::Value transfer,
                   begin_transfer(agent_id, path, is_live ? "mode=live" : "mode=download"));
  const std::string id(transfer["id"].as_string());
  return PieceSource([this, agent_id, id] {
    Result<Bytes> piece = ask_agent(agent_id, "POST", "/transfers/" + id);
    if (piece.ok() && piece->empty()) {
      open_transfers_.erase(id);
    }
    return piece;
  });
}

Result<Upload> VolumeClient::upload(const std::string& agent_id, const std::string& path,
                                    const VolumeOwner& owner, const PieceSource& source) {
  SYNOD_TRY_ASSIGN(const json::Value transfer,
                   begin_transfer(agent_id, path,
                                  "mode=upload&owner=" + http::percent_encode(owner.user) +
                                      (owner.keeps_other_users ? "&keep_other_users=true" : "")));
  if (owner.is_required && transfer["owner"].as_string() != owner.user) {
    return Error{ErrorCode::unsupported,
                 "the agent runs an earlier release, which cannot give the data to the user of "
                 "another namespace. Nothing was changed; upgrade it first"};
  }
  const std::string id(transfer["id"].as_string());
  for (bool more = true; more;) {
    SYNOD_TRY_ASSIGN(Bytes piece, source());
    more = !piece.empty();
    SYNOD_TRY(ask_agent(agent_id, "POST", "/transfers/" + id, std::move(piece)));
  }
  return Upload{agent_id, id, owner.name_space};
}

Status VolumeClient::commit(const Upload& upload) {
  SYNOD_TRY(ask_agent(upload.agent_id, "PUT",
                      "/transfers/" + upload.id +
                          "?namespace=" + http::percent_encode(upload.owner_namespace) +
                          (upload.sets_aside ? "&set_aside=true" : "")));
  open_transfers_.erase(upload.id);
  return {};
}

Status VolumeClient::remove(const std::string& agent_id, const std::string& path) {
  SYNOD_TRY(ask_agent(agent_id, "DELETE", "?volume=" + http::percent_encode(path)));
  return {};
}

void VolumeClient::abort_transfers() {
  for (const auto& [id, agent_id] : std::exchange(open_transfers_, {})) {
    static_cast<void>(ask_agent(agent_id, "DELETE", "/transfers/" + id));  // else it expires
  }
}

}  // namespace synod::cli
