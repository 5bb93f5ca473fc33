// The system calls that a container may make.
//
// A list of what is allowed, so that a call which a later kernel adds is denied until somebody has
// looked at it. Left out: what reaches beyond a container's namespaces or mostly serves to attack
// the kernel (keyrings, io_uring, userfaultfd, new namespaces, kexec, swap, old calls). A
// capability opens the calls that it governs.
//
// Source  OCI runtime-spec 1.0 (config-linux.md, "Seccomp"); syscalls(2); capabilities(7).
// Purity  Same capabilities, same profile.
#pragma once

#include <string>
#include <vector>

#include "platform/json/value.h"

namespace synod::containerizer {

// `linux.seccomp` of a config.json. `capabilities`: the container's bounding set, "CAP_CHOWN".
json::Value seccomp_profile(const std::vector<std::string>& capabilities);

// The same from a profile in Docker's format, whose entries may depend on capabilities, the
// architecture and the kernel ("6.1.0-18-amd64"; empty: a recent one).
Result<json::Value> named_seccomp_profile(const std::string& profile,
                                          const std::vector<std::string>& capabilities,
                                          const std::string& kernel);

}  // namespace synod::containerizer
