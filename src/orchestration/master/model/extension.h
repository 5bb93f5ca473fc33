// Routes that the program adds to a master because they need the real machine: certificates and
// backups.
//
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "platform/base/bytes.h"
#include "platform/base/result.h"
#include "platform/http/router.h"
#include "platform/ports/lane.h"

namespace synod::master {

struct ExtensionHost {
  ports::Lane& lane;
  http::Router& router;
  // The handler, on the leading master; the others redirect there.
  std::function<http::Handler(http::Handler)> on_leader;
  // Reads a node below the access control records. not_found if there is none.
  std::function<void(std::string node, std::function<void(Result<Bytes>)> done)> read;
  // Ends the tokens of the certificates with this name that were issued up to that second.
  std::function<void(std::string name, std::int64_t second, std::function<void(Status)> done)>
      revoke_tokens;
};

class Extension {
 public:
  struct Warning {
    std::string id;
    std::string text;
    std::string step;
  };

  virtual ~Extension() = default;
  // The leading master adds these to /synod/v1/notices and /metrics.
  virtual std::vector<Warning> warnings() const = 0;
  virtual std::string metrics() const = 0;
};

}  // namespace synod::master
