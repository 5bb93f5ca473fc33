// Who leads the schedulers of apps, as their election says it: whom a master hands on what is asked
// of apps and jobs.
//
// Source   docs/formats/services.md: `P.services.election`.
// Threads  Confined to the Controller's Lane.
// Memory   Borrows the client, which outlives it.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "coordination/zkclient/client.h"
#include "platform/base/bytes.h"
#include "platform/ports/address.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::master {

class AppsLeader {
 public:
  using Changed = std::function<void(std::optional<ports::HostPort>)>;

  // `path` is that of the masters.
  AppsLeader(ports::Lane& lane, zkclient::Client& client, const std::string& path, Changed changed);

  void start() { look(); }

 private:
  void look();
  void look_later();
  void await_path();
  void read(const std::string& name);
  void set(const std::string& name, std::optional<ports::HostPort> address);

  ports::Lane& lane_;
  zkclient::Client& client_;
  std::string path_;
  Changed changed_;
  std::string name_;  // of the leading candidate's node; "": nobody leads
  ports::Scope scope_;
};

}  // namespace synod::master
