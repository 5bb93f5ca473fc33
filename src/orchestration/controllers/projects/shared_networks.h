// Restarts a service with `network_mode: service:NAME` once that service has a new container: its
// own would stay in the network of the old one, which nothing reaches.
//
// Threads  Confined to its Lane.
#pragma once

#include "orchestration/controllers/projects/controller.h"

namespace synod::projects {

class SharedNetworks {
 public:
  SharedNetworks(ports::Lane& lane, const services::core::Core& core,
                 const ProjectController& projects, http::Handler routes)
      : lane_(lane), core_(core), projects_(projects), routes_(std::move(routes)) {}

  // One of the app's tasks is now known to run.
  void on_running(const std::string& app);

 private:
  void check_later(const std::string& app);

  ports::Lane& lane_;
  const services::core::Core& core_;
  const ProjectController& projects_;
  const http::Handler routes_;
  std::map<std::string, std::shared_ptr<void>> watched_;  // apps, with their last request
  ports::Scope scope_;
};

}  // namespace synod::projects
