// A namespace's share of the repository: the sizes of its newest backups, before deduplication.
//
// Source  docs/scheduled-backups.md, "Quotas".
#pragma once

#include "cli/duties/repository.h"

namespace synod::cli {

struct CopyLimit {
  std::string size_prefix;  // of the file in its snapshot whose name ends in its size
  std::uint64_t bytes = UINT64_MAX;
  std::string problem = {};  // of a larger copy
};

// "100GB,/shop=1TB,/pay=none" as bytes by namespace; "/" has the default.
Result<json::Value> parse_backup_quotas(std::string_view text);
// For the next copy of this instance of `app`, "/shop/db", in the namespace of `path`.
Result<CopyLimit> copy_limit(Repository& repository, const json::Value& quotas,
                             const std::string& path, const std::string& app,
                             const std::string& instance);

}  // namespace synod::cli
