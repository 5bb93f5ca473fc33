// Names of what is no app: the leading master and scheduler, the coordinators, agents, and the
// tasks of other frameworks, as Mesos-DNS has them. Rows of the table that begin with @
// (network/names/core/types.h), written where the scheduler leads.
//
// The leading master is asked every few seconds, in large clusters every few minutes. What a
// shorter list does not name is asked for by itself before it goes: a new master hears of its
// agents one after the other.
//
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "network/names/directory.h"
#include "platform/access/seal.h"
#include "platform/http/client.h"
#include "platform/json/value.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::services {

class OtherNames {
 public:
  using Endpoint = std::function<std::optional<ports::HostPort>()>;
  using Endpoints = std::function<std::vector<ports::HostPort>()>;
  struct Sources {
    Endpoint master;
    Endpoint scheduler;
    Endpoints coordinators;
    std::function<std::string()> own_framework;
    std::function<void()> changed;                          // the table is to be told
    std::function<void(const std::string&)> agents_digest;  // "" from masters that have none
  };

  OtherNames(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
             names::Directory& directory, access::Voucher vouch, Sources sources);
  ~OtherNames();

  // The agent shows signs of life. If it is new or has returned, it is entered before the next
  // list comes: until then the overlay has no route to its containers.
  void expect(const std::string& agent_id);

  // A first table waits for this. Without the agents, nodes would take each other for strangers.
  bool knows_agents() const { return knows_agents_; }

 private:
  void look();
  void ask_for_summary();
  // The servers under one name, once their addresses are known.
  void put_servers(const std::string& name, const std::vector<ports::HostPort>& servers);
  void put(const std::string& row, names::core::Instances instances);
  void ask(const std::string& target, const std::function<void(const json::Value&)>& done);
  void heard(std::size_t size);
  // Null if the master's description is incomplete.
  const names::core::Instance* mark_present(const json::Value& agent);
  void heard_summary(const json::Value& summary);
  void keep_unreachable_keys(const json::Value& ids);
  void heard_tasks(const std::string& framework, const json::Value& answer);
  // Those that a list has not named.
  void doubt(const std::set<std::string>& agents);

  ports::Lane& lane_;
  ports::Network& network_;
  http::Client client_;
  names::Directory& directory_;
  access::Voucher vouch_;
  const Sources sources_;
  std::map<std::string, names::core::Instance> present_;  // agents that the master has heard
  std::set<std::string> missing_;                         // that it had heard before
  std::optional<std::set<std::string>> expected_;         // since the last list, if there was one
  std::map<std::string, std::string> labels_;             // of the rows of present agents
  Instant ask_again_at_;
  const Instant gives_up_at_;
  bool knows_agents_;
  std::vector<std::unique_ptr<http::Call>> calls_;
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::services
