// The agent's side of its data plane: the flags, what tasks are told, and keeping the process
// running. A data plane with other settings or another binary is replaced; one that fits is left
// alone, and stays when the agent exits.
//
// The agent holds copies of the resolvers' sockets, so that after a crash of the data plane queries
// wait for the next one. Some clients give up for good if a name does not resolve.
//
// Threads  The main Lane.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "orchestration/agent/model/options.h"
#include "platform/base/backoff.h"
#include "platform/machine/handover.h"
#include "platform/machine/machine.h"
#include "platform/ports/scope.h"
#include "server/config/flags.h"
#include "server/dataplane/dataplane_files.h"

namespace synod::cli {

struct NamesFlags {
  std::int64_t dns_port = 8600;
  std::int64_t xds_port = 15010;
  std::string follows = "all";
  std::string service_ports;  // empty: as it was decided when the agent began for the first time
  std::string virtual_ips = "240.96.0.0/12";
  std::string overlay;
  std::string subnet;
  std::int64_t threads = 0;
  // The agent's own.
  std::string tls;
  std::string logging_level;
};
void add_names_flags(Flags& flags, NamesFlags* given);

class AgentNames {
 public:
  // Adds to the options what tasks are started with. The error is for whoever started the agent.
  // nullptr: this agent has no data plane.
  static Result<std::unique_ptr<AgentNames>> make(machine::Machine& machine,
                                                  const NamesFlags& flags, agent::Options* options);

  bool found_one_running() const { return found_one_running_; }
  // For an agent that has ended its tasks. Blocks until the data plane has exited.
  void stop_dataplane();

 private:
  AgentNames(machine::Machine& machine, DataplaneDirectory directory, std::string settings,
             const std::string& program, const std::string& logging_level);
  void start();
  std::optional<DataplaneRecord> running() const;
  void supervise();
  void supervise_later(Duration delay);
  Status launch();
  void copy_resolver_sockets();
  void offer_resolver_sockets();
  void refresh_resolv_conf(const std::string& path, const std::string& resolver);

  machine::Machine& machine_;
  const DataplaneDirectory directory_;
  const std::string settings_;
  const std::string digest_;
  ports::ProcessSpec spec_;
  std::set<ports::Address> resolvers_;
  std::unique_ptr<machine::Handover> resolver_sockets_;
  std::optional<ports::ProcessId> copied_from_;
  bool is_offering_ = false;
  bool found_one_running_ = false;
  std::unique_ptr<ports::Child> child_;
  std::unique_ptr<ports::ProcessWatch> watch_;
  Instant launched_at_;
  Backoff backoff_{Duration::millis(20), Duration::seconds(5)};
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::cli
