// The cluster of the last `synod login --master`: what commands use on a machine that has none of
// its own. It is kept beside the logins, and holds no secret.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "platform/base/result.h"

namespace synod::cli {

struct ClusterContext {
  std::vector<std::string> masters;  // host:port, never empty
  std::vector<std::string> aliases;  // other host:port of these masters
  std::string tls;                   // a file for --tls; empty: plaintext

  bool has_master(const std::string& address) const;
};

// $XDG_CONFIG_HOME/synod; empty if this user has no place for settings.
std::string user_settings_directory();

// nullopt if there is none, or if it is damaged.
std::optional<ClusterContext> read_context();
// A file with only a CA is copied. One with a key is not: its path is kept.
Status write_context(ClusterContext context);
Status remove_context();

}  // namespace synod::cli
