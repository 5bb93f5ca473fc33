// Keeps the cluster's certificates in a directory, a file for each host, as the TLS port reads
// them. They stay while no app scheduler answers.
//
// Source   docs/formats/routes.md.
// Threads  Confined to its Lane, but for the disk, which is used on the files' Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "network/names/node.h"
#include "platform/http/client.h"

namespace synod::ingress {

class CertificateCache final : public names::DirectoryListener {
 public:
  // Gets the hosts and wildcards that have a certificate; called again and again.
  using OnHosts = std::function<void(std::set<std::string>)>;

  CertificateCache(const names::NodePorts& ports, const ports::Tls& tls,
                   names::Directory& directory, std::string path, OnHosts on_hosts);
  ~CertificateCache() override { directory_.remove(*this); }
  CertificateCache(const CertificateCache&) = delete;
  CertificateCache& operator=(const CertificateCache&) = delete;

  void follow(std::vector<ports::HostPort> schedulers);

 private:
  void on_change(const names::core::Change& /*change*/) override { refresh(); }
  void on_replaced() override { refresh(); }

  void refresh();
  void take(const std::string& version, const Result<http::Response>& response);
  void retry(const std::string& why);

  const names::NodePorts ports_;
  http::Client client_;
  names::Directory& directory_;
  const std::string path_;
  const OnHosts on_hosts_;
  std::vector<ports::HostPort> schedulers_;
  std::size_t next_ = 0;
  std::size_t failures_ = 0;
  bool is_busy_ = false;
  std::optional<std::string> version_;      // of the files
  std::map<std::string, std::string> pem_;  // by id
  std::unique_ptr<http::Call> call_;
  ports::Scope scope_;
};

}  // namespace synod::ingress
