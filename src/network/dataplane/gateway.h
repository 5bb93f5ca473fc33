// What happens between a virtual IP's listener and whoever carries the traffic: the limit on
// connections, the label discovery.callers, and finding the calling app for the metrics.
//
// Threads  Confined to its Lane.
#pragma once

#include <list>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "network/dataplane/udp_relay.h"
#include "network/dataplane/worker_pool.h"
#include "network/names/calls/caller_finder.h"

namespace synod::dataplane {

struct GatewayOptions {
  std::string zone;
  std::size_t connections_max = 10'000;
  std::size_t udp_flows_max = 8192;
  // Of containers with a network of their own.
  std::vector<names::core::IpRange> container_networks = {};
  // A container that has just started may call before the table lists its address.
  Duration unknown_caller_waits = Duration::seconds(2);
};

class Gateway final : public names::DirectoryListener {
 public:
  // `finder` may be null.
  Gateway(ports::Lane& lane, ports::DatagramNetwork& datagrams, names::Directory& directory,
          std::vector<Worker*> workers, names::calls::Sink& counts,
          names::calls::CallerFinder* finder, GatewayOptions options);
  ~Gateway() override;

  VirtualIps::Handler handler();
  void set_machine_addresses(std::set<std::string> addresses) { machine_ = std::move(addresses); }
  bool is_machine(const std::string& address) const { return machine_.contains(address); }
  bool is_container(const std::string& address) const;
  // Whether it is a container of this machine, with a network of its own.
  bool hosts_container(const names::core::Instance& instance) const;
  std::size_t connections() const { return pool_.connections() + held_.size(); }
  void drain() { pool_.drain(); }

  void on_change(const names::core::Change& change) override;
  void on_replaced() override { check_held(); }

 private:
  struct Held {
    Target target;
    std::unique_ptr<ports::Stream> caller;
    Instant until;
  };

  void on_connection(const Target& target, std::unique_ptr<ports::Stream> caller);
  bool admits(const Target& target, const ports::Address& from) const;
  void serve(const Target& target, std::unique_ptr<ports::Stream> caller);
  void check_held();
  void reject(const Target& target, const ports::Address& from, const char* reason);

  ports::Lane& lane_;
  names::Directory& directory_;
  names::calls::Sink& counts_;
  names::calls::CallerFinder* const finder_;
  const GatewayOptions options_;
  WorkerPool pool_;
  UdpRelay udp_;
  std::set<std::string> machine_;
  std::list<Held> held_;
  Instant logged_at_;
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::dataplane
