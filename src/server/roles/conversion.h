// What both sides of `synod cluster secure` share. It is a two-phase commit.
//
// Invariants  No node changes its servers before the commit. After it, all do, without the command.
// Source      docs/formats/securing.md.
#pragma once

#include <string>

#include "coordination/coordinator/config/zoo_config.h"
#include "platform/json/value.h"

namespace synod::cli {

inline constexpr std::uint16_t joined_client_port = 2181;

// The plan; with a `host`, that node's certificate. `path` is the masters'.
std::string conversion_znode(const std::string& path, const std::string& host = "");

// With TLS at their client ports. Fails for a server that `synod join` has not set up.
Result<coordinator::ZooConfig> members_with_tls(const std::string& text);
// As a reconfiguration takes them.
std::string joining_list(const coordinator::ZooConfig& members);

// `generated`, with the settings that the operator has changed or added in `former`.
std::string with_own_settings(const std::string& generated, const std::string& former);
// The lines of a node's zoo.cfg that `synod join` has not written.
std::string own_settings(const std::string& config);

}  // namespace synod::cli
