// The steps by which a node brings its copy to the stored record.
//
// Steps on the file system block while the device is frozen. So they have a queue of their own,
// beside the steps that thaw it.
//
// Purity  Functions of their arguments.
#pragma once

#include <vector>

#include "orchestration/replication/core/resource.h"

namespace synod::replication {

enum class Step : std::uint8_t {
  record,
  create,
  attach,
  link,
  extend,
  connect,
  connect_discarding,
  disconnect,
  outdate,
  skip_first_sync,
  promote,
  force_promote,
  resume,
  open,
  pause,
  unpause,
  evict,
  demote,
  remove,
  // On the file system:
  inspect,
  format,
  mount,
  fsck,
  make_volumes,
  import_volumes,
  export_volumes,
  grow,
  verify,
  unmount,
};
const char* to_string(Step step);

// Any one of them may run, the most urgent one first. So one that fails holds up no other.
using Steps = std::vector<Step>;
Steps device_steps(const Resource& record, const std::string& self, const Copy& copy,
                   Bug bug = Bug::none);
Steps file_steps(const Resource& record, const std::string& self, const Copy& copy);

}  // namespace synod::replication
