// The verbs of `synod tls` that speak to the masters: all but init.
//
// Source   docs/tls.md, docs/formats/cluster-ca.md.
// Threads  The main thread only.
#pragma once

#include <string>
#include <vector>

#include "server/config/certificates.h"
#include "server/session/session.h"

namespace synod::cli {

struct TlsFlags {
  std::string directory = "synod-tls";
  std::int64_t days = 3650;
  std::vector<std::string> words;  // the verb, then hosts or names
  TargetOptions target;
  Duration lifetime;  // zero: as before
  bool finish = false;
  bool force = false;
};

// `rows`: of name, kind, expires_at_ms, automatic and, perhaps, address.
void print_certificates(const json::Value& rows, WallTime now);

class ClusterCertificates {
 public:
  ClusterCertificates(Session& session, const Target& target, const TlsFlags& flags)
      : session_(session),
        target_(target),
        flags_(flags),
        files_(flags.directory, static_cast<int>(flags.days)) {}

  Status list();
  // Every verb also does this: it copies the cluster's revocations to the CA's directory.
  Status fetch_revocations();
  Status automate();
  // `change`: add_name or remove_name.
  Status change_name(const char* change, const std::string& name);
  // NAME.pem and NAME.p12, signed by the masters. The key never leaves this machine.
  Status issue_user(const std::string& name);
  Status revoke(const std::string& name);
  Status begin_rotation();
  Status finish_rotation();

 private:
  // Which nodes must confirm a change, and what.
  struct Confirmation {
    std::int64_t revision = 0;
    bool by_all = false;      // also by those that are down
    bool renewed = false;     // each has a certificate of the current intermediate
    bool named = false;       // each has the names that it should have
    std::string except = {};  // the address of one that cannot
  };

  Result<json::Value> ask(const json::Value& change = {});
  Status remember_revocations(const json::Value& state) const;
  Result<std::int64_t> install_intermediate();
  Status await(const Confirmation& wanted);
  Status check_agents_everywhere(std::string_view consequence);
  Status check_rotatable();
  Status check_unreachable(bool retires);

  Session& session_;
  const Target& target_;
  const TlsFlags& flags_;
  Certificates files_;
};

}  // namespace synod::cli
