// Addresses that never change: each app answers on this machine at its service ports, wherever its
// instances run.
//
//   127.96.x.y:PORT   an address of its own for each app: two may have the same port
//   127.0.0.1:PORT    as long as nobody else on the machine has the port
//   10.87.0.x:PORT    for containers with a network of their own, and nobody else
//
// An address that would keep one of Synod's own servers from listening stays closed.
//
// A connection goes to one instance after the other until one takes it. Where none runs the port is
// closed, so that callers fail at once; or, if the app wants so (label discovery.wait), they wait
// for the first. What it carries is counted (calls/carried.h).
//
// Threads  Confined to its Lane.
// Memory   Two sockets for each port; of a connection what one side has not taken yet, at most
//          untaken_bytes_max.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "network/names/calls/caller_finder.h"
#include "network/names/calls/tally.h"
#include "network/names/core/balancer.h"
#include "network/names/directory.h"
#include "platform/base/instant.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::names {

// Where Synod's own servers listen on this machine, with the role of each.
using ServerAddresses = std::map<ports::Address, std::string>;

// An address of an app at which its callers do not reach it.
struct PortFailure {
  std::string app;
  ports::Address at;
  std::string reason;

  friend bool operator==(const PortFailure&, const PortFailure&) = default;
};

struct ServiceOptions {
  bool at_loopback = false;  // also at 127.0.0.1
  // "10.87": containers whose addresses begin so reach apps at 10.87.0.x, once there are any; ""
  std::string containers = {};
  // Whether a port is given to tasks of this machine, which need it themselves.
  std::function<bool(std::uint32_t)> is_of_tasks = {};
  // Who hears what is carried, and who finds out for whom; none: nobody.
  calls::Sink* counts = nullptr;
  calls::CallerFinder* finder = nullptr;
  ServerAddresses reserved = {};
};

class ServicePorts final : public DirectoryListener {
 public:
  ServicePorts(ports::Lane& lane, ports::Network& network, Directory& directory,
               ServiceOptions options);
  ~ServicePorts() override;

  // "127.96.0.7", by the app's place: every user of a Linux machine may listen there. "": the app
  // has no port that can be served here.
  std::string address_of(const core::Row& row) const;
  // The same for containers. "": they reach it where its instances are.
  std::string address_for_containers(const core::Row& row) const;

  // In place of those before: closes and opens what that changes.
  void reserve(const ServerAddresses& reserved);
  std::vector<PortFailure> failures(std::size_t count_max) const;

  void on_change(const core::Change& change) override;
  void on_replaced() override;

 private:
  class Connection;
  // One port of one app.
  struct Door {
    std::string app;
    std::size_t port = 0;  // by its number among the app's
    std::unique_ptr<ports::Listener> listener;
  };
  using Doors = std::map<ports::Address, Door>;

  void look(const std::string& app);
  // False: somebody else listens there.
  bool open(const ports::Address& at, const std::string& app, std::size_t port);
  // The role of the server that needs the address; nullptr: none does.
  const std::string* reserved_by(const ports::Address& at) const;
  void note_failure(const ports::Address& at, const std::string& app, const Error& error);
  std::string for_containers(const core::Row& row) const;
  bool is_for_containers(const std::string& host) const;
  void retry();

  ports::Lane& lane_;
  ports::Network& network_;
  Directory& directory_;
  ServiceOptions options_;
  core::Balancer balancer_;
  Doors doors_;
  std::map<std::string, std::map<ports::Address, std::size_t>> wanted_;     // by app
  std::map<std::pair<std::string, ports::Address>, std::string> failures_;  // by app and address
  std::map<std::uint64_t, std::unique_ptr<Connection>> connections_;
  std::uint64_t connected_ = 0;
  std::uint64_t rounds_ = 0;
  ports::TimerId retry_;
  ports::Scope scope_;
};

}  // namespace synod::names
