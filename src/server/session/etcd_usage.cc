#include "server/session/etcd_usage.h"

#include <fmt/format.h>

#include <cstdlib>

namespace synod::cli {

std::string EtcdUsage::text() const {
  const auto mebibytes = [](std::int64_t bytes) { return static_cast<double>(bytes) / (1 << 20); };
  return fmt::format("{} key{}, {:.1f}{} MiB{}", keys, keys == 1 ? "" : "s", mebibytes(size_bytes),
                     quota_bytes == 0 ? "" : fmt::format(" of {:.1f}", mebibytes(quota_bytes)),
                     no_space ? "; alarm NOSPACE is active: puts fail" : "");
}

std::optional<EtcdUsage> etcd_usage_in(const std::map<std::string, std::string>& mntr) {
  if (!mntr.contains("zk_synod_etcd_keys")) {
    return std::nullopt;
  }
  const auto number = [&mntr](const std::string& name) -> std::int64_t {
    const auto found = mntr.find("zk_synod_etcd_" + name);
    return found == mntr.end() ? 0 : std::strtoll(found->second.c_str(), nullptr, 10);
  };
  return EtcdUsage{number("keys"), number("bytes"), number("quota_bytes"),
                   number("alarm_nospace") != 0};
}

}  // namespace synod::cli
