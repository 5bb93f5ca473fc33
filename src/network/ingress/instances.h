// Which instance takes the next request: one that serves, in the own zone as long as there are any,
// one after the other. One that refused a connection is left alone for a moment.
//
// Threads  Confined to its Lane.
// Memory   A number for each app that was asked for, and the instances that refused of late.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "network/names/directory.h"
#include "platform/base/instant.h"
#include "platform/ports/address.h"

namespace synod::ingress {

struct Chosen {
  std::string id;
  ports::Address at;
  std::uint64_t trial = 0;
};

class Instances {
 public:
  Instances(const names::Directory& directory, std::string zone)
      : directory_(directory), zone_(std::move(zone)) {}

  // `tried`: those that this request has been to. nullopt: there is no other.
  std::optional<Chosen> next(const std::string& app, std::size_t port,
                             const std::set<std::string>& tried, Instant now);
  void refused(const std::string& id, Instant now);

 private:
  const names::Directory& directory_;
  const std::string zone_;
  std::map<std::string, std::uint64_t> turns_;  // by app
  std::map<std::string, Instant> left_alone_;   // by id, until then
};

}  // namespace synod::ingress
