// Names on a machine with tasks: follows the table from any scheduler of apps, keeps it on disk,
// and answers whoever asks on this machine, also while no other is reached.
//
// Start   the kept table is read and served; then the schedulers are looked for.
// Threads Confined to its Lane, but for the disk, which is used on the files' Lane.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "network/names/calls/caller_finder.h"
#include "network/names/calls/reporter.h"
#include "network/names/directory.h"
#include "network/names/dns_server.h"
#include "network/names/follower.h"
#include "network/names/interest.h"
#include "network/names/port_reports.h"
#include "network/names/schedulers.h"
#include "network/names/service_ports.h"
#include "platform/ports/datagrams.h"
#include "platform/ports/disk.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"

namespace synod::names {

struct NodeOptions {
  zkclient::ConnectString connect;  // its path is the masters'
  Duration session_timeout = Duration::seconds(10);
  ports::Tls tls = {};
  std::string file;                                // where the table is kept; "": nowhere
  std::vector<ports::Address> dns;                 // where it answers DNS for this machine
  std::vector<ports::Address> dns_of_others = {};  // who asks there does not reach its loopback
  std::vector<ports::Address> dns_of_containers = {};
  std::optional<ServiceOptions> serves = {};
  bool follows_used_alone = false;  // interest.h
  std::string machine = {};         // its name, in reports of service ports
};

struct NodePorts {
  ports::Lane& lane;
  ports::Lane& files_lane;
  ports::Network& network;
  ports::DatagramNetwork& datagrams;
  ports::Disk& disk;
  // Who finds out which app calls, and on which Lane; none: callers have no names.
  ports::Callers* callers = nullptr;
  ports::Lane* callers_lane = nullptr;
};

class Node final : public DirectoryListener {
 public:
  Node(const NodePorts& ports, NodeOptions options);
  ~Node() override;

  const Directory& directory() const { return directory_; }
  Directory& directory() { return directory_; }
  // What is counted here goes to the schedulers.
  calls::Sink& counts() { return reporter_; }
  // Where containers with a network of their own reach the app; "": where its instances are.
  std::string address_for_containers(const core::Row& row) const {
    return service_ports_ == nullptr ? "" : service_ports_->address_for_containers(row);
  }

  // ServiceOptions::reserved has changed, or not.
  void reserve_ports(const ServerAddresses& reserved);

  void on_change(const core::Change& change) override;
  void on_replaced() override;

 private:
  void read_kept();
  void start(const Bytes& kept);
  void keep_later();
  void keep();

  NodePorts ports_;
  NodeOptions options_;
  Directory directory_;
  Follower follower_;
  std::unique_ptr<Interest> interest_;
  calls::Reporter reporter_;
  std::unique_ptr<calls::CallerFinder> finder_;
  std::unique_ptr<ServicePorts> service_ports_;
  std::unique_ptr<PortReports> port_reports_;
  std::unique_ptr<DnsServer> dns_;
  std::unique_ptr<Schedulers> schedulers_;
  ports::TimerId keep_timer_;
  ports::Scope scope_;
};

// What the file holds: a line of JSON for the table, then one for each app.
Bytes kept_text(const Directory& directory);
// False: it is damaged, or another release's.
bool take_kept(const Bytes& text, Directory* directory);

}  // namespace synod::names
