// The rows of the table from which each node makes its network policy
// (network/names/core/allow_rules.h): one for each namespace, and one for each app with rules.
//
// Purity  It changes only the table that it is given.
#pragma once

#include <map>
#include <string>

#include "network/names/core/table.h"
#include "network/names/registration_acl.h"
#include "orchestration/services/core/core.h"
#include "platform/access/rights.h"

namespace synod::services {

class NamespaceRows {
 public:
  NamespaceRows(const core::Core& core, const access::Book& book, names::Teams teams);

  // Also removes the rows of what is gone.
  void put_all(names::core::Table& table) const;
  // Those of the app, which may be gone, and of its namespace.
  void put_for(const std::string& app, names::core::Table& table) const;

 private:
  void put_namespace(const std::string& path, names::core::Table& table) const;
  bool is_top_level(const std::string& name) const;

  const core::Core& core_;
  const names::Teams teams_;
  std::map<std::string, access::Limits> namespaces_;  // by path; none without access control
};

}  // namespace synod::services
