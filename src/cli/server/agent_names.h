// Names on an agent's machine: what its flags say of them, and what its tasks find there.
//
// Where the agent is root, tasks resolve names without being told how: the first server in their
// /etc/resolv.conf is their agent, at an address of 127.0.0.0/8 that belongs to its DNS port. So
// two clusters on one machine do not answer for one another.
#pragma once

#include <memory>
#include <string>

#include "cli/config/flags.h"
#include "cli/server/reserved_ports.h"
#include "network/names/ads/door.h"
#include "network/names/node.h"
#include "network/names/window.h"
#include "orchestration/agent/model/options.h"
#include "platform/machine/machine.h"
#include "platform/ports/scope.h"

namespace synod::cli {

struct NamesFlags {
  std::int64_t dns_port = 8600;
  std::int64_t xds_port = 15010;
  std::string follows = "all";
  std::string service_ports;  // empty: as it was decided when the agent began for the first time
};
void add_names_flags(Flags& flags, NamesFlags* given);

class AgentNames {
 public:
  // Adds to the options what tasks are started with. The error is for whoever started the agent.
  static Result<std::unique_ptr<AgentNames>> make(machine::Machine& machine,
                                                  ports::Lane& files_lane, const NamesFlags& flags,
                                                  agent::Options* options);
  ~AgentNames();

 private:
  AgentNames(machine::Machine& machine, ports::Lane& lane) : machine_(machine), lane_(lane) {}
  static std::string decided(ports::Disk& disk, const std::string& work_dir);
  void start(ports::Lane& files_lane, const names::NodeOptions& options);
  void watch_server_ports();
  void write_resolver_file();
  void show_names(agent::Options* options);
  void answer_ads(std::int64_t port, bool has_containers, agent::Options* options);

  machine::Machine& machine_;
  ports::Lane& lane_;
  std::unique_ptr<ports::DatagramNetwork> datagrams_;
  std::unique_ptr<ports::Callers> callers_;
  ports::Lane* callers_lane_ = nullptr;
  std::unique_ptr<names::Node> node_;
  std::unique_ptr<names::WindowServer> window_server_;
  std::unique_ptr<names::ads::Door> ads_;
  std::unique_ptr<ReservedPorts> reserved_;  // on the main Lane
  std::string resolver_file_;
  std::string resolver_;  // the address that stands in it
  std::string written_;
  ports::Scope scope_;
};

// In a task's first process, while it has one thread: the file that the agent made stands in the
// place of /etc/resolv.conf, for it and all that it starts.
void see_names_of_agent();

}  // namespace synod::cli
