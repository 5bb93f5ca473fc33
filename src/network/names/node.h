// The table on a machine that only reads it: follows any app scheduler, keeps a copy on disk for
// the time when none is reachable, and reports the calls that are counted here.
//
// Start   the cached table is read; then the schedulers are looked for.
// Threads Confined to its Lane, but for the disk, which is used on the files' Lane.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "network/names/calls/reporter.h"
#include "network/names/directory.h"
#include "network/names/follower.h"
#include "network/names/interest.h"
#include "network/names/schedulers.h"
#include "network/names/table_cache.h"
#include "platform/ports/datagrams.h"
#include "platform/ports/disk.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"

namespace synod::names {

struct NodeOptions {
  zkclient::ConnectString connect;  // its path is the masters'
  Duration session_timeout = Duration::seconds(10);
  ports::Tls tls = {};
  std::string file;                 // where the table is kept; "": nowhere
  bool follows_used_alone = false;  // interest.h
  Schedulers::Found on_schedulers = {};
};

struct NodePorts {
  ports::Lane& lane;
  ports::Lane& files_lane;
  ports::Network& network;
  ports::DatagramNetwork& datagrams;
  ports::Disk& disk;
};

class Node {
 public:
  Node(const NodePorts& ports, NodeOptions options);

  const Directory& directory() const { return directory_; }
  Directory& directory() { return directory_; }
  // What is counted here goes to the schedulers.
  calls::Sink& counts() { return reporter_; }
  bool is_current() const { return follower_.is_current(); }
  bool reaches_quorum() const { return schedulers_ != nullptr && schedulers_->is_connected(); }
  // Another process writes the file from now on.
  void stop_caching() { cache_.reset(); }

 private:
  void read_kept();
  void start(const Bytes& kept);

  NodePorts ports_;
  NodeOptions options_;
  Directory directory_;
  Follower follower_;
  std::unique_ptr<Interest> interest_;
  calls::Reporter reporter_;
  std::unique_ptr<TableCache> cache_;
  std::unique_ptr<Schedulers> schedulers_;
  ports::Scope scope_;
};

}  // namespace synod::names
