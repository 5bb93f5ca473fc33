#include "orchestration/services/core/suspensions/rooms.h"

#include "orchestration/services/core/requests.h"
#include "orchestration/services/core/suspensions/suspensions.h"

namespace synod::services::core {
namespace {

void add_room(const App& app, resources::Resources& room) {
  for (const auto& [name, amount] : resources_of(app)) {
    room.add(resources::scalar_resource(name, amount));
  }
  for (const placement::HostPort& port : host_ports_of(app)) {
    if (port.number != 0) {
      room.add(resources::ranges_resource("ports", {resources::Range{port.number, port.number}}));
    }
  }
}

}  // namespace

Rooms RoomKeeper::after(const Core& core, const Event& event) {
  if (const auto* suspend = std::get_if<Suspend>(&event)) {
    suspended_.insert(suspend->app);
  } else if (std::holds_alternative<Lead>(event)) {
    for (const auto& [name, entry] : core.apps()) {
      suspended_.insert(suspended_.end(), name);
    }
  }
  std::erase_if(suspended_, [&core](const std::string& name) {
    const auto app = core.apps().find(name);
    return app == core.apps().end() || app->second.suspensions.empty();
  });
  Rooms rooms;
  for (const std::string& name : suspended_) {
    const Core::Entry& entry = core.apps().at(name);
    for (const auto& [index, instance] : entry.instances) {
      if (!instance.task_id.empty() && !instance.nomination && needs_its_room(entry, instance)) {
        add_room(Core::definition(entry, index), rooms[instance.agent_id]);
      }
    }
  }
  for (const auto& [name, index] : core.nominees()) {
    const Core::Entry& entry = core.apps().at(name);
    const std::optional<Nomination>& nomination = entry.instances.at(index).nomination;
    if (nomination && nomination->victims.empty()) {
      add_room(Core::definition(entry, index), rooms[nomination->agent_id]);
    }
  }
  return rooms;
}

}  // namespace synod::services::core
