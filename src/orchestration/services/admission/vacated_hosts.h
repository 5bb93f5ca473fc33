// Reports each host whose last route, by label or HTTPRoute, leaves the table.
//
// Threads  Confined to the Directory's Lane.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "network/names/directory.h"

namespace synod::services {

class VacatedHosts final : public names::DirectoryListener {
 public:
  // By host: the app or HTTPRoute that had it last.
  using Vacated = std::map<std::string, std::string>;

  VacatedHosts(names::Directory& directory, std::function<void(Vacated)> report);
  ~VacatedHosts() override { directory_.remove(*this); }
  VacatedHosts(const VacatedHosts&) = delete;
  VacatedHosts& operator=(const VacatedHosts&) = delete;

 private:
  void on_change(const names::core::Change& change) override;
  void on_replaced() override;
  void read_row(const std::string& name, Vacated* vacated);

  names::Directory& directory_;
  const std::function<void(Vacated)> report_;
  std::map<std::string, std::set<std::string>> hosts_of_row_;
  std::map<std::string, std::size_t> rows_with_host_;
};

}  // namespace synod::services
