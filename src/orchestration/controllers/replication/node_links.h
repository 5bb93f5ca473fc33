// Polls the agents that matter for a quick failover, by way of the leading master.
//
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "orchestration/replication/messages.h"
#include "platform/access/seal.h"
#include "platform/http/client.h"
#include "platform/ports/lane.h"

namespace synod::services::replicas {

struct NodeReport {
  Instant asked_at;
  std::string address = {};
  std::optional<std::string> inability = {};  // nullopt: not known yet; empty: it can hold copies
  std::int64_t free_mib = 0;                  // for a new copy
  std::int64_t files_free_mib = 0;            // in its work directory
  std::map<std::string, replication::Copy> copies = {};
  std::map<std::string, replication::Resource> records = {};  // that differ from those sent
  std::map<std::string, bool> reaches = {};
  std::map<std::string, bool> has_volumes = {};  // a directory or a link of that name
};

struct Poll {
  Duration interval = Duration::seconds(3600);
  std::vector<const replication::Resource*> records;
  std::set<std::string> probes;
  std::set<std::string> volumes;  // for has_volumes
  bool is_survey = false;

  void at_least_every(Duration wanted) { interval = std::min(interval, wanted); }
};
using Polls = std::map<std::string, Poll>;

class NodeLinks {
 public:
  NodeLinks(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
            std::function<std::optional<ports::HostPort>()> master)
      : lane_(lane), client_(lane, network, {.tls = tls}), master_(std::move(master)) {}

  void vouch_by(access::Voucher vouch) { vouch_ = std::move(vouch); }
  // Asks those that are due, and forgets all that are not named.
  void poll(const Polls& polls);
  // Has the agent pull an image, if it is called again and again. Returns why that has failed.
  std::string prefetch(const std::string& agent, const std::string& query);

  // nullptr unless its last request was answered.
  const NodeReport* report(const std::string& agent) const;
  // Without interruption; zero if it does not answer.
  Duration answering_for(const std::string& agent) const;
  Duration silent_for(const std::string& agent) const;

 private:
  struct Pull {
    Instant asks_at;
    std::string id;  // while it runs
    std::string error;
    std::unique_ptr<http::Call> call;
  };
  struct Node {
    Instant heard_at;
    Instant answers_since = {};
    std::optional<Instant> asked_at = {};
    std::optional<NodeReport> report = {};
    std::unique_ptr<http::Call> call = {};
    std::map<std::string, Pull> pulls = {};
  };

  http::Request request_to(const std::string& agent, const std::string& route) const;

  ports::Lane& lane_;
  http::Client client_;
  const std::function<std::optional<ports::HostPort>()> master_;
  access::Voucher vouch_;
  std::map<std::string, Node> nodes_;
};

}  // namespace synod::services::replicas
