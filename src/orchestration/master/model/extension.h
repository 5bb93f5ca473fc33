// What the program adds to a master because it needs the real machine: certificates, backups and
// the node controller.
//
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "orchestration/master/model/messages.h"
#include "orchestration/operations/znode_store.h"
#include "platform/base/bytes.h"
#include "platform/base/result.h"
#include "platform/http/router.h"
#include "platform/ports/lane.h"

namespace synod::master {

struct Moment;  // master/views/overview.h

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

  // As on_leader, but the console's requests are relayed. The peer is then another master.
  std::function<http::Handler(http::Handler)> relayed_to_leader;
  std::function<bool()> is_leading;
  // The rest is for a leader. One that loses its leadership may never call back.
  std::function<void(std::function<void(std::shared_ptr<const Picture>)>)> look;
  std::function<void(core::EventBody order, std::function<void(Answer)> done)> obey;
  // not_found: the app scheduler lacks the route. Without a body it is a GET.
  std::function<void(std::string path, Bytes body, std::function<void(Result<Bytes>)> done)>
      post_to_apps;
  operations::LeaderSession session;
  // With all that conditions_of() needs.
  std::function<void(std::function<void(const Moment&)>)> assess = {};
};

// A condition, with a code of conditions/catalog.cc. Without a text it does not hold.
struct Problem {
  std::string code;
  std::string text;
  std::string object = {};
  std::string path = {};  // whoever may see this path sees it; empty: everybody
};

class Extension {
 public:
  struct Warning {
    std::string id;
    std::string text;
    std::string step;
  };

  virtual ~Extension() = default;
  // The leading master adds these to its conditions, /synod/v1/notices and /metrics.
  virtual std::vector<Warning> warnings() const = 0;
  virtual std::string metrics() const = 0;
  virtual std::vector<Problem> problems() const { return {}; }
};

}  // namespace synod::master
