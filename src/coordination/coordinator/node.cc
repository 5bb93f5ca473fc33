#include "coordination/coordinator/node.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "coordination/coordinator/admin/admin.h"
#include "coordination/coordinator/config/reconfig.h"
#include "coordination/coordinator/config/workloads.h"
#include "coordination/coordinator/edge/edge.h"
#include "coordination/coordinator/etcd/service.h"
#include "coordination/coordinator/journal/journal.h"
#include "coordination/coordinator/task_admission.h"
#include "coordination/coordinator/zookeeper/door.h"
#include "coordination/coordinator/zookeeper/rights.h"
#include "platform/access/namespace_state.h"
#include "platform/base/check.h"
#include "platform/ports/resolve.h"
#include "platform/ports/scope.h"
#include "platform/ports/submit.h"

namespace synod::coordinator {
namespace {

constexpr std::int64_t heartbeats_per_timeout = 5;
constexpr std::int64_t heartbeats_per_timeout_with_leases = 10;  // they renew them
constexpr Duration own_name_patience = Duration::seconds(60);
// A snapshot from a peer is loaded beside the old state, and queues and the log want memory, too.
constexpr std::uint64_t state_part_of_memory = 4;
// The keyspace's quota, unless zoo.cfg sets one: this part of the memory, at most etcd's default.
constexpr std::uint64_t keys_part_of_memory = 8;
constexpr std::uint64_t keys_quota_bytes_max = std::uint64_t{2} << 30;
constexpr int etcd_backlog = 4096;  // an API server of Kubernetes opens 60 connections at once

}  // namespace

EngineOptions engine_options(const ZooConfig& config) {
  EngineOptions options;
  options.self = config.my_id.value_or(NodeId(1));
  options.tick = Duration::millis(config.tick_ms);
  options.election_timeout = Duration::millis(config.election_timeout_ms());
  // Their product may not fit a Duration.
  constexpr std::int64_t init_limit_ms_max = 3'600'000;
  options.ballot_timeout_max = Duration::millis(
      std::min(std::int64_t{config.tick_ms} * config.init_limit_ticks, init_limit_ms_max));
  options.heartbeat_interval =
      options.election_timeout /
      (config.lease_ms == 0 ? heartbeats_per_timeout : heartbeats_per_timeout_with_leases);
  options.lease = Duration::millis(config.lease_ms);
  options.early_commit = config.early_commit;
  options.snapshots.every = std::max<std::uint64_t>(config.snapshot_count, 1);
  options.snapshots.every_bytes =
      static_cast<std::uint64_t>(std::max<std::int64_t>(config.snapshot_log_kb, 0)) << 10;
  options.empty_nodes.interval = Duration::millis(config.container_check_interval_ms);
  options.empty_nodes.per_minute_max = config.containers_per_minute_max;
  options.empty_nodes.never_used = Duration::millis(config.container_never_used_ms);
  options.state_limit_bytes = config.state_limit_bytes.value_or(0);
  options.config_text = config_node_text(config);
  options.peer_tls = peer_tls_of(config);
  options.reconfig_enabled = config.reconfig_enabled;
  options.etcd_quota_bytes = config.etcd.quota_bytes.value_or(0);
  options.changes_etcd_members = config.etcd.changes_members;
  options.standalone_enabled = config.standalone_enabled;
  for (paxos::Member& member : members_of(config)) {
    // The file founds; what it says of addresses is not written down.
    options.addresses[member.node] = std::exchange(member.address, "");
    options.members.push_back(std::move(member));
  }
  for (const ServerLine& server : config.servers) {
    if (server.id == options.self) {
      options.peer_listen = config.etcd.peer_listen.value_or(server.peer);
      if (config.peers_reach_all_addresses) {
        options.peer_listen.host = "0.0.0.0";
      }
    } else {
      options.peers.emplace(server.id, server.peer);
    }
  }
  if (options.members.empty()) {
    paxos::Member alone;
    alone.node = options.self;
    options.members.push_back(alone);
  }
  return options;
}

// Each part is made, called and destroyed on its own Lane; what crosses are Senders.
struct Node::Parts {
  Parts(NodePorts the_ports, NodeOptions the_options)
      : lanes(std::move(the_ports)),
        options(std::move(the_options)),
        shared(lanes.gate, lanes.edges.size()),
        edges(lanes.edges.size()),
        zookeeper_doors(lanes.edges.size()),
        admissions(lanes.edges.size()) {
    shared.switches = switches_of(options.config);
    if (const std::string& rights = options.config.auth.rights; !rights.empty()) {
      shared.default_quota_path = rights + "/" + access::state_quota_node("znodes", "/");
    }
    if (!options.config.state_limit_bytes.has_value()) {
      options.config.state_limit_bytes = options.memory_bytes / state_part_of_memory;
    }
    if (options.config.etcd.port.has_value() || admits_workloads(options.config.auth)) {
      prepare_etcd();
    }
  }

  // Each edge gets a second inbox, for its service of etcd's API.
  void prepare_etcd() {
    etcd_services.resize(edges.size());
    shared.inboxes.resize(2 * edges.size(), Inbox{.of_keys = true});
    shared.planted_keys = options.planted_keys;
    shared.slices_every_key = options.slices_every_key;
    std::optional<std::uint64_t>& quota = options.config.etcd.quota_bytes;
    if (!quota.has_value()) {
      quota = options.memory_bytes == 0
                  ? keys_quota_bytes_max
                  : std::min(keys_quota_bytes_max, options.memory_bytes / keys_part_of_memory);
    }
  }

  ports::Lane& etcd_lane(EdgeIndex i) const {
    return *(lanes.etcd_edges.empty() ? lanes.edges : lanes.etcd_edges)[i];
  }

  // Of ZooKeeper's audit log: what the process does itself.
  void audit(const char* operation, const char* result) {
    if (options.config.audit) {
      lanes.engine.log().info("audit", "user={}\toperation={}\tresult={}", options.machine.user,
                              operation, result);
    }
  }

  void build() {
    audit("serverStart", "success");
    // The journal first: what it reports comes to the engine's Lane behind the engine's birth.
    lanes.journal.post([this] { build_journal(); });
    // Nothing of a client can be for the engine before it has answered that client's first request.
    const ports::Sender<EdgeMessage> to_engine(lanes.engine, [this](EdgeMessage message) {
      if (engine != nullptr) {
        engine->on(std::move(message));
      }
    });
    for (EdgeIndex i = 0; i < edges.size(); ++i) {
      lanes.edges[i]->post([this, i, to_engine] {
        EdgeOptions edge = edge_options(options.config, i, edges.size());
        edge.shares = options.edge_shares.value_or(edge.shares);
        edge.planted = options.planted;
        edge.version = options.version;
        edge.machine = options.machine;
        edge.kerberos = options.kerberos;
        edges[i] = std::make_unique<Edge>(*lanes.edges[i], shared, to_engine, std::move(edge));
        zookeeper_doors[i] = std::make_unique<ZooKeeperDoor>(*edges[i]);
        if (admits_workloads(options.config.auth)) {
          build_admission(i);
        }
      });
    }
    for (EdgeIndex i = 0; i < etcd_services.size(); ++i) {
      etcd_lane(i).post([this, i, to_engine] {
        const auto inbox = static_cast<EdgeIndex>(edges.size() + i);
        etcd_services[i] = std::make_unique<etcd::Service>(
            etcd::ServicePorts{etcd_lane(i), lanes.packer, lanes.network, shared, to_engine, inbox,
                               lanes.etcd_edges.empty() ? i : inbox, i == 0,
                               options.machine.resident_bytes,
                               Duration::millis(options.config.slow_request_ms)},
            options.config.etcd, options.config.auth, options.config.audit);
      });
    }
    lanes.edges[0]->post([this] {
      listen_to_clients();
      listen_to_etcd_clients();
      open_admin();
    });
  }

  // A stream stays on the Lane that has read its first bytes.
  void build_admission(EdgeIndex i) {
    SYNOD_CHECK(lanes.etcd_edges.empty());
    admissions[i] = std::make_unique<TaskAdmission>(
        *edges[i],
        [this, i](TaskAdmission::Protocol protocol, std::unique_ptr<ports::Stream> stream) {
          if (protocol == TaskAdmission::Protocol::zookeeper) {
            zookeeper_doors[i]->accept(std::move(stream));
          } else {
            etcd_services[i]->accept(std::move(stream), {});
          }
        });
  }

  void build_journal() {
    JournalOptions journal_options;
    journal_options.self = options.config.my_id.value_or(NodeId());
    journal_options.log_directory = options.config.data_log_dir + "/log";
    journal_options.snapshot_directory = options.config.data_dir + "/snapshots";
    journal_options.log = options.log;
    journal_options.log.boot_id = options.boot_id;
    journal_options.log.retired_size_bytes_max = options.config.backup_log_size_bytes_max;
    journal_options.ballast_size_bytes = options.ballast_size_bytes;
    journal_options.snapshot.keep = options.config.snapshots_retained;
    journal_options.purge_interval =
        Duration::seconds(std::int64_t{3600} * options.config.purge_interval_hours);
    journal_options.planted = options.planted;
    journal_options.log.planted = options.planted;
    journal_options.snapshot.planted = options.planted;
    ports::Sender<JournalReport> to_engine(lanes.engine, [this](JournalReport report) {
      if (engine != nullptr) {
        engine->on(std::move(report));
      }
    });
    journal = std::make_unique<Journal>(lanes.journal, lanes.packer, lanes.disk,
                                        std::move(journal_options), std::move(to_engine));
    lanes.engine.post([this, commands = journal->commands()] { build_engine(commands); });
  }

  void build_engine(const ports::Sender<JournalCommand>& commands) {
    std::vector<ports::Sender<Wake>> wakers;
    for (EdgeIndex i = 0; i < edges.size(); ++i) {
      wakers.emplace_back(*lanes.edges[i], [this, i](Wake) {
        if (edges[i] != nullptr) {
          edges[i]->wake();
        }
      });
    }
    for (EdgeIndex i = 0; i < etcd_services.size(); ++i) {
      wakers.emplace_back(etcd_lane(i), [this, i](Wake) {
        if (etcd_services[i] != nullptr) {
          etcd_services[i]->wake();
        }
      });
    }
    EngineOptions engine_opts = engine_options(options.config);
    engine_opts.planted = options.planted;
    engine_opts.founds_with_majority = options.founds_with_majority;
    engine_opts.founds_after = options.founds_after;
    engine_opts.release = options.release;
    engine_opts.audit_user = options.config.audit ? options.machine.user : "";
    engine_opts.log_slots_kept = options.log_slots_kept;
    engine_opts.queue.batch_commands_max = options.batch_commands_max;
    engine = std::make_unique<Engine>(
        EnginePorts{lanes.engine, lanes.network, shared, commands, std::move(wakers),
                    options.on_failed, options.on_quarantined, members_writer()},
        std::move(engine_opts));
  }

  // ---- the clients' ports, on the first edge's Lane

  void listen_to_clients() {
    const ZooConfig& config = options.config;
    ports::Tls tls = client_tls_of(config);
    if (config.secure_client_port.has_value()) {
      listen({config.secure_client_port_address, *config.secure_client_port}, tls);
    }
    if (config.client_port.has_value()) {
      tls.takes_plain = true;
      listen({config.client_port_address, *config.client_port},
             config.client_port_takes_tls ? tls : ports::Tls{});
    }
  }

  ports::Address with_ipv6(const ports::Address& at) const {
    return ports::with_ipv6(lanes.network, at);
  }

  void listen(const ports::HostPort& at, const ports::Tls& tls) {
    const auto resolved = scope.wrap([this, tls](auto&& addresses) {
      if (!addresses) {
        tell_failed(with_context("client address", addresses.error()));
        return;
      }
      ports::ListenOptions listen_options;
      listen_options.backlog = options.config.listen_backlog;
      listen_options.tls = tls;
      auto listening = lanes.network.listen(
          *lanes.edges[0], with_ipv6(addresses->front()), listen_options,
          [this](std::unique_ptr<ports::Stream> stream) { accept(std::move(stream)); });
      if (!listening) {
        tell_failed(with_context("client port", listening.error()));
        return;
      }
      listeners.push_back(std::move(listening).value());
      const ports::Address address = listeners.back()->address();
      lanes.engine.post([this, address] { options.on_listening(address); });
    });
    ports::resolve_own(lanes.network, *lanes.edges[0], at, own_name_patience, resolved);
  }

  void listen_to_etcd_clients() {
    const std::vector<EtcdListener> all = options.config.etcd.listeners();
    etcd_listeners_pending = all.size();
    if (!all.empty() && admits_workloads(options.config.auth)) {
      lanes.edges[0]->log().warning("etcd",
                                    "synod.etcd.port is set: unless etcd's authentication is on, "
                                    "this server denies the tasks "
                                    "of namespaces that are not private, and the port's clients "
                                    "can read their keys; `synod keys` needs no port");
    }
    for (const EtcdListener& listener : all) {
      listen_for_etcd(listener, &listener == &all.front());
    }
  }

  void listen_for_etcd(const EtcdListener& listener, bool is_main) {
    const auto resolved = scope.wrap([this, listener, is_main](auto&& addresses) {
      const EtcdKeys& keys = options.config.etcd;
      const char* more = listener.serves_calls ? "synod.etcd.listenUrls" : "synod.etcd.metricsUrls";
      if (!addresses) {
        return tell_failed(with_context(is_main ? "synod.etcd.address" : more, addresses.error()));
      }
      auto listening =
          lanes.network.listen(*lanes.edges[0], with_ipv6(addresses->front()),
                               {etcd_backlog, listener.has_tls ? keys.tls : ports::Tls()},
                               [this, listener](std::unique_ptr<ports::Stream> stream) {
                                 accept_etcd(std::move(stream), listener);
                               });
      if (!listening) {
        return tell_failed(with_context(is_main ? "synod.etcd.port" : more, listening.error()));
      }
      listeners.push_back(std::move(listening).value());
      if (--etcd_listeners_pending == 0) {
        lanes.edges[0]->log().info("etcd", "serving etcd's API at {}", keys.advertise_url);
        etcd_lane(0).post([this] { etcd_services[0]->when_caught_up(options.on_etcd_ready); });
      }
    });
    ports::resolve_own(lanes.network, *lanes.edges[0], listener.at, own_name_patience, resolved);
  }

  // On the first edge's Lane, where all listeners are.
  bool is_unconfirmed(const ports::Peer& peer) const {
    return !peer.certificate_subject.empty() &&
           edges[0]->peek_at_state([&](const znode::State& state) {
             return awaits_confirmation(state.tree(), options.config.auth.rights, peer);
           });
  }

  void accept_etcd(std::unique_ptr<ports::Stream> stream, const EtcdListener& listener) {
    if (is_unconfirmed(stream->peer())) {
      return;
    }
    const EdgeIndex to = next_etcd_service;
    next_etcd_service = static_cast<EdgeIndex>((to + 1) % edges.size());
    etcd_lane(to).post([this, to, listener, stream = std::move(stream)]() mutable {
      if (etcd_services[to] != nullptr) {
        etcd_services[to]->accept(std::move(stream), listener);
      }
    });
  }

  // Nobody's clients need it: what cannot be had is said, and no more.
  void open_admin() {
    const ZooConfig& config = options.config;
    struct Door {
      std::optional<std::uint16_t> port;
      const std::string& address;
    };
    for (const Door& door :
         {Door{config.admin_enabled ? config.admin_port : std::nullopt, config.admin_address},
          Door{config.metrics_port, config.metrics_address}}) {
      if (!door.port.has_value()) {
        continue;
      }
      if (admin == nullptr) {
        AdminOptions admin_options;
        admin_options.commands_url = config.admin_url;
        admin_options.only_metrics = !config.admin_enabled;
        admin_options.tls = admin_tls_of(config);
        admin_options.shed = [this](unsigned percent, std::function<void(std::size_t)> done) {
          shed(percent, std::move(done));
        };
        if (options.take_snapshot && config.admin_gives_snapshots) {
          admin_options.take_snapshot = [this](Zxid zxid, SnapshotTaken taken) {
            take_snapshot(zxid, std::move(taken));
          };
          admin_options.snapshot_interval = Duration::millis(config.admin_snapshot_interval_ms);
        }
        admin = std::make_unique<Admin>(*edges[0], lanes.network, std::move(admin_options));
      }
      lanes.network.resolve(
          *lanes.edges[0], {door.address, *door.port}, scope.wrap([this](auto&& addresses) {
            Log& log = lanes.edges[0]->log();
            const Status listening = addresses ? admin->listen(with_ipv6(addresses->front()))
                                               : Status(addresses.error());
            if (listening) {
              log.info("admin", "listening on http://{}", to_string(admin->address()));
            } else {
              log.warning("admin", "no admin server: {}", to_string(listening.error()));
            }
          }));
    }
  }

  // On the packer's Lane tasks may be left when the Node has gone: they take with them what they
  // need.
  std::function<void(const std::string&)> members_writer() {
    if (!options.on_members) {
      return {};
    }
    return [this](const std::string& members) {
      lanes.packer.post([write = options.on_members, members] { write(members); });
    };
  }

  // For as long as that takes nothing else is packed: our own snapshots wait for it.
  void take_snapshot(Zxid zxid, SnapshotTaken taken) {
    ports::submit(
        *lanes.edges[0], lanes.packer, [zxid, take = options.take_snapshot] { return take(zxid); },
        scope.wrap(std::move(taken)));
  }

  // Of every edge, on its Lane; the sum is told on the first one's.
  void shed(unsigned percent, std::function<void(std::size_t)> done) {
    struct Sum {
      std::size_t left;
      std::size_t count;
    };
    const auto sum = std::make_shared<Sum>(Sum{edges.size(), 0});
    const auto add = [sum, done = std::move(done)](std::size_t count) {
      sum->count += count;
      if (--sum->left == 0) {
        done(sum->count);
      }
    };
    ports::Lane& home = *lanes.edges[0];
    for (EdgeIndex i = 0; i < edges.size(); ++i) {
      ports::submit(
          home, *lanes.edges[i],
          [this, i, percent] { return edges[i] == nullptr ? 0 : edges[i]->shed(percent); }, add);
    }
  }

  // Round and round the edges.
  void accept(std::unique_ptr<ports::Stream> stream) {
    if (is_unconfirmed(stream->peer())) {
      return;
    }
    const EdgeIndex to = next_edge;
    next_edge = static_cast<EdgeIndex>((next_edge + 1) % edges.size());
    if (to == 0) {
      accept_at(0, std::move(stream));
      return;
    }
    lanes.edges[to]->post([this, to, stream = std::move(stream)]() mutable {
      if (edges[to] != nullptr) {
        accept_at(to, std::move(stream));
      }
    });
  }

  void accept_at(EdgeIndex i, std::unique_ptr<ports::Stream> stream) {
    if (admissions[i] != nullptr && stream->peer().certificate_subject.empty()) {
      return admissions[i]->accept(std::move(stream));
    }
    zookeeper_doors[i]->accept(std::move(stream));
  }

  // Once, though two ports may fail for one reason: whoever hears it stops us.
  void tell_failed(const Error& error) {
    if (std::exchange(failure_told, true)) {
      return;
    }
    lanes.engine.post([this, error] { options.on_failed(error); });
  }

  // ---- the end

  void stop() {
    audit("serverStop", "invoked");
    lanes.edges[0]->post([this] {
      scope.reset();
      listeners.clear();
    });
    if (engine == nullptr) {
      drain_edges();
    } else {
      engine->leave([this] { drain_edges(); });
    }
  }

  void drain_edges() {
    edges_draining = edges.size() + etcd_services.size();
    const auto drained = [this] {
      if (--edges_draining == 0) {
        applied = engine == nullptr ? Slot() : engine->applied();
        stop_edge(0);
      }
    };
    const auto tell = [this, drained] { lanes.engine.post(drained); };
    for (EdgeIndex i = 0; i < edges.size(); ++i) {
      lanes.edges[i]->post(
          [this, i, tell] { edges[i] == nullptr ? tell() : edges[i]->drain(tell); });
    }
    for (EdgeIndex i = 0; i < etcd_services.size(); ++i) {
      etcd_lane(i).post([this, i, tell] {
        etcd_services[i] == nullptr ? tell() : etcd_services[i]->drain(tell);
      });
    }
  }

  // Edges, then the journal, then the engine, each on its Lane.
  void stop_edge(EdgeIndex i) {
    if (i == edges.size()) {
      lanes.journal.post([this] {
        if (journal != nullptr) {
          journal->finish(applied);
        }
        journal.reset();
        lanes.engine.post([this] {
          engine.reset();
          run_out(0);
        });
      });
      return;
    }
    lanes.edges[i]->post([this, i] {
      if (i == 0) {
        admin.reset();
      }
      admissions[i].reset();
      edges[i].reset();
      zookeeper_doors[i].reset();
      if (etcd_services.empty()) {
        return stop_edge(static_cast<EdgeIndex>(i + 1));
      }
      etcd_lane(i).post([this, i] {
        etcd_services[i].reset();
        stop_edge(static_cast<EdgeIndex>(i + 1));
      });
    });
  }

  // What the parts sent each other until their ends still lies on the Lanes, and looks for them
  // here. Only behind all of it may the Node go.
  void run_out(EdgeIndex i) {
    if (i == edges.size() + lanes.etcd_edges.size()) {
      lanes.engine.post([this] { std::exchange(stopped, nullptr)(); });
      return;
    }
    ports::Lane& lane = i < edges.size() ? *lanes.edges[i] : *lanes.etcd_edges[i - edges.size()];
    lane.post([this, i] { run_out(static_cast<EdgeIndex>(i + 1)); });
  }

  NodePorts lanes;
  NodeOptions options;
  Shared shared;
  std::unique_ptr<Journal> journal;
  std::unique_ptr<Engine> engine;
  std::vector<std::unique_ptr<Edge>> edges;
  std::vector<std::unique_ptr<ZooKeeperDoor>> zookeeper_doors;  // one for each edge
  std::vector<std::unique_ptr<etcd::Service>> etcd_services;    // the same, or none
  std::vector<std::unique_ptr<TaskAdmission>> admissions;       // nullptr: tasks are not admitted
  EdgeIndex next_etcd_service = 0;
  std::size_t etcd_listeners_pending = 0;
  std::vector<std::unique_ptr<ports::Listener>> listeners;
  bool failure_told = false;
  std::unique_ptr<Admin> admin;  // on the first edge's Lane; nullptr: none is configured
  EdgeIndex next_edge = 0;
  std::size_t edges_draining = 0;  // on the engine's Lane
  Slot applied;                    // when the last edge was drained
  std::function<void()> stopped;
  ports::Scope scope;  // of the first edge's Lane
};

Node::Node(NodePorts ports, NodeOptions options)
    : parts_(std::make_unique<Parts>(std::move(ports), std::move(options))) {
  parts_->build();
}

Node::~Node() = default;

void Node::stop(std::function<void()> stopped) {
  parts_->stopped = std::move(stopped);
  parts_->stop();
}

const Engine* Node::engine() const { return parts_->engine.get(); }
const Shared& Node::shared() const { return parts_->shared; }

}  // namespace synod::coordinator
