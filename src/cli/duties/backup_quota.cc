#include "cli/duties/backup_quota.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "cli/client/state_quotas.h"
#include "platform/access/limits.h"
#include "platform/base/text/strings.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

std::string size_prefix_of(const std::string& name_space) {
  return "size-" + name_space.substr(1) + "=";
}

}  // namespace

Result<json::Value> parse_backup_quotas(std::string_view text) {
  json::Value quotas = json::Value::object();
  for (const std::string_view item : text::split(text, ',')) {
    const std::size_t equals = item.find('=');
    const std::string_view place = equals == std::string_view::npos ? "/" : item.substr(0, equals);
    const std::string size(item.substr(equals + 1));
    if (size == "none") {
      quotas.set(place, {});
    } else {
      SYNOD_TRY_ASSIGN(const double mib, parse_mebibytes(size));
      quotas.set(place, static_cast<std::int64_t>(std::clamp(mib, 0.0, 1e12) * (1 << 20)));
    }
  }
  return quotas;
}

// Only one snapshot of a copy has its sizes, and that may be another team's.
QuotaUse quota_use(const std::vector<Repository::Snapshot>& snapshots,
                   const std::string& name_space, const SnapshotNames& next) {
  std::map<std::string, std::int64_t> sizes;  // by copy
  std::map<std::string, bool> is_replaced;    // of those that are an instance's newest
  SnapshotNames seen;
  for (const Repository::Snapshot& one : snapshots) {
    const std::string copy = one.member_after(copy_prefix);
    sizes[copy] += std::strtoll(one.member_after(size_prefix_of(name_space)).c_str(), nullptr, 10);
    // "/NAME@ID" does not tell its namespace.
    const std::string top = access::top_of(one.app);
    const bool may_be_own = top == name_space || top.contains('@');
    if (may_be_own && seen.emplace(one.app, one.instance).second) {
      is_replaced[copy] |= next.contains({one.app, one.instance});
    }
  }
  QuotaUse use;
  for (const auto& [copy, is_it] : is_replaced) {
    use.bytes += sizes[copy];
    use.replaced_bytes += is_it ? sizes[copy] : 0;
  }
  return use;
}

Result<CopyLimit> copy_limit(Repository& repository, const json::Value& quotas,
                             const std::string& path, const SnapshotNames& next) {
  const std::string top = access::top_of(path);
  const std::string size_prefix = size_prefix_of(top);
  const json::Value& quota = quotas[top].is_null() ? quotas["/"] : quotas[top];
  if (quota.is_null()) {
    return CopyLimit{size_prefix};
  }
  SYNOD_TRY_ASSIGN(const auto snapshots, repository.snapshots());
  // A lower quota stops growth, but not the backups of what is there.
  const auto [used, last] = quota_use(snapshots, top, next);
  return CopyLimit{
      size_prefix,
      static_cast<std::uint64_t>(last + std::max<std::int64_t>(quota.as_int() - used, 0)),
      fmt::format("it exceeds the backup quota of {}, {}, of which other backups use {}. Raise it: "
                  "synod backups enable --quota {}=SIZE",
                  top, state_size_in_words(quota), state_size_in_words(used - last), top)};
}

}  // namespace synod::cli
