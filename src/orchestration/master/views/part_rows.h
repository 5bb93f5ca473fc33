// The page's rows as somebody follows them who may not see everything: made of the rows and the
// picture of all, each time that they ask, so that they change as their rights do.
//
// Format   docs/formats/console.md, /synod/v1/changes.
// Threads  Confined to the readers' Lane, but events_seen().
// Memory   The rows that they see.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "platform/access/pass.h"
#include "platform/json/rows.h"
#include "platform/json/value.h"

namespace synod::master {

// What the scheduler of apps told, for one caller.
class AppsSeen {
 public:
  void take(const access::Pass& pass, const json::Rows& all, json::Rows& to);

 private:
  // Of a row that they may see and not read whole: what is left of it, until it changes.
  std::map<std::string, std::pair<std::uint64_t, std::string>> without_definitions_;
};

// The scheduler's /synod/v1/history, likewise.
json::Value events_seen(const access::Pass& pass, json::Value page);

}  // namespace synod::master
