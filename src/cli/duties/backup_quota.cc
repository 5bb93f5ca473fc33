#include "cli/duties/backup_quota.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "cli/client/state_quotas.h"
#include "platform/access/limits.h"
#include "platform/base/text/strings.h"
#include "server/config/flags.h"

namespace synod::cli {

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

Result<CopyLimit> copy_limit(Repository& repository, const json::Value& quotas,
                             const std::string& path, const std::string& app,
                             const std::string& instance) {
  const std::string top = access::top_of(path);
  const std::string size_prefix = "size-" + top.substr(1) + "=";
  const json::Value& quota = quotas[top].is_null() ? quotas["/"] : quotas[top];
  if (quota.is_null()) {
    return CopyLimit{size_prefix};
  }
  SYNOD_TRY_ASSIGN(const auto snapshots, repository.snapshots());
  std::map<std::pair<std::string, std::string>, std::int64_t> newest;
  std::int64_t used = 0;
  for (const Repository::Snapshot& one : snapshots) {
    const std::int64_t size = std::strtoll(one.member_after(size_prefix).c_str(), nullptr, 10);
    if (newest.try_emplace({one.app, one.instance}, size).second) {
      used += size;
    }
  }
  // A lower quota stops growth, but not the backups of what is there.
  const std::int64_t last = newest[{app, instance}];
  return CopyLimit{
      size_prefix,
      static_cast<std::uint64_t>(last + std::max<std::int64_t>(quota.as_int() - used, 0)),
      fmt::format("it exceeds the backup quota of {}, {}, of which other backups use {}. Raise it: "
                  "synod backups enable --quota {}=SIZE",
                  top, state_size_in_words(quota), state_size_in_words(used - last), top)};
}

}  // namespace synod::cli
