// TLS over a connected socket, by OpenSSL.
//
// Threads  A TlsContext may be used by several threads at once; a transport and a TlsFiles by one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "platform/base/instant.h"
#include "platform/base/log.h"
#include "platform/machine/transport.h"
#include "platform/ports/address.h"
#include "platform/ports/tls.h"

namespace synod::machine {

enum class TlsRole { client, server };

class TlsContext;

// Reads the files. An authority makes the peer's certificate checked against it; a client without
// one checks against the system's authorities; one that names "*" talks to anybody.
Result<std::shared_ptr<TlsContext>> make_tls_context(const ports::Tls& tls, TlsRole role);

// Of a client. Connections with the same settings share it, until one of its files changes.
Result<std::shared_ptr<TlsContext>> client_tls_context(const ports::Tls& tls);

// The context of a server that goes on for years: files that have changed are taken up when the
// next client comes, but not more than once a second. Until a set of files fits together, the one
// before it counts.
class TlsFiles {
 public:
  static Result<std::unique_ptr<TlsFiles>> open(const ports::Tls& tls, Log& log);

  const std::shared_ptr<TlsContext>& context(Instant now);
  bool takes_plain() const { return tls_.takes_plain; }

 private:
  TlsFiles(ports::Tls tls, Log& log) : tls_(std::move(tls)), log_(log) {}
  std::string stamps() const;

  const ports::Tls tls_;
  Log& log_;
  std::shared_ptr<TlsContext> context_;  // shared with connections
  std::string stamps_;                   // of the files when they were read last
  Instant looked_at_;
};

class TlsTransport : public Transport {
 public:
  // One step of the handshake with `peer`: done, or what to wait for, or failed.
  virtual IoResult handshake(const ports::Address& peer) = 0;
  // After the handshake: the peer's verified subject (subject.h), or "".
  virtual std::string peer_subject() const = 0;
  // After the handshake: the peer's verified certificate is a machine's (ports::Peer).
  virtual bool peer_is_node() const = 0;
  // After the handshake: when that certificate was issued and when it expires (ports::Peer).
  virtual std::uint32_t peer_issued_s() const = 0;
  virtual std::uint32_t peer_expires_s() const = 0;
  bool by_tls() const final { return true; }
};

// `peer_host`: of a client, as in ports::Tls.
std::unique_ptr<TlsTransport> make_tls_transport(const std::shared_ptr<TlsContext>& context,
                                                 Descriptor socket, const std::string& peer_host);

}  // namespace synod::machine
