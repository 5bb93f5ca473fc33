// Who asks by HTTP what runs where: lists, the stream of the table, and Consul's API for reading.
//
// Lists leave out what the caller may not see. While nothing is known everything is answered 503.
//
// Source   docs/service-discovery.md, docs/formats/names.md; Consul 1.20, "Blocking Queries".
// Threads  Confined to the Lane of its Server.
// Memory   Whoever waits for a change, until the time that they named.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "network/names/directory.h"
#include "network/names/lists.h"
#include "network/names/streams.h"
#include "platform/http/long_answer.h"
#include "platform/http/router.h"
#include "platform/http/server.h"
#include "platform/json/value.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::names {

// What it serves for everybody; whoever hands requests on needs to know.
inline constexpr const char* api_paths[] = {
    "/synod/v1/endpoints",      "/synod/v1/http_sd",          "/v1/catalog/services",
    "/v1/catalog/datacenters",  "/v1/catalog/service/{name}", "/v1/health/service/{name}",
    "/v1/health/state/{state}", "/v1/status/leader",          "/v1/agent/self",
    "/v1/hosts/{name}",         "/v1/services/{name}",        "/v1/enumerate"};

// Of routes that need Right::take_part: users pass their guard, since they run frameworks.
std::optional<http::Response> refuse_who_is_no_machine(const http::Request& request,
                                                       const Directory& directory);

class Api final : public DirectoryListener {
 public:
  // `own_name`: host:port of this server.
  Api(ports::Lane& lane, Directory& directory, std::function<std::string()> own_name);
  ~Api() override;

  void serve(http::Router& router);
  void judge_again(const std::function<access::Pass(const access::Who&)>& pass_of) {
    streams_.judge_again(pass_of);
  }

  void on_change(const core::Change& change) override;
  void on_replaced() override;

 private:
  // What is asked of Consul: its answer, and since when it is so.
  struct Asked {
    std::function<http::MoreText()> answer;
    std::function<core::Version()> changed;
  };
  struct Waiting {
    http::Responder responder;
    Asked asked;
    std::uint64_t index = 0;
    ports::TimerId timer;
  };

  // Only once the table is known.
  void add(http::Router& router, const char* path, http::Handler handler);
  void serve_consul(http::Router& router);
  void serve_mesos_dns(http::Router& router);
  void tell_machine(const http::Request& request, http::Responder responder);
  // Who tries to follow the table with a user's credential, for `synod status`.
  void tell_notices(const http::Request& request, http::Responder responder);
  void list(const http::Request& request, http::Responder responder);
  // At once, or when it has changed: as `index` and `wait` say.
  void answer(const http::Request& request, http::Responder responder, Asked asked);
  void answer_now(http::Responder responder, const Asked& asked);
  // The parts of all apps that are seen, one app at a time, with commas between.
  http::MoreText by_rows(std::string begin, std::string end, Sees sees,
                         std::function<std::string(const core::Row&)> part) const;
  void look();

  ports::Lane& lane_;
  Directory& directory_;
  Streams streams_;
  struct Refused {
    std::string from;
    Instant at;
  };
  std::map<std::string, Refused> refused_;  // by credential; a few
  ports::Turns turns_;
  std::function<std::string()> own_name_;
  std::map<std::uint64_t, Waiting> waiting_;
  std::uint64_t waited_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::names
