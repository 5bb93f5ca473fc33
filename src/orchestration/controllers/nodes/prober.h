// Probes of TCP ports, and the route by which the leading master asks an agent for them.
//
// A probe is only the kernels' handshake, so a busy server passes it.
//
// Source   docs/formats/node-records.md.
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/controllers/nodes/core/reachability.h"
#include "platform/http/router.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"

namespace synod::nodes {

inline constexpr char probe_route[] = "/synod/v1/node/probe";

Probed probed_named(std::string_view name);

class Prober {
 public:
  using Done = std::function<void(const std::vector<Probed>&)>;

  Prober(ports::Lane& lane, ports::Network& network) : lane_(lane), network_(network) {}

  void probe(const std::vector<ports::Address>& targets, Done done);
  // `stale` lists this node's servers whose service table gets no updates.
  void serve(http::Router& router, std::function<bool(const http::Request&)> is_allowed,
             std::function<std::vector<std::string>()> stale,
             std::function<bool(const std::string& address)> has_tunnel_peer);

 private:
  struct Batch {
    std::vector<std::unique_ptr<ports::Dial>> dials;
    std::vector<Probed> results;
    std::size_t open = 0;
    Done done;
  };

  ports::Lane& lane_;
  ports::Network& network_;
  std::list<Batch> batches_;
};

}  // namespace synod::nodes
