// How much of its quota etcd's keyspace uses, as a coordinator reports it in `mntr`.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace synod::cli {

struct EtcdUsage {
  std::int64_t keys = 0;
  std::int64_t size_bytes = 0;
  std::int64_t quota_bytes = 0;  // 0: none
  bool no_space = false;         // the alarm

  bool is_near_quota() const { return quota_bytes != 0 && size_bytes > quota_bytes / 5 * 4; }
  // "12 keys, 3.5 of 4.0 MiB", and the alarm.
  std::string text() const;
};

// nullopt: the keyspace has never been written.
std::optional<EtcdUsage> etcd_usage_in(const std::map<std::string, std::string>& mntr);

}  // namespace synod::cli
