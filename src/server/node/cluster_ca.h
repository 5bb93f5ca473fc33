// /synod/v1/tls of the leading master: it renews node certificates, passes on which CAs are trusted
// and which names are revoked, and knows when each node's certificate expires.
//
// Source   docs/formats/cluster-ca.md.
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "coordination/zkclient/connect_string.h"
#include "orchestration/master/model/extension.h"
#include "platform/ports/network.h"

namespace synod::cli {

class ClusterCa : public master::Extension {
 public:
  // PEM of the certificates in this master's own file.
  virtual std::string trusted() const = 0;
  // As issue_node_certificate.
  virtual void issue(const std::string& name, const std::string& host,
                     const std::string& public_key,
                     const std::function<void(Result<std::string>)>& done) = 0;
  // Of the certificate that only the agent at this address has reported; empty if there is none.
  virtual std::string revocable_name_at(const std::string& address) const = 0;
  virtual void revoke(const std::string& name, const std::function<void(Status)>& done) = 0;
};

std::shared_ptr<ClusterCa> make_cluster_ca(const master::ExtensionHost& host,
                                           ports::Network& network, zkclient::ConnectString zk,
                                           ports::Tls tls);

}  // namespace synod::cli
