// What the registry holds, as nodes of the coordination service: a copy in memory, and which nodes
// a change touches.
//
// Source   docs/formats/registry.md; src/orchestration/mesos/registry.proto.
// Memory   A copy of everything in the registry.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "orchestration/master/core/effects.h"
#include "orchestration/master/core/types.h"
#include "orchestration/master/model/messages.h"
#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::master {

// Nodes below the registry's path, without it: "/agents/3f". Agents in order of registration would
// make smaller writes, but a master of release 0.1.0 or 0.2.0 would then keep one in two places.
inline constexpr std::size_t agent_buckets = 256;
inline constexpr std::size_t happenings_max = 200;
// ZooKeeper's servers take requests of 1,048,575 bytes, and a write has other parts.
inline constexpr std::size_t node_size_bytes_max = 1'000'000;

std::string bucket_path(const core::AgentId& agent);
std::string framework_path(const core::FrameworkId& framework);
inline constexpr char epoch_path[] = "/epoch";  // the election's
inline constexpr char reign_path[] = "/reign";
inline constexpr char last_change_path[] = "/last_change";
inline constexpr char weights_path[] = "/weights";
inline constexpr char quotas_path[] = "/quotas";
inline constexpr char maintenance_path[] = "/maintenance";
inline constexpr char events_path[] = "/events";
inline constexpr char agents_path[] = "/agents";
inline constexpr char frameworks_path[] = "/frameworks";

// Who led: what the next master tells people about the end of it.
struct ReignRecord {
  std::string master_id;
  std::string address;
  MasterEpoch epoch;
  WallTime elected_at;
  Duration session_timeout;

  friend bool operator==(const ReignRecord&, const ReignRecord&) = default;
};

// The node by which a master learns whether a change whose answer was lost was made.
struct ChangeRecord {
  std::string master_id;
  std::uint64_t number = 0;

  friend bool operator==(const ChangeRecord&, const ChangeRecord&) = default;
};
Bytes encode(const ChangeRecord& record);
Result<ChangeRecord> read_change(ByteView bytes);

class Records {
 public:
  Records();
  ~Records();
  Records(const Records&) = delete;
  Records& operator=(const Records&) = delete;

  // One node as it was read. Error: malformed.
  Status load(const std::string& path, ByteView bytes);
  core::RegistrySnapshot snapshot() const;

  // Changes the copy and adds the paths of the nodes that are no longer as they were.
  void apply(const core::ToRegistry& change, std::set<std::string>& dirty);
  void apply(const Happening& happening, std::set<std::string>& dirty);
  void apply(const ReignRecord& reign, std::set<std::string>& dirty);

  // The node that a change touches, and how large that would be, about; "" and 0 if it touches
  // none.
  struct Place {
    std::string path;
    std::size_t size = 0;
  };
  Place place_after(const core::ToRegistry& change) const;
  // What the node must hold; nullopt: it must not exist.
  std::optional<Bytes> node(const std::string& path) const;
  // How large that is, about.
  std::size_t size_of(const std::string& path) const;
  // True if the node exists in the coordination service as far as was loaded or written.
  bool exists(const std::string& path) const { return existing_.contains(path); }
  const std::set<std::string>& existing() const { return existing_; }
  // Somebody deleted it.
  void lost(const std::string& path) { existing_.erase(path); }
  // A change of these nodes was made.
  void written(const std::set<std::string>& paths);

  const std::deque<Happening>& happenings() const { return happenings_; }
  const std::optional<ReignRecord>& reign() const { return reign_; }

 private:
  struct Agents;  // protobuf

  void apply(const core::PutDrain& change, std::set<std::string>& dirty);
  void apply(const core::PutQuotas& change, std::set<std::string>& dirty);
  void apply(const core::PutMaintenance& change, std::set<std::string>& dirty);

  std::unique_ptr<Agents> agents_;
  std::map<std::string, core::FrameworkRecord> frameworks_;  // by path
  std::vector<core::WeightRecord> weights_;
  std::vector<core::QuotaRecord> quotas_;
  core::MaintenanceRecord maintenance_;
  std::deque<Happening> happenings_;
  std::optional<ReignRecord> reign_;
  std::set<std::string> existing_;
};

}  // namespace synod::master
