#include "network/names/core/primary.h"

#include <algorithm>

namespace synod::names::core {

bool is_former_primary(const Row& row, const std::string& id) {
  if (!follows_primary(row.app)) {
    return false;
  }
  const auto own = row.instances.find(id);
  const State state = own == row.instances.end() ? State::draining : own->second.state;
  const auto is_primary = [](const auto& one) { return one.second.state == State::healthy; };
  return state == State::replica ||
         (state != State::healthy && std::ranges::any_of(row.instances, is_primary));
}

Row replicas_of(const Row& row) {
  Row replicas;
  replicas.app.name = replicas_name(row.app.name);
  replicas.app.ports = row.app.ports;
  replicas.app.labels[replicas_label] = row.app.name;
  // Who may call it and how, but nothing that exposes or registers it.
  for (const char* name : {"discovery.balance", "discovery.callers", "discovery.eject",
                           "discovery.tls", "discovery.wait"}) {
    if (const auto label = row.app.labels.find(name); label != row.app.labels.end()) {
      replicas.app.labels.insert(*label);
    }
  }
  for (const auto& [id, instance] : row.instances) {
    if (instance.state == State::replica) {
      Instance replica = instance;
      replica.id += "-r";  // ids and containers belong to one row
      replica.container_address = "";
      replica.state = State::healthy;
      replicas.instances[replica.id] = replica;
    }
  }
  return replicas;
}

}  // namespace synod::names::core
