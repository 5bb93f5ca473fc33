// The tree of a live ensemble, in step, and what it takes to go on after a restart.
//
//   Store store(disk, directory);
//   store.open();                       // what an earlier run left there
//   store.take(heard);                  // from a follower that begins behind held()
//
// Its files are ZooKeeper's own, a snapshot and logs: should all else fail, `synod import` reads
// them.
//
// Invariants  M1 transactions are taken in their order, without gaps within an epoch, each once.
//             M2 once the tree had a digest that ZooKeeper told, it has each that is told after it.
//                Before that it may hold parts of what follows, as ZooKeeper's snapshots do.
// Errors      corrupt: M1 or M2 do not hold, or the ensemble does not know what we have. clear(),
//             and begin anew. Others are the disk's.
// Threads     Confined.
// Memory      The tree; while one is loaded its file as well.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordination/zkdata/data_tree.h"
#include "coordination/zkdata/observer.h"
#include "coordination/zkdata/snapshot_writer.h"
#include "platform/base/ids.h"
#include "platform/base/result.h"
#include "platform/ports/disk.h"

namespace synod::mirror {

struct Progress {
  Zxid zxid;                       // everything through here is in the tree
  Zxid proposed;                   // by the leader, when it last pinged
  std::uint64_t transactions = 0;  // since the start
  std::uint64_t pings = 0;
  std::size_t nodes = 0;
  std::size_t sessions = 0;
  bool joined = false;
  bool proven = false;  // the tree had a digest that ZooKeeper told
  std::string config;   // of the ensemble, as /zookeeper/config has it
};

class Store {
 public:
  Store(ports::Disk& disk, std::string directory);

  // Nothing there is no error; what cannot be read is removed, and the reason given back.
  Result<std::string> open();
  // 0: no tree.
  Zxid held() const { return tree_.has_value() ? tree_->through() : Zxid(); }

  Status take(const std::vector<zkdata::ObserverEffect>& heard);
  // The connection has ended.
  void part() { progress_.joined = false; }
  Progress progress() const;
  Status clear();

  // What took_all() leaves behind is for nothing but destruction.
  Result<znode::State> took_all();

 private:
  Status hear(const zkdata::TreeBegins& begins);
  Status hear(const zkdata::TreeBytes& tree);
  Status hear(const zkdata::TreeEnd& end);
  Status hear(const zkdata::HeldTooMuch& truncated);
  Status hear(const zkdata::Transaction& transaction);
  Status hear(const zkdata::Joined& joined);
  Status hear(const zkdata::Pinged& pinged);
  Status hear(const zkdata::Send&) { return {}; }  // the follower's

  Status begin_snapshot(Zxid zxid);
  Status end_snapshot(const std::optional<std::uint64_t>& digest);
  Status begin_log(Zxid first);
  Status write_log();
  Status compact();
  Status check_digest(Zxid zxid);
  Status remove_but(const std::string& kept);

  ports::Disk& disk_;
  std::string directory_;
  std::optional<zkdata::DataTree> tree_;
  Progress progress_;
  std::uint64_t unproven_ = 0;  // digests that the tree did not have, before the first that it had

  std::unique_ptr<ports::File> snapshot_;  // being written
  std::optional<zkdata::SnapshotWriter> writer_;
  Zxid snapshot_zxid_;
  std::uint64_t snapshot_size_bytes_ = 0;

  std::unique_ptr<ports::File> log_;
  std::uint64_t log_size_bytes_ = 0;
  Bytes entries_;  // to be written behind it
};

}  // namespace synod::mirror
