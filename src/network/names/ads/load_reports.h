// Hears from gRPC's clients and Envoys what became of the calls that they have balanced themselves.
// They count by locality, and the instances of a trial have localities of their own.
//
// Source   envoy.service.load_stats.v3.LoadReportingService.
// Trust    It is their own word: it is marked so, and also whether they prove who they are.
// Threads  Confined to the Lane of its Directory.
// Memory   A report that is not whole yet, for each stream.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "network/names/calls/tally.h"
#include "network/names/directory.h"
#include "platform/http/router.h"
#include "platform/ports/scope.h"

namespace synod::names::ads {

class LoadReports {
 public:
  // Whether this is what the agent has written into the bootstrap files of that task.
  using Proves = std::function<bool(const std::string& task, const std::string& proof)>;

  LoadReports(const Directory& directory, calls::Sink& sink, Proves proves = nullptr);
  ~LoadReports();

  // The Server of the router must take bodies in pieces where the router says so.
  void serve(http::Router& router);

 private:
  struct Stream;

  void begin(const http::Request& request, http::Responder responder);
  // False: it cannot be read.
  bool hear(Stream& stream, const Bytes& message);
  std::string caller_of(const Stream& stream) const;

  const Directory& directory_;
  calls::Sink& sink_;
  const Proves proves_;
  std::map<std::uint64_t, std::unique_ptr<Stream>> streams_;
  std::uint64_t streams_made_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::names::ads
