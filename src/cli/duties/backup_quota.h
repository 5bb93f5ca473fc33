// A namespace's share of the repository: the sizes of its newest backups, before deduplication.
//
// Source  docs/scheduled-backups.md, "Quotas".
#pragma once

#include <set>

#include "cli/duties/repository.h"

namespace synod::cli {

struct CopyLimit {
  std::string size_prefix;  // of the file in its snapshot whose name ends in its size
  std::uint64_t bytes = UINT64_MAX;
  std::string problem = {};  // of a larger copy
};

// The apps and instances of a copy's snapshots: "/shop/db" and "all".
using SnapshotNames = std::set<std::pair<std::string, std::string>>;

struct QuotaUse {
  std::int64_t bytes = 0;
  std::int64_t replaced_bytes = 0;  // of these, by the next copy
};

// "100GB,/shop=1TB,/pay=none" as bytes by namespace; "/" has the default.
Result<json::Value> parse_backup_quotas(std::string_view text);
// For the part of the next copy that is in the namespace of `path`.
Result<CopyLimit> copy_limit(Repository& repository, const json::Value& quotas,
                             const std::string& path, const SnapshotNames& next);
// `snapshots`: the newest first.
QuotaUse quota_use(const std::vector<Repository::Snapshot>& snapshots,
                   const std::string& name_space, const SnapshotNames& next);

}  // namespace synod::cli
