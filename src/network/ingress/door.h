// The way in from outside: listens, and hands requests on to the apps that want them (routes.h).
//
// It opens once it is known what runs, and goes on with what was known while no server answers.
//
// Threads  Confined to its Lane.
// Memory   Of each connection what one side has not taken (caller.h). Borrows the Directory.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "network/ingress/caller.h"
#include "network/ingress/counts.h"
#include "network/ingress/routes.h"
#include "network/names/core/balancer.h"
#include "network/names/directory.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::ingress {

struct DoorPlace {
  ports::Address at;
  ports::Tls tls = {};
};

struct DoorOptions {
  std::vector<DoorPlace> places;
  std::string zone;  // whose instances come first
  std::vector<std::string> groups = {names::core::default_ingress_group};  // routes.h
  Limits limits = {};
  names::calls::Sink* reports = nullptr;  // who hears what is carried; borrowed
};

class Door final : public names::DirectoryListener {
 public:
  Door(ports::Lane& lane, ports::Network& network, names::Directory& directory,
       DoorOptions options);
  ~Door() override;

  // Whether all places can be listened at. They are opened once it is known what runs.
  Status start();
  // Where it listens; port 0: not yet.
  ports::Address address(std::size_t place = 0) const;
  // Takes no one more; `done` once all have been answered, or after a while.
  void drain(std::function<void()> done);
  // For Prometheus.
  std::string metrics() const;

  void on_change(const names::core::Change& change) override;
  void on_replaced() override;

 private:
  Status open();
  void accept(std::unique_ptr<ports::Stream> stream);
  void look();

  ports::Lane& lane_;
  ports::Network& network_;
  names::Directory& directory_;
  const DoorOptions options_;
  Routes routes_;
  names::core::Balancer balancer_;
  Counts counts_;
  Means means_;
  std::vector<std::unique_ptr<ports::Listener>> listeners_;
  std::map<std::uint64_t, std::unique_ptr<Caller>> callers_;
  std::uint64_t called_ = 0;
  std::uint64_t turned_away_ = 0;
  std::function<void()> drained_;
  Instant drains_until_;
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::ingress
