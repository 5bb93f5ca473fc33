// The peers that a data plane has put into its tunnel, in a file for the agent. A node's removal
// waits until no such file has its address.
//
// Format  docs/formats/dataplane.md.
#pragma once

#include <fstream>
#include <string>

namespace synod::cli {

inline constexpr char tunnel_peers_file[] = "tunnel.peers";  // in WORK_DIR/dataplane

inline bool has_tunnel_peer(const std::string& work_dir, const std::string& address) {
  std::ifstream file(work_dir + "/dataplane/" + tunnel_peers_file);
  for (std::string line; std::getline(file, line);) {
    if (line == address) {
      return true;
    }
  }
  return false;
}

}  // namespace synod::cli
