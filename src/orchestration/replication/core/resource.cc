#include "orchestration/replication/core/resource.h"

#include <algorithm>
#include <ranges>

namespace synod::replication {

std::set<std::string> Resource::names() const {
  return std::set<std::string>(std::from_range, std::views::keys(volumes));
}

std::set<std::string> Resource::names(Content content) const {
  std::set<std::string> some = names();
  std::erase_if(some, [&](const std::string& name) { return volumes.at(name) != content; });
  return some;
}

std::set<std::string> Resource::nodes() const {
  std::set<std::string> all = former;
  all.insert({primary.id, standby.id});
  return all;
}

bool is_export_abandoned(const Resource& record, const Files& files) {
  return record.stage == Stage::exporting && files.has_failed_copy &&
         std::ranges::includes(files.volumes, record.names(Content::ready));
}

}  // namespace synod::replication
