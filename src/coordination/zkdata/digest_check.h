// Whether a tree is ZooKeeper's, by the digests that its leader told with its writes.
//
// ZooKeeper tells a wrong one for a container that was made by plain `create`: it takes the node
// for a container, which its transaction does not say, and so the tree that it writes has an
// ordinary node there. What was asked for before that write was applied is added to the wrong sum.
//
// Source  Apache ZooKeeper 3.9, PrepRequestProcessor.pRequest2TxnCreate and precalculateDigest.
// Purity  Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

namespace synod::zkdata {

class DigestCheck {
 public:
  // What the sum would be off by for each node that the last transaction made.
  using Errors = std::function<std::vector<std::uint64_t>()>;

  // `told` of the tree whose digest is `digest`. True: it is ZooKeeper's.
  bool take(std::uint64_t told, std::uint64_t digest, const Errors& errors);

 private:
  bool follows(std::uint64_t off, const std::vector<std::uint64_t>& more);

  // In the sum that ZooKeeper went on with, the oldest first. It forgets the first ones when it has
  // caught up.
  std::vector<std::uint64_t> carried_;
};

}  // namespace synod::zkdata
