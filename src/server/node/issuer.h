// Signs certificates with the masters' intermediate CA.
//
// Invariants  A new certificate is never revoked already, and no renewal escapes a revocation.
// Source      docs/formats/cluster-ca.md.
#pragma once

#include <cstdint>
#include <string>

#include "server/node/ca_record.h"

namespace synod::cli {

struct Issuer {
  const CaRecord& record;
  std::string login;  // of the cluster state
  WallTime now;

  // These two return a whole file, except for its key.
  Result<std::string> for_node(const std::string& name, const std::string& address,
                               const std::string& public_key) const;
  Result<std::string> for_user(const std::string& name, const std::string& public_key,
                               std::int64_t days) const;

  // These two return the certificate and the intermediate CA. The caller has verified `former`.
  Result<std::string> renew(const machine::CertificateFacts& former,
                            const std::string& public_key) const;
  // For a record that may be stale: the date of issue never rises, so unknown revocations apply.
  Result<std::string> extend(const machine::CertificateFacts& former,
                             const std::string& public_key) const;
};

// Expired, or not valid yet, because a clock was ahead when it was issued.
bool is_out_of_date(const machine::CertificateFacts& certificate, WallTime now);
bool is_renewal_due(const CaRecord& record, const machine::CertificateFacts& certificate,
                    WallTime now);

// The node certificate among the request's `certificates`, if it leads to a `trusted` CA and its
// key has made the `signature` of `public_key`.
Result<machine::CertificateFacts> proven_certificate(const json::Value& request,
                                                     const std::string& trusted,
                                                     machine::Expiry expiry);

}  // namespace synod::cli
