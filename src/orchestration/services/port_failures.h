// The service ports that agents cannot open, as they report them (network/names/port_reports.h).
//
// Threads  Confined to its Lane.
// Memory   The last report of each agent that has failures, until it is three intervals old.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "network/names/directory.h"
#include "platform/http/router.h"
#include "platform/json/value.h"
#include "platform/ports/lane.h"

namespace synod::services {

class PortFailures {
 public:
  PortFailures(ports::Lane& lane, const names::Directory& directory)
      : lane_(lane), directory_(directory) {}

  void serve(http::Router& router);
  // In words, the first few.
  std::vector<std::string> of(const std::string& app) const;
  // By the path of an app, one of its ports that a node could not open, in words.
  std::map<std::string, std::string> unpublished() const;
  // By the path of an app or a namespace, one caller that it has refused lately, in words.
  std::map<std::string, std::string> denials() const;
  // Between which machines the tunnel or the overlay fails, in words; empty if it works.
  std::string overlay_failure() const;
  // Likewise, of one machine whose firewall blocks its containers.
  std::string firewall_failure() const;

 private:
  struct Report {
    Instant expires;
    std::multimap<std::string, std::string> by_app;
    std::set<std::string> broken_paths = {};  // of the overlay: "from A to B"
    std::string firewall = {};
    std::multimap<std::string, json::Value> closed = {};  // by app, as it was reported
    std::map<std::string, std::string> unpublished = {};
    std::map<std::string, bool> tunnel = {};  // in words, and whether the peer is silent
    std::map<std::string, std::string> denials = {};
  };
  std::string tunnel_failure() const;
  http::Response closed_ports(const http::Request& request) const;
  http::Response take(const http::Request& request);

  ports::Lane& lane_;
  const names::Directory& directory_;
  std::map<std::string, Report> reports_;  // by reporter
  Instant swept_;
};

}  // namespace synod::services
