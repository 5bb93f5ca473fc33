// Volumes that share a writer are one group, which is saved and restored whole.
//
// Invariant  Every writer and every volume is in exactly one group.
// Purity     Functions of their arguments.
#pragma once

#include <compare>
#include <set>
#include <string>
#include <vector>

namespace synod::services::volume_ops {

struct VolumeOnNode {
  std::string node;
  std::string name;  // unique on its node; that of a host directory is its absolute path

  auto operator<=>(const VolumeOnNode&) const = default;
};

// A mount that only reads is no use: it links nothing.
struct WritingUse {
  std::string writer;  // an instance, an app or a job, as the caller counts them
  VolumeOnNode volume;
};

struct VolumeGroup {
  std::set<std::string> writers;
  std::set<VolumeOnNode> volumes;

  bool operator==(const VolumeGroup&) const = default;
};

// Whether they have files in common: they are the same, or one directory is within the other.
bool overlap(const VolumeOnNode& one, const VolumeOnNode& other);
// In the order of their first volumes.
std::vector<VolumeGroup> group_volumes(const std::vector<WritingUse>& uses);

}  // namespace synod::services::volume_ops
