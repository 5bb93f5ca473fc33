// etcd's settings as keys of zoo.cfg, but for those about the members (peers.h).
//
// Errors  Added to the settings' problems.
#pragma once

#include <string>
#include <string_view>

#include "platform/base/log.h"
#include "server/etcd/settings.h"

namespace synod::cli {

std::string etcd_server_keys(EtcdSettings& settings);
LogLevel etcd_log_level(EtcdSettings& settings);

// Values for the ports of both clients and peers; empty: the default.
std::string etcd_cipher_suites(const EtcdSettings& settings);
std::string etcd_tls_versions(EtcdSettings& settings);

// Empty if the value is.
std::string zoo_line(std::string_view key, const std::string& value);

}  // namespace synod::cli
