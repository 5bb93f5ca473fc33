// What one app may know of the cluster, in Docker's JSON: the containers of its own namespace, and
// those on its networks.
//
// Source  Docker Engine API 1.44.
// Purity  Same table, same documents.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "network/names/core/networks.h"
#include "platform/json/value.h"

namespace synod::dockerapi {

// Docker's `filters`: {"label": {"a=b": true}}, or {"label": ["a=b"]}.
using Filters = std::map<std::string, std::vector<std::string>>;
Result<Filters> parse_filters(const std::string& text);

// The id and the `name`, `label` and similar values of an object, by which filters choose it.
struct Described {
  std::string id;
  std::map<std::string, std::string> values;
  names::core::Labels labels = {};
  json::Value listed = {};
  json::Value inspected = {};  // null: as listed
  std::string app = {};        // of a container
  std::string task = {};
};

// invalid_argument names a filter that these objects do not have.
Result<bool> matches(const Described& object, const Filters& filters);

class Inventory {
 public:
  // The asker "*" sees all.
  Inventory(const names::core::Table& table, const std::string& asker);

  // Those that are about to stop are left out, so that proxies stop using them in time.
  std::vector<Described> containers() const;
  std::vector<Described> networks() const;
  std::vector<Described> services() const;
  std::vector<Described> tasks() const;

 private:
  Described container_of(const names::core::Row& row, const names::core::Instance& instance) const;

  const names::core::Networks networks_;
  std::vector<const names::core::Row*> rows_;
};

}  // namespace synod::dockerapi
