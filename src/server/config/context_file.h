// Contexts: the clusters of `synod login --master`, by name. Commands use the current one on a
// machine that has no cluster of its own. They are kept beside the logins, and hold no secret.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "platform/base/result.h"

namespace synod::cli {

struct ClusterContext {
  std::vector<std::string> masters;    // host:port, never empty
  std::vector<std::string> aliases;    // other host:port of these masters
  std::string tls;                     // a file for --tls; empty: plaintext
  std::string default_namespace = {};  // "shop"

  bool has_master(const std::string& address) const;
};

// $XDG_CONFIG_HOME/synod; empty if this user has no place for settings.
std::string user_settings_directory();

// Its file is the one that releases without names read.
inline constexpr char default_context[] = "default";

// The target of --context.
std::string& context_flag();
// By --context or SYNOD_CONTEXT; else empty. It takes precedence over a local cluster.
std::string requested_context();
// That one, or else the one of use_context().
std::string current_context();
Status use_context(const std::string& name);
std::vector<std::string> context_names();

// nullopt if there is none, or if it is damaged.
std::optional<ClusterContext> read_context(const std::string& name = current_context());
// A file with only a CA is copied. One with a key is not: its path is kept.
Status write_context(ClusterContext context, const std::string& name = current_context());
Status remove_context(const std::string& name = current_context());

}  // namespace synod::cli
