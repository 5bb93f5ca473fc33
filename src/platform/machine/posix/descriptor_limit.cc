#include "platform/machine/posix/descriptor_limit.h"

#include <sys/resource.h>

#include <algorithm>
#include <atomic>

namespace synod::machine {
namespace {

// Newer systems allow a billion.
constexpr rlim_t raised_limit_max = 1 << 20;

std::atomic<std::uint64_t> original_soft_limit{0};

}  // namespace

void raise_descriptor_limit() {
  rlimit limit{};
  if (original_soft_limit != 0 || ::getrlimit(RLIMIT_NOFILE, &limit) != 0) {
    return;
  }
  const rlimit raised{std::min(limit.rlim_max, raised_limit_max), limit.rlim_max};
  if (raised.rlim_cur > limit.rlim_cur && ::setrlimit(RLIMIT_NOFILE, &raised) == 0) {
    original_soft_limit = limit.rlim_cur;
  }
}

std::optional<std::uint64_t> descriptor_limit_for_children() {
  const std::uint64_t original = original_soft_limit;
  return original == 0 ? std::nullopt : std::optional(original);
}

}  // namespace synod::machine
