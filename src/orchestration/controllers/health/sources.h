// The documents of other controllers, read through their routes with all rights.
//
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "orchestration/master/model/extension.h"
#include "platform/json/value.h"

namespace synod::health {

class Sources {
 public:
  // not_found: this cluster has no such thing.
  using Done = std::function<void(const Result<json::Value>&)>;

  explicit Sources(master::ExtensionHost host) : host_(std::move(host)) {}

  void of_master(const std::string& path, const Done& done);
  void of_scheduler(const std::string& path, const Done& done);

 private:
  const master::ExtensionHost host_;
  std::optional<http::Router> router_;  // copied once all routes are there
  std::map<std::uint64_t, std::shared_ptr<void>> calls_;
  std::uint64_t calls_made_ = 0;
  ports::Scope scope_;
};

struct VolumeHome {
  std::string app;
  std::string instance;  // "shop/db.1"
  std::string agent_id;  // empty until it is placed
  std::string node;
  bool is_in_use = false;
};
// Of the app scheduler's /synod/v1/volumes.
std::vector<VolumeHome> volume_homes(const json::Value& listed);

}  // namespace synod::health
