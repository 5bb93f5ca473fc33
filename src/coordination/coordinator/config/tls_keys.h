// Keys of zoo.cfg about TLS: ssl.* is for clients, ssl.quorum.* for the servers among themselves.
//
// What a key store is, its content tells, not its type. Files are taken up when they change.
//
// Source  Apache ZooKeeper 3.10.0: X509Util, ClientX509Util, QuorumX509Util.
// Errors  invalid_argument, naming line and key.
#pragma once

#include <optional>

#include "coordination/coordinator/config/properties.h"
#include "coordination/coordinator/peer/peer_tls.h"
#include "platform/base/result.h"
#include "platform/ports/tls.h"

namespace synod::coordinator {

struct ZooConfig;

struct TlsKeys {
  enum class Certificates { none, want, need };

  ports::Tls files;  // key store, trust store, versions and ciphers
  Certificates client_auth = Certificates::need;
  bool checks_hosts = true;                 // of servers that are dialled
  std::optional<bool> checks_client_hosts;  // of who dials; not set: servers' only
  bool named = false;                       // by any key
  bool versions_named = false;              // enabledProtocols, which counts more than protocol
};

// False: another key.
Result<bool> take_tls_key(const Property& p, ZooConfig& config);
// Once all keys are known: what is asked for needs its files.
Status check_tls(ZooConfig& config);

// Of secureClientPort. That of clientPort takes clear text, too, if it takes TLS at all.
ports::Tls client_tls_of(const ZooConfig& config);
peer::PeerTls peer_tls_of(const ZooConfig& config);
// With the servers' own files, as in ZooKeeper.
ports::Tls admin_tls_of(const ZooConfig& config);

}  // namespace synod::coordinator
