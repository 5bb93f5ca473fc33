// Keys of zoo.cfg for the port of etcd's API: synod.etcd.*.
//
// Errors  invalid_argument, naming line and key. An unknown key is an error: it may ask for a
//         protection.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "coordination/coordinator/config/properties.h"
#include "platform/base/result.h"
#include "platform/ports/address.h"
#include "platform/ports/tls.h"

namespace synod::coordinator {

struct ZooConfig;

struct EtcdListener {
  ports::HostPort at;
  bool has_tls = false;
  bool serves_calls = true;  // else only /metrics and the health pages

  bool is_local() const { return at.host == "localhost" || ports::is_loopback({at.host, 0}); }
};

struct EtcdKeys {
  std::optional<std::uint16_t> port;  // not set: the API is not served
  std::string address = "127.0.0.1";
  std::string name;              // in the member list; empty: server.N
  bool changes_members = false;  // through etcd's API, as `synod etcd` configures it
  bool peers_have_tls = false;   // sslQuorum
  std::string advertise_url;     // empty: made of the address and the port
  std::vector<std::string> more_advertise_urls;
  std::vector<EtcdListener> more_listeners;
  std::optional<ports::HostPort> peer_listen;  // not set: that of the own server line
  ports::Tls tls;  // never that of ssl.*: its CA would open Kubernetes' secrets
  std::string local_users = "everyone";      // or "owner", or a Unix group
  std::optional<std::uint64_t> quota_bytes;  // not set: by the machine's memory
  std::uint64_t request_bytes_max = 1536 << 10;
  std::uint64_t txn_ops_max = 128;
  std::uint64_t history_seconds = 3600;  // 0: only clients compact
  std::uint64_t history_revisions = 0;   // 0: no limit
  std::uint64_t progress_interval_ms = 600'000;
  std::uint64_t token_seconds = 3600;  // since its last use
  bool named = false;                  // by any key

  // The main port first; empty if there is none.
  std::vector<EtcdListener> listeners() const;
};

// False: another key.
Result<bool> take_etcd_key(const Property& p, ZooConfig& config);
// Once all keys and the server's id are known. Fills in advertise_url.
Status check_etcd(ZooConfig& config);

}  // namespace synod::coordinator
