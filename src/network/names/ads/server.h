// Aggregated discovery: tells gRPC's clients and Envoys by streams of gRPC what runs where.
//
// While nothing is known every stream is refused as unavailable: clients keep what they have, and
// ask the next server.
//
// Source   envoy.service.discovery.v3.AggregatedDiscoveryService, both methods.
// Bounds   An ask of at most ask_size_max. Who does not read is told the newest alone once they do.
// Threads  Confined to its Lane.
// Memory   For each stream the names that it asked for, with their versions.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "network/names/ads/catalog.h"
#include "network/names/directory.h"
#include "platform/http/router.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::names::ads {

class Server final : public DirectoryListener {
 public:
  // Containers with a network of their own call from addresses that begin with `prefix`.
  struct Contained {
    std::string prefix;  // "10.87."
    Catalog::Detour detour;
  };
  Server(ports::Lane& lane, Directory& directory, Contained contained = {});
  ~Server() override;

  // The Server of the router must take bodies in pieces where the router says so.
  void serve(http::Router& router);
  void judge_again(const std::function<access::Pass(const access::Who&)>& pass_of);
  std::size_t streams() const { return streams_.size(); }

  void on_change(const core::Change& change) override;
  void on_replaced() override;

 private:
  class Stream;

  void follow(const http::Request& request, http::Responder responder, bool is_delta);
  // On a later turn, which tells it what is new; it may be called in a loop over streams.
  void end(std::uint64_t number);
  // Detours open without a change of the table.
  void look_at_contained();

  ports::Lane& lane_;
  Directory& directory_;
  const std::string contained_prefix_;
  Catalog catalog_;
  std::map<std::uint64_t, std::unique_ptr<Stream>> streams_;
  std::uint64_t streams_made_ = 0;
  // Who has asked for an app, by its dotted name; "": for all.
  std::map<std::string, std::set<std::uint64_t>> askers_;
  ports::TimerId contained_timer_;
  ports::Scope scope_;
};

}  // namespace synod::names::ads
