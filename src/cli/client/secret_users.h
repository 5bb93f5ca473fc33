// The apps, pods and jobs that refer to secrets, among those that the caller may read.
#pragma once

#include <map>
#include <set>
#include <string>

#include "server/session/session.h"

namespace synod::cli {

struct SecretUsers {
  std::map<std::string, std::set<std::string>> apps;  // by secret: "/shop/web"; pods too
  std::map<std::string, std::set<std::string>> jobs;  // "job shop.report"

  std::set<std::string> of(const std::string& secret) const;
};

Result<SecretUsers> find_secret_users(Session& session, const Target& target);

}  // namespace synod::cli
