// WORK_DIR/dataplane: how an agent and its data plane know of each other.
//
// Format  docs/formats/dataplane.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/names/core/ip_range.h"
#include "platform/base/instant.h"
#include "platform/base/result.h"
#include "platform/machine/posix/descriptor.h"
#include "platform/ports/disk.h"
#include "platform/ports/processes.h"

namespace synod::cli {

// In the environment of each data plane, with its directory.
inline constexpr char dataplane_variable[] = "SYNOD_DATAPLANE";

// A data plane is replaced when any of these changes.
struct DataplaneSettings {
  std::string program;  // identifies the binary's file
  std::string master;   // zk://...
  Duration session_timeout;
  std::string tls;          // the agent's --tls
  std::string certificate;  // what that and the environment come to
  std::string hostname;
  std::string ip;
  std::string advertised_ip;
  std::uint16_t agent_port = 0;
  std::string zone;
  std::uint16_t dns_port = 0;
  std::uint16_t xds_port = 0;
  bool follows_used_alone = false;
  std::string service_ports;  // own, all or off
  std::int64_t threads = 0;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> task_ports;  // first and last of each range
  // Only for an agent that runs as root.
  std::optional<names::core::IpRange> virtual_ips;
  std::string resolver;
  std::string identities;  // the directory of its tasks' identities
  // Only if it runs containers.
  std::optional<names::core::IpRange> container_network;
  std::string container_resolver;
  std::optional<names::core::IpRange> overlay;
  std::string overlay_subnet;  // empty: it follows from the address
  std::string tunnel_key;      // the public one; there is one with every overlay
};

std::string to_text(const DataplaneSettings& settings);
Result<DataplaneSettings> dataplane_settings_from(const std::string& text);
std::string settings_digest(const std::string& text);

// A process, and the digest of the settings that it runs with or wants.
struct DataplaneRecord {
  ports::ProcessId process;
  std::string boot_id;
  std::string settings;
};

class DataplaneDirectory {
 public:
  // Creates it, for its owner alone.
  static Result<DataplaneDirectory> open(const std::string& path);

  const std::string& path() const { return path_; }
  int descriptor() const { return descriptor_.get(); }
  // Short enough for a Unix socket, wherever the directory is. Valid in this process only.
  std::string short_path(const std::string& name) const;
  // It was removed or renamed.
  bool is_gone() const;

  Result<Bytes> read(const std::string& name) const;
  Status write(const std::string& name, const std::string& text) const;
  // nullopt: there is none, or it is from before the last boot.
  std::optional<DataplaneRecord> read_record(const std::string& name,
                                             const std::string& boot_id) const;
  Status write_record(const std::string& name, const DataplaneRecord& record) const;

 private:
  std::string path_;
  machine::Descriptor descriptor_;
};

// Its files are for their owner alone. Static: writes under way outlive whoever began them.
ports::Disk& private_disk();

}  // namespace synod::cli
