// Revoked certificates, listed in the PEM file of the CAs that they concern:
//
//   Revoked: 1766738400 h3
//
// rejects every certificate with the common name h3 that was issued at that second or before. A CRL
// would need the signature of the root CA, whose key is offline. Other readers of PEM skip the
// line.
//
// Source   docs/formats/cluster-ca.md.
// Threads  plain functions.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "platform/machine/crypto/certificate_facts.h"

struct ssl_ctx_st;

namespace synod::machine {

using Revocations = std::map<std::string, std::int64_t>;  // by name, in seconds since 1970

Revocations revocations_in(std::string_view pem);
// None if the file cannot be read.
Revocations read_revocations(const std::string& path);
std::string revocation_lines(const Revocations& revoked);
bool is_revoked(const Revocations& revoked, const CertificateFacts& certificate);
bool is_revoked(const Revocations& revoked, const std::string& name, WallTime issued);

// Handshakes of the context fail for the peers that the file lists.
void reject_revoked(ssl_ctx_st* context, const std::string& authority_path);

}  // namespace synod::machine
