// What the node controller needs of the cluster's CA, which needs the real machine.
//
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <functional>
#include <string>

#include "orchestration/master/model/extension.h"

namespace synod::nodes {

class ClusterCa : public master::Extension {
 public:
  // PEM of the certificates in this master's own file.
  virtual std::string trusted() const = 0;
  // Of the root that has signed this master's own certificate; empty if there is none.
  virtual std::string root_key_id() const = 0;
  // Of the certificate that only the agent at this address has reported; empty if there is none.
  virtual std::string revocable_name_at(const std::string& address) const = 0;
  // For a removal only: the node stops its tasks when it learns of this.
  virtual void revoke(const std::string& name, const std::function<void(Status)>& done) = 0;
};

}  // namespace synod::nodes
