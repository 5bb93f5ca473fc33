// /synod/v1/pulls of an agent: an image is pulled before a task needs it, and its tag resolved.
// /synod/v1/images-in-use: what garbage collection must leave.
// /synod/v1/content: see content_store.h.
//
// Source   docs/formats/agent-http.md.
// Threads  Confined to the main Lane.
// Memory   A bounded number of pulls; each is forgotten a minute after it was last asked about.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "orchestration/agent/images/images.h"
#include "platform/http/router.h"
#include "platform/ports/scope.h"

namespace synod::agent {

class PullApi {
 public:
  struct Host {
    std::string default_registry;
    std::function<Images&()> images;
    // Why the caller may not pull.
    std::function<std::optional<std::string>(const http::Request&)> refusal;
    std::function<bool(std::string_view)> has_module;
    // Why the namespace may not add to the content store; empty if it may.
    std::function<std::string(const std::string& name_space)> admit_content;
  };

  PullApi(ports::Lane& lane, Host host) : lane_(lane), host_(std::move(host)) {}

  void serve(http::Router& router);

 private:
  struct Pull {
    Instant asked_at;
    std::string name_space;
    std::optional<Result<std::string>> digest = {};  // set when it has ended
  };

  std::string why_no_room(const http::Request& request) const;
  http::Response begin(const http::Request& request);
  http::Response report(const std::string& id);
  void keep(const http::Request& request, http::Responder responder) const;
  void expire_later(const std::string& id);

  ports::Lane& lane_;
  const Host host_;
  std::map<std::string, Pull> pulls_;  // an id also holds its image, as a container's does
  ports::Scope scope_;
};

}  // namespace synod::agent
