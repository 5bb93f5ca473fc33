// An app while it is translated, and the parts of the translation.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "orchestration/compose/support.h"
#include "orchestration/compose/translate.h"

namespace synod::compose {

using Json = json::Value;

// What services say of each other, gathered once for all of them.
struct Relations {
  std::set<std::string> awaited;                              // by service_completed_successfully
  std::map<std::string, std::set<std::string>> link_aliases;  // by the service that is linked
  std::map<std::string, const Node*> builders;                // by image: the first
};

struct Draft {
  const Project& project;
  const Relations& relations;
  const Files& files;
  const Site& site;
  const Node& service;
  Translation& translation;
  Verdicts& verdicts;

  Json app = Json::object();
  Json container = Json::object();
  Json docker = Json::object();
  Json parameters = Json::array();
  Json labels = Json::object();

  // An option of `docker run`.
  void parameter(const std::string& key, const std::string& value) {
    parameters.push(Json::object({{"key", key}, {"value", value}}));
  }
  // Adds an item to a label that is a list.
  void list_in(const char* label, const std::string& item) {
    const std::string others(std::as_const(labels)[label].as_string());
    labels.set(label, others.empty() ? item : others + "," + item);
  }
  // `key` is below the service: "deploy.mode".
  void reject(const Node& node, const std::string& key, const std::string& why) const {
    verdicts.reject(node, "services." + service.key + "." + key, why);
  }
  void ignore(const std::string& key) const { verdicts.ignored.insert(key); }
};

// 250 as 0.25.
Json from_thousandths(std::int64_t thousandths);

void add_process(Draft* draft);         // process.cc: image, command, environment, privileges
void add_registry_login(Draft* draft);  // process.cc
void add_storage(Draft* draft);         // storage.cc: mounts, secrets, configs
void add_networking(Draft* draft);      // networking.cc: network, names, ports
void add_lifecycle(Draft* draft);       // lifecycle.cc: restarts, checks, dependencies, updates
void add_scheduling(Draft* draft);      // scheduling.cc: instances, resources, constraints
void add_replication(Draft* draft);     // portable/replication.cc

}  // namespace synod::compose
