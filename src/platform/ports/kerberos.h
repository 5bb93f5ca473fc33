// Logins by Kerberos, as a server hears them: SASL's mechanism GSSAPI.
//
// Source   RFC 4752, without layers of protection: TLS has them.
// Errors   permission_denied: the client has not proved who it is; why, for the log.
// Threads  Called on the Lane that was passed; callbacks come on it, on later turns. Files are read
//          elsewhere, so that nothing here waits for a disk.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::ports {

class Lane;

struct KerberosStep {
  Bytes token;            // for the client, which answers it
  std::string principal;  // "ann@EXAMPLE.COM": it has proved who it is, nothing more is said
};

// One client's login.
class KerberosLogin {
 public:
  using Answered = std::function<void(Result<KerberosStep>)>;

  // Abandons it, no callback follows.
  virtual ~KerberosLogin() = default;
  // What the client says. One token at a time; after an error none.
  virtual void hear(Bytes token, Answered answered) = 0;
};

class Kerberos {
 public:
  virtual ~Kerberos() = default;
  virtual std::unique_ptr<KerberosLogin> begin(Lane& lane) = 0;
  // The realm of this machine; "" if its krb5.conf names none.
  virtual const std::string& default_realm() const = 0;
};

}  // namespace synod::ports
