// Which names the certificates of a cluster of `synod join` have. No name has two owners.
//
// Source  docs/formats/cluster-ca.md.
// Purity  Functions of their arguments.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "platform/base/result.h"

namespace synod::cli {

// No worker's certificate has it, so a client that verifies it speaks to the control plane.
inline constexpr char control_plane_name[] = "leader.master.synod";

struct CertifiedNames {
  std::map<std::string, std::string> owners;  // the address of each host name's node
  std::set<std::string> cluster;              // of every node that may hold the control plane

  std::vector<std::string> of_node(const std::string& address) const;
  // Skips names that are invalid, reserved or taken. Returns whether the node has got any.
  bool claim(const std::string& address, const std::vector<std::string>& wanted);
  // For a node with a new address: those of the names that `from` owns.
  void transfer(const std::vector<std::string>& names, const std::string& from,
                const std::string& to);
  // Precondition: the certificates that have the node's names are revoked.
  void release(const std::string& address);

  // A DNS name or an IP address.
  Status add_to_cluster(const std::string& name);
  Status remove_from_cluster(const std::string& name);

  // The subject alternative names for this common name; the address is the first.
  std::vector<std::string> hosts(const std::string& common_name, const std::string& address) const;
};

// The address in a node's common name; empty if it is not of that form.
std::string address_in_common_name(const std::string& name);

}  // namespace synod::cli
