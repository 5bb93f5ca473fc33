// What an Edge is told at its construction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordination/coordinator/config/zoo_config.h"
#include "coordination/coordinator/edge/shares.h"
#include "coordination/coordinator/messages/edge.h"
#include "platform/base/ids.h"
#include "platform/base/instant.h"
#include "platform/base/limits.h"
#include "platform/base/planted.h"
#include "platform/ports/kerberos.h"

namespace synod::coordinator {

// What the process and its disks say of themselves; asked only when a monitor asks. Empty
// functions: nobody can say.
struct MachineFacts {
  struct Descriptors {
    std::uint64_t open = 0;
    std::uint64_t max = 0;
  };
  std::function<Descriptors()> descriptors;
  std::function<std::uint64_t(const std::string& directory)> size_bytes;  // of all files in it
  std::string user = "synod";                                             // whom it runs as
  std::function<std::uint64_t()> resident_bytes = {};
};

struct EdgeOptions {
  EdgeIndex index = 0;
  NodeId self{1};
  bool standalone = false;
  bool observer = false;
  std::int32_t session_timeout_ms_min = 6000;
  std::int32_t session_timeout_ms_max = 60000;
  std::size_t connections_per_address_max = 60;  // 0: unlimited
  std::size_t connections_max = 0;               // 0: unlimited
  std::size_t frame_size_bytes_max = limits::zk_frame_size_bytes_max;
  // Requests of one connection that are not answered yet; above it nothing more is read.
  std::size_t requests_outstanding_max = 1000;
  // Unanswered writes, and replies that the client does not take: above either nothing is read.
  std::size_t connection_buffer_bytes_max = 4U << 20;
  // Events for a client that does not read: above it the connection is closed.
  std::size_t events_unread_bytes_max = 32U << 20;
  // Of all connections together: above it those with most are closed.
  std::size_t output_bytes_max = 256U << 20;
  // Of the replicated state; 0: none. What would make it larger is refused.
  std::uint64_t state_limit_bytes = 0;
  std::uint64_t etcd_quota_bytes = 0;  // only reported
  bool has_etcd_port = false;          // likewise
  // What all hold and have at the engine.
  EdgeShareLimits shares;
  // A connection without a session is closed after this.
  Duration handshake_timeout = Duration::seconds(10);
  // Without a quorum for so long it serves clients that ask for no more than reads; 0: never.
  Duration read_only_after;
  // Every read of the tree waits for a barrier of its own, as if a sync stood before it.
  bool linearizable_reads = false;
  // What becomes of reconfig: ok sends it to the leader, else it fails so.
  zkwire::Code reconfig = zkwire::Code::reconfig_disabled;
  // A request that waited longer for its answer is named in the log; 0: none is.
  Duration slow_request = Duration::seconds(1);
  bool audit = false;        // a line in the log for each change that clients ask for
  std::string super_digest;  // "super:base64"; empty: nobody
  bool digest_enabled = true;
  ClientAuth auth;                      // certificates, SASL, and whether one of them must be there
  ports::Kerberos* kerberos = nullptr;  // logs in by it, not by passwords
  std::set<std::string> four_letter_words;  // "*" is all
  // As ZooKeeper tells its own: number, dash, revision, and when it was built.
  std::string version = "3.10.0-synod, built on 01/01/1970 00:00 UTC";
  // key=value lines of conf.
  std::vector<std::pair<std::string, std::string>> configuration;
  std::string config_text;  // the file, as it was at the start
  std::string data_dir;
  std::string data_log_dir;
  MachineFacts machine;
  PlantedBug planted = PlantedBug::none;  // simulator and tests only
};

// As the configuration says. Precondition: complete_zoo_config succeeded.
// `edges`: how many the coordinator has; what is bounded for all of them is divided.
EdgeOptions edge_options(const ZooConfig& config, EdgeIndex index, std::size_t edges = 1);
znode::Switches switches_of(const ZooConfig& config);

}  // namespace synod::coordinator
