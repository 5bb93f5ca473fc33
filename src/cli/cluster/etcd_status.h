// `synod status` and `synod doctor` for members of `synod etcd`, which serve only etcd's API.
#pragma once

#include <optional>
#include <string>

#include "server/session/session.h"

namespace synod::cli {

void add_etcd_flag(Flags& flags, std::string* url);

// The exit code; nullopt if there is no `url`, and --dir is no member's data directory.
std::optional<int> report_etcd(const std::string& command, const TargetOptions& options,
                               const std::string& url);

}  // namespace synod::cli
