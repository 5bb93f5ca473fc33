// What the masters store of the cluster's certificates, the changes of that, and what follows from
// it for a node's file.
//
// Source  docs/formats/cluster-ca.md.
// Purity  Functions of their arguments; verification reads the clock.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "platform/access/cipher.h"
#include "platform/json/value.h"
#include "platform/machine/crypto/authority.h"
#include "platform/machine/crypto/revocations.h"

namespace synod::cli {

inline constexpr char ca_node[] = "tls";  // beside the access control records
inline constexpr char ca_route[] = "/synod/v1/tls";

// What every node's file follows.
struct Trust {
  std::int64_t revision = 0;
  std::string roots;              // PEM
  std::set<std::string> retired;  // key ids of former roots
  machine::Revocations revoked;
};

struct CaRecord {
  Trust trust;
  std::string intermediate;  // PEM; empty: nothing is renewed
  Bytes encrypted_key;
  std::int64_t lifetime_s = 0;
};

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

// `change` has one of the members intermediate, trust, retire and revoke.
Result<CaRecord> changed_ca_record(CaRecord record, const json::Value& change,
                                   const CaContext& context);
Result<machine::Identity> issuer_of(const CaRecord& record, const std::string& login);
// A new node's file without its key: the certificate, the CAs and the revocations.
Result<std::string> issue_node_certificate(const CaRecord& record, const std::string& login,
                                           const std::string& name, const std::string& host,
                                           const std::string& public_key);
bool is_renewal_due(const CaRecord& record, const machine::CertificateFacts& certificate,
                    WallTime now);

// The node's file after `trust`, and with `renewed` (certificate and intermediate) if there is one.
// CAs that the operator has added stay. Fails rather than lock the node out.
Result<std::string> updated_node_file(const std::string& file, const Trust& trust,
                                      const std::optional<machine::Identity>& renewed);

}  // namespace synod::cli
