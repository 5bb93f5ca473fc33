#include "orchestration/controllers/projects/core/planning.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/compose/deployed/containers.h"
#include "orchestration/compose/deployed/directories.h"
#include "orchestration/compose/service.h"
#include "orchestration/compose/translate.h"
#include "platform/base/text/strings.h"

namespace synod::projects {
namespace {

using Json = json::Value;

std::string host_of(const Json& server) {
  const std::string_view address = server["address"].as_string();
  return std::string(text::trim(address.substr(0, address.rfind(':')), "[]"));
}

class Planner {
 public:
  Planner(PlanRequest request, const ClusterState& state)
      : request_(std::move(request)), state_(state), file_(request_.file) {}

  Result<Plan> run() {
    read_volumes();
    facts_.directories = by_service(file_, state_.directories);
    for (const Json& app : state_.apps) {
      if (key_of(app) == Key{request_.group, file_.name}) {
        read_app(app);
      }
    }
    if (request_.leaves_data) {
      facts_.directories.clear();
    }
    read_agents();
    warn_of_volumes();
    plan_.former_volumes =
        compose::name_volumes(&request_.file, request_.group, volumes_, compose::Unowned::adopt);
    for (const compose::Node& volume : file_.model["volumes"].children) {
      plan_.volume_names[volume.key] = volume["name"].text;
    }
    for (const compose::Node& service : file_.model["services"].children) {
      plan_.renewed[service.key] =
          compose::last_renewal(volumes_.held, anonymous_owner(service.key));
      note_unreachable_volume(service);
      note_missing_volume(service);
    }
    SYNOD_TRY_ASSIGN(plan_.placement, compose::place(file_, request_.is_stack, facts_));
    return plan_;
  }

 private:
  std::string anonymous_owner(const std::string& service) const {
    return request_.group + ":" + compose::id_of(service);
  }
  bool has_volumes() const { return !file_.model["volumes"].children.empty(); }

  void read_volumes() {
    volumes_ = {state_.apps, held_volumes(state_.volumes), state_.volumes["sees_all"].as_bool()};
    for (const Json& agent : state_.volumes["unlisted"].items()) {
      volumes_.is_complete = volumes_.is_complete && !agent["reachable"].as_bool();
      for (const Json& volume : agent["volumes"].items()) {
        const auto is_back = [&](const Json& row) {  // under a new ID
          return row["name"] == volume["name"] && row["agent"] == agent["agent"] &&
                 row["path"].is_string();
        };
        if (volume["project"].as_string() == request_.group &&
            std::ranges::none_of(state_.volumes["volumes"].items(), is_back)) {
          unreachable_.emplace(volume["name"].as_string(), agent["agent"].as_string());
        }
      }
    }
    volumes_.is_complete = volumes_.is_complete || !has_volumes();
  }

  void read_app(const Json& app) {
    const std::string service(app["labels"][compose::service_label].as_string());
    compose::Storage& storage = facts_.storage[service];
    storage.mounted = compose::volumes_of_app(app);
    if (const Json& managers = app["labels"][compose::managers_label]; managers.is_string()) {
      facts_.managers[service] = managers.as_string();
    }
    const Json::Array& agents = state_.cluster["agents"].items();
    if (const auto homes = state_.homes.find(std::string(app["id"].as_string()));
        homes != state_.homes.end()) {
      for (const auto& [replica, id] : homes->second) {
        const auto agent =
            std::ranges::find(agents, id, [](const Json& one) { return one["id"].as_string(); });
        if (agent != agents.end()) {
          storage.homes[replica] = pin_of(*agent);
        }
      }
    }
    const std::string pin(app["labels"][compose::pin_label].as_string());
    auto& deployed = facts_.deployed[service];
    if (const std::size_t equals = pin.find('='); equals != std::string::npos) {
      deployed = compose::Pin{pin.substr(0, equals), pin.substr(equals + 1)};
    }
    if (compose::writes_to_directories(app) && (deployed || !storage.homes.empty())) {
      facts_.directories[service] =
          deployed ? deployed->value : storage.homes.begin()->second.value;
    }
  }

  void read_agents() {
    Names managers;  // the coordinators are listed also while they are down
    for (const char* role : {"coordinators", "masters"}) {
      for (const Json& server : state_.cluster[role].items()) {
        managers.insert(host_of(server));
      }
    }
    const bool is_new =
        facts_.deployed.empty() && std::ranges::none_of(volumes_.held, [this](const auto& one) {
          return one.owner.starts_with(request_.group + ":");
        });
    // Up to 0.6.0 a team's project stayed on one machine, which now has its files.
    const bool may_span =
        state_.volumes["sees_all"].as_bool() || state_.spans || is_new || file_.is_portable;
    const Json& overlays = state_.volumes["overlays"];
    for (const Json& row : state_.cluster["agents"].items()) {
      compose::Agent& agent = facts_.agents.emplace_back(agent_of(row, request_.addresses));
      const std::string id(row["id"].as_string());
      recall_pin(row, &agent);
      agent.is_manager = managers.contains(agent.machine);
      agent.is_active = agent.is_active && (overlays.members().empty() || !overlays[id].is_null());
      // A missing answer must not move a project's containers to one machine.
      agent.has_overlay = request_.spreads || (may_span && overlays[id].as_bool(state_.spans));
      if (agent.is_active) {
        plan_.active_agents.insert(id);
      }
      read_volumes_on(id, &agent);
    }
  }

  // The master does not list the attributes of an agent that is away.
  void recall_pin(const Json& row, compose::Agent* agent) const {
    const compose::Pin by_name{"name", std::string(row["name"].as_string())};
    const auto is_pinned_there = [&by_name](const auto& one) { return one.second == by_name; };
    if (!agent->is_active && std::ranges::any_of(facts_.deployed, is_pinned_there)) {
      agent->pin = by_name;
    }
  }

  void read_volumes_on(const std::string& id, compose::Agent* agent) {
    Names owners;
    for (const compose::HeldVolume& volume : volumes_.held) {
      if (volume.agent_id == id) {
        agent->volumes[volume.name] = volume.rank;
        owners.insert(volume.owner);
      }
    }
    for (const Json& row : state_.volumes["volumes"].items()) {
      if (row["agent_id"].as_string() == id && row["copy"].as_string() == "set_aside") {
        agent->set_aside.emplace(row["name"].as_string());
      }
    }
    for (auto& [service, storage] : facts_.storage) {
      if (owners.contains(anonymous_owner(service))) {
        storage.anonymous_on.insert(agent->pin.value);
      }
    }
  }

  // A pinned service would start empty, and any other would wait.
  void note_unreachable_volume(const compose::Node& service) {
    for (const compose::Node& mount : compose::mounts_of(file_, service)) {
      const auto found = unreachable_.find(mount["source"].text);
      if (found != unreachable_.end() && mount["type"].text == "volume" &&
          !facts_.deployed.contains(service.key)) {
        plan_.obstacles[service.key] = fmt::format(
            "the volume {} of {} is on {}, which does not answer. Try again when it is back, or "
            "remove that node if it is lost for good",
            found->first, service.key, found->second);
      }
    }
  }

  // An agent would create it empty.
  void note_missing_volume(const compose::Node& service) {
    for (const compose::Node& mount : compose::mounts_of(file_, service)) {
      const std::string& name = mount["source"].text;
      // An app stands in for the list of an agent that does not answer.
      const auto mounts_it = [&](const Json& app) {
        return (!volumes_.is_complete || key_of(app) == Key{request_.group, file_.name}) &&
               compose::volumes_of_app(app).contains(name);
      };
      if (!mount["external"].is_null() &&
          !std::ranges::contains(volumes_.held, name, &compose::HeldVolume::name) &&
          std::ranges::none_of(state_.apps, mounts_it)) {
        plan_.obstacles.emplace(
            service.key,
            fmt::format("{}: the external volume {} was not found on any agent that answers. "
                        "Nothing was changed; `synod volume import` creates it",
                        file_.model["volumes"][mount["external"].text].where,
                        mount["external"].text));
      }
    }
  }

  void warn_of_volumes() {
    for (const Json& agent : state_.volumes["unlisted"].items()) {
      if (has_volumes() && facts_.deployed.empty() && facts_.agents.size() > 1) {
        plan_.warnings = {
            fmt::format("data from before a `synod down -f` may not be found: the volumes on {} "
                        "are not known: {}",
                        agent["agent"].as_string(), agent["message"].as_string())};
      }
    }
  }

  PlanRequest request_;
  const ClusterState& state_;
  const compose::Project& file_;
  compose::ClusterFacts facts_;
  compose::VolumeFacts volumes_;
  std::map<std::string, std::string>
      unreachable_;  // the project's volumes, with their agents' names
  Plan plan_;
};

}  // namespace

bool needs_volumes(const PlanRequest& request, const ClusterState& state) {
  Names machines;
  for (const Json& agent : state.cluster["agents"].items()) {
    machines.insert(host_of(agent));
  }
  Names deployed;
  for (const Json& app : state.apps) {
    if (key_of(app) == Key{request.group, request.file.name}) {
      deployed.emplace(app["labels"][compose::service_label].as_string());
    }
  }
  // A new service may have had anonymous ones.
  return machines.size() > 1 || !request.file.model["volumes"].children.empty() ||
         std::ranges::any_of(
             request.file.model["services"].children, [&](const compose::Node& one) {
               return !deployed.contains(one.key) && one["labels"][compose::oneoff_label].is_null();
             });
}

Result<Plan> plan_placement(PlanRequest request, const ClusterState& state) {
  return Planner(std::move(request), state).run();
}

compose::Pin pin_of(const Json& agent) {
  const std::string name(agent["attributes"]["name"].as_string());
  return name.empty() ? compose::Pin{"hostname", std::string(agent["hostname"].as_string())}
                      : compose::Pin{"name", name};
}

compose::Agent agent_of(const Json& agent, const Names& own_addresses) {
  compose::Agent made{pin_of(agent), host_of(agent)};
  made.hostname = agent["hostname"].as_string();
  made.id_and_name = fmt::format("{} {}", agent["id"].as_string(), agent["name"].as_string());
  made.is_active = agent["state"].as_string() == "active";
  made.is_local = made.machine.starts_with("127.") || made.machine == "::1" ||
                  own_addresses.contains(made.machine);
  return made;
}

std::vector<compose::HeldVolume> held_volumes(const Json& listing) {
  std::set<std::string_view> current;
  for (const Json& row : listing["volumes"].items()) {
    if (row["copy"].as_string() == "current") {
      current.insert(row["name"].as_string());
    }
  }
  std::vector<compose::HeldVolume> held;
  std::set<std::pair<std::string, std::string>> seen;  // a row stands for each instance
  for (const Json& row : listing["volumes"].items()) {
    const auto text = [&row](const char* name) { return std::string(row[name].as_string()); };
    const bool is_superseded = text("copy") == "deleting" ||
                               (text("copy") == "set_aside" && current.contains(text("name")));
    if (text("type") == "named" && row["path"].is_string() && !is_superseded &&
        seen.emplace(text("agent_id"), text("name")).second) {
      std::int64_t rank = 0;
      for (const Json& user : row["users"].items()) {
        rank = std::max<std::int64_t>(rank, user.as_string().ends_with(".1") ? 2 : 1);
      }
      held.push_back({text("agent_id"), text("name"), text("project"), text("namespace"), rank,
                      text("project_name")});
    }
  }
  return held;
}

std::vector<compose::HeldVolume> absent_volumes(const Json& listing) {
  std::vector<compose::HeldVolume> absent;
  for (const Json& agent : listing["unlisted"].items()) {
    for (const Json& volume : agent["volumes"].items()) {
      absent.push_back({std::string(agent["agent_id"].as_string()),
                        std::string(volume["name"].as_string()),
                        std::string(volume["project"].as_string()), ""});
    }
  }
  return absent;
}

std::map<std::string, std::string> by_service(const compose::Project& project, const Json& by_id) {
  std::map<std::string, std::string> found;
  for (const auto& [id, value] : by_id.members()) {
    std::string name = id;
    for (const compose::Node& service : project.model["services"].children) {
      const bool is_one_off = !service["labels"][compose::oneoff_label].is_null();
      const std::string own =
          service.key.substr(0, is_one_off ? service.key.rfind("-run-") : std::string::npos);
      name = compose::id_of(own) == id ? own : name;
    }
    found[name] = value.as_string();
  }
  return found;
}

}  // namespace synod::projects
