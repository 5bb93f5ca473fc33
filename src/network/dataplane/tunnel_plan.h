// Which machines are reached through WireGuard, and which packets for them go there.
//
// Invariants  T1 two machines exchange plaintext only if the table lists one of them without a key,
//                as it lists agents of 0.8.0. Both read the same table, so they agree.
//             T2 a machine whose key cannot be used is unreachable.
// Source      docs/decisions/network.md, "The tunnel".
// Purity      Pure: decisions, and texts for others to run.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "network/names/core/table.h"

namespace synod::dataplane {

inline constexpr std::uint16_t tunnel_port = 8488;
inline constexpr std::uint16_t tunnel_probe_port = 8489;  // inside the tunnel
inline constexpr int tunnel_overhead_bytes = 60;
// Of packets. tunnel.sh has the first too, and the second leads through the overlay.
inline constexpr std::uint32_t tunnel_mark = 0x1000000;
inline constexpr std::uint32_t first_packet_mark = 0x2000000;
// The device has it, because the kernel's loose check of sources needs some address there.
inline constexpr char tunnel_device_address[] = "127.94.0.1";

struct TunnelOptions {
  std::string machine;     // this one's address, as its agent advertises it
  std::string public_key;  // in base64url
  std::string private_key_file;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> task_ports;  // first and last of each range
};

// Machines are named by their addresses.
struct TunnelPlan {
  std::map<std::string, std::string> keys;  // in base64; their packets are accepted
  std::set<std::string> encrypted;          // without a key in `keys` it is unreachable
  std::set<std::string> plaintext;
  std::map<std::string, std::string> names;  // of all but the unreachable, this one too
  std::set<std::pair<std::uint64_t, std::uint64_t>> task_ports;  // of all machines
  bool is_listed_without_key = false;
};

TunnelPlan plan_tunnel(const names::core::Table& table, const TunnelOptions& options);

// The agent's attribute, which the table repeats: KEY.31000-32000
std::string tunnel_announcement(const TunnelOptions& options);
bool changes_nodes(const names::core::Change& change);

// The selectors of ip-rule(8) that lead into the tunnel, each with its preference, one on a line.
std::string tunnel_rules(const TunnelPlan& plan);

enum class Departed : std::uint8_t { stay_unreachable, are_forgotten };
// An idempotent shell script. `departed`: the machines that were encrypted and are not listed.
std::string tunnel_script(const TunnelOptions& options, const TunnelPlan& plan, Departed departed);
std::string tunnel_removal_script();

}  // namespace synod::dataplane
