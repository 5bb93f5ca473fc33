// What the masters store of the cluster's certificates, the changes of that, and what follows from
// it for a node's file.
//
// Source  docs/formats/cluster-ca.md.
// Purity  Functions of their arguments; verification reads the clock.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "platform/access/cipher.h"
#include "platform/json/value.h"
#include "platform/machine/crypto/authority.h"
#include "platform/machine/crypto/revocations.h"
#include "server/node/certified_names.h"

namespace synod::cli {

inline constexpr char ca_node[] = "tls";  // beside the access control records
inline constexpr char ca_route[] = "/synod/v1/tls";
// Beside the root CAs: where a machine that came through a load balancer reaches this master.
inline constexpr char master_address_header[] = "Synod-Master-Address";

// What every node's file follows.
struct Trust {
  std::int64_t revision = 0;
  std::string roots;              // PEM
  std::set<std::string> retired;  // key ids of former roots
  machine::Revocations revoked;
};

// Of a node, until a machine joins with its address.
struct Removal {
  std::int64_t second = 0;   // of the revocation; 0: that is still to come
  bool is_informed = false;  // the node has been told to stop
};

struct CaRecord {
  Trust trust;
  std::string intermediate;  // PEM; empty: nothing is renewed
  Bytes encrypted_key;
  std::int64_t lifetime_s = 0;
  CertifiedNames names = {};
  std::map<std::string, Removal> removals = {};  // by common name
};

bool is_common_name(const std::string& name);
std::vector<std::string> strings_in(const json::Value& array);
json::Value trust_to_json(const Trust& trust);
Trust trust_from_json(const json::Value& json);
std::string encode_ca_record(const CaRecord& record);
Result<CaRecord> decode_ca_record(const std::string& text);

struct CaContext {
  std::string login;    // of the cluster state: it encrypts the intermediate's key
  std::string trusted;  // PEM of the CAs that this master trusts
  access::Nonce nonce = {};
  WallTime now;
};

// `change` has one of the members intermediate, trust, retire, add_name, remove_name and revoke.
Result<CaRecord> changed_ca_record(CaRecord record, const json::Value& change,
                                   const CaContext& context);
// Revokes the name, and notes that its node must stop.
Result<CaRecord> with_node_removed(CaRecord record, const std::string& name,
                                   const CaContext& context);
// False for a certificate that is only revoked, and for any that was issued after the removal.
bool is_removed(const CaRecord& record, const machine::CertificateFacts& certificate);
Result<machine::Identity> issuer_of(const CaRecord& record, const std::string& login);

// The node's file after `trust`, and with `renewed` (certificate and intermediate) if there is one.
// CAs that the operator has added stay. Fails rather than lock the node out.
Result<std::string> updated_node_file(const std::string& file, const Trust& trust,
                                      const std::optional<machine::Identity>& renewed);

}  // namespace synod::cli
