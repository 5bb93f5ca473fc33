// Seccomp profiles that the operator provides: read for the agent, and compiled for a task without
// an image, which no OCI runtime starts.
//
// Source  libseccomp 2: seccomp_init(3), seccomp_rule_add(3), seccomp_export_bpf(3).
#pragma once

#include <map>
#include <string>

#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::cli {

// The files of the directory, by name. An error names the first that is no profile.
Result<std::map<std::string, std::string>> read_seccomp_profiles(const std::string& directory);

// The BPF program of `linux.seccomp` of an OCI config.json. unsupported without libseccomp.
Result<Bytes> compile_seccomp_filter(const std::string& profile);

}  // namespace synod::cli
