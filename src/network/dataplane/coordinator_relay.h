// local.coordinators.synod: tasks speak ZooKeeper's protocol (2181) or etcd's (2379) to it in
// plaintext, and each connection is carried to a coordinator over TLS, under its task's identity.
//
// The node's certificate is never presented on them, so no fault here can lend it to a task.
// Clients know one address, so the relay ends their connections to a coordinator that has failed.
//
// Source   docs/decisions/client-apis.md.
// Threads  Confined to its Lane.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "network/dataplane/coordinator_health.h"
#include "network/dataplane/steering.h"
#include "network/names/directory.h"
#include "network/names/dns/message.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::dataplane {

struct CoordinatorRelayOptions {
  struct Task {
    std::string container;  // empty: the caller is not a task
    std::string token;
  };
  // Who has connected from `from` to `to`. Answers once, on a later turn.
  std::function<void(const ports::Address& from, const ports::Address& to,
                     std::function<void(const Task&)>)>
      find_task;
  zkclient::ConnectString coordinators;
  std::size_t connections_max = 0;
};

class CoordinatorRelay final : private names::DirectoryListener {
 public:
  CoordinatorRelay(ports::Lane& lane, ports::Network& network, names::Directory& directory,
                   Steering& steering, CoordinatorRelayOptions options);
  ~CoordinatorRelay() override;
  CoordinatorRelay(const CoordinatorRelay&) = delete;
  CoordinatorRelay& operator=(const CoordinatorRelay&) = delete;

  // nullopt: another name. Code::failed: not yet.
  std::optional<names::dns::Answer> answer(const names::dns::Question& question) const;
  std::size_t connections() const { return connections_.size(); }
  // Ends the connections, a few at a time: their clients reconnect, to the successor.
  void drain() { draining_since_ = lane_.now(); }

 private:
  class Connection;

  void on_change(const names::core::Change& /*change*/) override {}
  void on_replaced() override { listen(); }
  void listen();
  void accept(std::unique_ptr<ports::Stream> stream, std::uint16_t port, const char* protocol);
  void carry(std::uint64_t number, const CoordinatorRelayOptions::Task& task, const char* protocol);
  void move_connections();
  void warn(const std::string& text);

  ports::Lane& lane_;
  ports::Network& network_;
  names::Directory& directory_;
  Steering& steering_;
  const CoordinatorRelayOptions options_;
  const std::string address_;
  std::vector<std::unique_ptr<ports::Listener>> listeners_;
  std::map<std::uint64_t, std::unique_ptr<Connection>> connections_;
  std::uint64_t last_number_ = 0;
  CoordinatorHealth health_;
  Instant used_at_;
  std::optional<Instant> draining_since_;
  std::optional<Instant> warned_at_;
  ports::Scope scope_;
};

}  // namespace synod::dataplane
