// The hosts that labels and HTTPRoutes name, following the table.
//
// Threads  Confined to the Directory's Lane.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "network/names/directory.h"
#include "orchestration/controllers/certificates/core/plan.h"

namespace synod::certificates {

class RoutedHosts final : public names::DirectoryListener {
 public:
  explicit RoutedHosts(names::Directory& directory);
  ~RoutedHosts() override { directory_.remove(*this); }
  RoutedHosts(const RoutedHosts&) = delete;
  RoutedHosts& operator=(const RoutedHosts&) = delete;

  // Sets `routed`, `roots` and `owners`. False: they are as at the last call.
  bool update(View* view);

 private:
  void on_change(const names::core::Change& change) override;
  void on_replaced() override;
  void read_row(const std::string& name);

  names::Directory& directory_;
  std::map<std::string, std::map<std::string, bool>> by_row_;  // hosts, and whether it has "/"
  bool has_changed_ = true;
};

}  // namespace synod::certificates
