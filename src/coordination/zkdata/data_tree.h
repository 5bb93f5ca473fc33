// ZooKeeper's tree, made again of the files that it left: one snapshot, then its logs in order.
//
//   DataTree tree;
//   tree.load(snapshot, zxid);      // uncompressed, with the zxid of its name
//   tree.replay(log);               // each that may hold something newer, the oldest first
//   Result<znode::State> state = tree.state();
//
// One that follows a live ensemble takes transactions as they come: apply().
//
// A snapshot is written while the tree changes, so it may hold parts of what follows in the logs:
// replaying them leaves the same tree however much was there already.
//
// Source      Apache ZooKeeper 3.9: FileSnap, FileTxnLog, DataTree.processTxn, SerializeUtils,
//             DigestCalculator.
// Errors      malformed, corrupt: what is wrong and where. After an error only destruction is left.
// Purity      Pure. Memory: the whole tree.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "coordination/zkdata/digest_check.h"
#include "coordination/zkdata/node_numbers.h"
#include "coordination/zkdata/snapshot_writer.h"
#include "coordination/zkwire/jute.h"
#include "coordination/zkwire/records.h"
#include "coordination/znode/state.h"
#include "platform/base/bytes.h"
#include "platform/base/ids.h"
#include "platform/base/result.h"

namespace synod::zkdata {

class DataTree {
 public:
  // `begun`: the last transaction when the snapshot was begun.
  Status load(ByteView snapshot, Zxid begun);
  Status replay(ByteView log);
  // One transaction, as an entry of a log has it. What the snapshot was begun behind is skipped.
  Status apply(ByteView transaction);

  Zxid last_zxid() const { return Zxid(last_zxid_); }
  // Every transaction through this one is in the tree; of later ones parts may be.
  Zxid through() const { return Zxid(through_); }
  std::size_t nodes() const { return nodes_.size(); }
  std::size_t sessions() const { return sessions_.size(); }
  std::uint64_t replayed() const { return replayed_; }
  // Whether ZooKeeper told a digest of this very tree; state() compares it.
  bool has_digest() const { return agrees_.has_value(); }
  bool agrees() const { return agrees_.value_or(false); }
  // The tree's own, if it agrees.
  std::optional<std::uint64_t> digest() const {
    return agrees() ? std::optional(digest_) : std::nullopt;
  }

  // The tree of servers that never had a client, before any transaction.
  void begin();
  // Sessions, access lists and nodes: all but SnapshotWriter::finish().
  Status write(SnapshotWriter& out) const;

  // The tree and its sessions, which go on with their ids and passwords. What described the old
  // ensemble is left out. An error if ZooKeeper told another digest, unless that does not matter.
  Result<znode::State> state(bool checked = true);

 private:
  using Acl = std::shared_ptr<const zkwire::AclList>;
  struct Node : NodeNumbers {
    zkwire::Buffer data;
    Acl acl;
    std::uint32_t digest = 0;
  };
  // Of one transaction; the parts of a multi share it.
  struct Header {
    std::int64_t client = 0;
    std::int64_t zxid = 0;
    std::int64_t time = 0;
    std::int32_t type = 0;
  };

  Status read_tree(zkwire::JuteReader& in);
  Status read_digest(ByteView whole, zkwire::JuteReader& in);
  Status act(const Header& header, zkwire::JuteReader& in);
  Status act_on_all(const Header& header, zkwire::JuteReader& in);
  void create(const Header& header, const std::string& path, Node node, std::int32_t cversion);
  void remove(const std::string& path, std::int64_t zxid);
  void close_session(const Header& header, const std::vector<std::string>& paths);
  void own(const std::string& path, std::int64_t owner);
  Acl intern(zkwire::AclList list);
  // The node is new, or was changed: the digest follows.
  void settle(const std::string& path, Node& node);
  void complete();
  void compare(std::uint64_t told);

  std::map<std::string, Node, znode::PathLess> nodes_;  // the root is "/"
  std::map<std::int64_t, std::int32_t> sessions_;       // and their timeouts
  std::map<std::int64_t, std::set<std::string>> ephemerals_;
  std::map<zkwire::AclList, Acl> lists_;
  std::int64_t from_ = 0;  // what the logs have through here the snapshot has
  std::int64_t last_zxid_ = 0;
  std::int64_t through_ = 0;
  std::uint64_t replayed_ = 0;
  std::uint64_t digest_ = 0;
  std::optional<bool> agrees_;  // with what was told of the tree at last_zxid_
  DigestCheck digests_;
  std::vector<std::string> made_;  // by the last transaction, neither ephemeral nor special
};

// What ZooKeeper gives the clients of a session as its password: made of the id alone.
Bytes password_of(std::int64_t session);

}  // namespace synod::zkdata
