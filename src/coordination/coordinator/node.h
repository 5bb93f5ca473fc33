// One coordinator, whole: edges, engine, journal and links, built from ports and a parsed
// configuration. `cli` and the simulator differ only in the ports they supply.
//
//   Node node(ports, options);            // parts come to life on their Lanes
//   node.stop([&] { machine.stop(); });   // production: each part is destroyed on its Lane
//
// Stopping  in order: no connection is accepted; a leader hands over; once another one leads, what
//           clients have in flight is answered and their connections are closed; the log is
//           flushed. Each step is bounded: all of it takes about two seconds at most.
//
// Threads  The constructor may run anywhere; stop() on the engine's Lane. Destruction either once
//          stop() calls back, in that call or after it, or when none of the Lanes runs any more
//          (simulation).
// Memory   The ports outlive the Node.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "coordination/coordinator/admin/admin.h"
#include "coordination/coordinator/config/zoo_config.h"
#include "coordination/coordinator/edge/options.h"
#include "coordination/coordinator/engine/engine.h"
#include "coordination/storage/log.h"
#include "platform/base/planted.h"
#include "platform/ports/disk.h"
#include "platform/ports/gate.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"

namespace synod::coordinator {

class Edge;

struct NodePorts {
  ports::Lane& engine;
  ports::Lane& journal;             // a Lane of its own: it blocks on the disk
  ports::Lane& packer;              // for long computing that nobody waits for
  std::vector<ports::Lane*> edges;  // at least one; may be the engine's own
  ports::Network& network;
  ports::Disk& disk;
  ports::Gate& gate;  // with a place for each edge, and then one for each of `etcd_edges`
  // For etcd's API, so that its large requests do not delay ZooKeeper's clients. One for each edge,
  // or none: then the edges serve it.
  std::vector<ports::Lane*> etcd_edges = {};
};

struct NodeOptions {
  ZooConfig config;  // completed
  PlantedBug planted = PlantedBug::none;
  // ports::Host's. Empty: what the disk kept is believed after a restart of the machine, too.
  std::string boot_id;
  PlantedKeyBug planted_keys = PlantedKeyBug::none;
  bool slices_every_key = false;  // see Shared
  // The file `initialize` was there: silent voters are new, too (paxos::Options).
  bool founds_with_majority = false;
  std::optional<Duration> founds_after = Duration();  // paxos::Options
  // Of this machine or its cgroup, for limits that the configuration leaves open; 0: unknown, none.
  std::uint64_t memory_bytes = 0;
  // Sizes that no key of zoo.cfg sets; tests and the simulator make them small.
  storage::LogOptions log;
  std::uint64_t log_slots_kept = 20'000;  // behind the older snapshot, for laggards
  std::uint64_t ballast_size_bytes = 1 << 20;
  std::size_t batch_commands_max = LeaderQueueOptions{}.batch_commands_max;
  std::optional<EdgeShareLimits> edge_shares;
  Release release;
  std::string version = EdgeOptions{}.version;  // told to monitors
  MachineFacts machine;
  // Replays this server's files until they have the transaction, and writes what comes of it as
  // ZooKeeper does. Called on the packer's Lane. Empty: the admin server gives no snapshots.
  std::function<Result<ForeignSnapshot>(Zxid)> take_snapshot;
  ports::Kerberos* kerberos = nullptr;  // for config.auth.kerberos; outlives the Node
  // On the engine's Lane. Told once each.
  std::function<void(const Error&)> on_failed = [](const Error&) {};
  // The state was wrong; a process that starts again has that of the others. Empty: on_failed.
  std::function<void(const Error&)> on_quarantined;
  // On the packer's Lane: see EnginePorts. Empty: nobody writes it down.
  std::function<void(const std::string&)> on_members;
  // On the first Lane of etcd's API, once: its ports are open, and this server has caught up.
  std::function<void()> on_etcd_ready = [] {};
  std::function<void(const ports::Address&)> on_listening = [](const ports::Address&) {};
};

class Node {
 public:
  Node(NodePorts ports, NodeOptions options);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  void stop(std::function<void()> stopped);

  // For checkers: nullptr before it lives.
  const Engine* engine() const;
  const Shared& shared() const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

// What the engine is told, as the configuration says.
EngineOptions engine_options(const ZooConfig& config);

}  // namespace synod::coordinator
