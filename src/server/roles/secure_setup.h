// What a cluster needs after TLS, asked through the socket of this machine's master. Every step may
// be repeated.
#pragma once

#include <string>

#include "server/config/certificates.h"
#include "server/node/node_file.h"
#include "server/session/session.h"

namespace synod::cli {

inline constexpr int first_certificate_days = 60;  // `status` warns of 30

class SecureSetup {
 public:
  SecureSetup(Session& session, const NodePaths& paths, std::string host);

  // A GET without a body, else a POST.
  Result<json::Value> ask(const std::string& path, const json::Value& body = {});
  Status install_intermediate();
  // Returns the administrator's token; a restored cluster has its own users.
  Result<std::string> enable_access_control();
  // Logs in with that token, and prints how others join and what to keep.
  Status tell(const std::string& headline, const std::string& administrator);

 private:
  bool has_authority();
  void log_in(const std::string& token) const;
  Result<std::string> command_with_token(bool is_control_plane);

  Session& session_;
  const NodePaths& paths_;
  const std::string host_;
  Certificates authority_;
  Target master_;
};

}  // namespace synod::cli
