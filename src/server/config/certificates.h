// A folder with an authority of its own and the certificates that it has signed: what `synod tls`
// and `synod up --secure` work on.
//
//   authority.pem   whom servers and clients believe       authority.key   what signs
//   NAME.pem        key, certificate and authority         NAME.p12        the same for browsers
//   revoked.txt     what the cluster has revoked           NAME.p12.password   opens it
//
// Errors  name the file. What is there is kept: it may be in use.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "platform/machine/crypto/authority.h"
#include "platform/machine/crypto/revocations.h"

namespace synod::cli {

class Certificates {
 public:
  Certificates(const std::string& directory, int days);

  std::string path(const std::string& name) const { return (directory_ / name).string(); }

  // The authority of an earlier run goes on; otherwise there is a new one if it may be made.
  Status open(bool may_begin);
  // Makes NAME.pem: a node's if it has hosts, else a user's. False if it was there;
  // invalid_argument if that one is of the other kind.
  Result<bool> add(const std::string& name, const std::vector<std::string>& hosts);
  // Makes NAME.p12 of NAME.pem. False if it was there.
  Result<bool> add_for_browsers(const std::string& name);

  // After open(). Its certificate is followed by the former CA's during a rotation.
  const machine::Identity& authority() const { return authority_; }
  Status replace_authority(const machine::Identity& authority);
  // Of all NAME.pem, sorted.
  std::vector<std::string> names() const;
  // Issues NAME.pem again, and NAME.p12 if there is one: a new key, the same hosts.
  Status renew(const std::string& name);
  // Keeps key and certificate of NAME.pem, and puts the current authority after them.
  Status update_authority_in(const std::string& name);

  // Adds the cluster's revocations to those that the directory knows.
  Status remember(const machine::Revocations& revoked) const;
  // Whether the certificate in NAME.pem is among them.
  Result<bool> is_revoked(const std::string& name) const;

 private:
  const std::filesystem::path directory_;
  const int days_;
  machine::Identity authority_;
};

// How NAME.p12 at this path is opened: "password in PATH.password".
std::string browser_password_in_words(const std::string& p12);

// Hosts by which programs of its own machine reach a server.
std::vector<std::string> own_hosts();

// A new file that its owner alone may read, or with `mode` others, too.
Status write_new_file(const std::string& path, const std::string& text, unsigned mode = 0600);

}  // namespace synod::cli
