#include "network/dataplane/caller_check.h"

#include <algorithm>

#include "network/names/core/callers.h"

namespace synod::dataplane {

bool admits_container(const names::Directory& directory, const names::core::App& app,
                      const std::string& source, const std::set<std::string>& machine) {
  const auto admitted = names::core::admitted_callers(app);
  if (!admitted) {
    return true;
  }
  const auto is_caller = [&](const auto& entry) {
    const names::core::Instance& instance = entry.second;
    return machine.contains(instance.address) && instance.container_address == source;
  };
  const names::core::Rows& rows = directory.table().rows();
  for (const std::string& name : *admitted) {
    const bool is_prefix = name.ends_with('/');
    directory.need(is_prefix ? names::all_names : names::core::dotted_name(name));
    for (auto row = rows.lower_bound(name);
         row != rows.end() && (is_prefix ? row->first.starts_with(name) : row->first == name);
         ++row) {
      if (std::ranges::any_of(row->second.instances, is_caller)) {
        return true;
      }
    }
  }
  return false;
}

}  // namespace synod::dataplane
