// When a certificate is worth a warning, and the words and the metric for it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/instant.h"
#include "platform/machine/crypto/certificate_facts.h"

namespace synod::cli {

// How the name of the masters' intermediate CA begins.
inline constexpr std::string_view cluster_ca_prefix = "Synod cluster CA ";
inline constexpr std::int64_t day_millis = std::int64_t{86'400} * 1000;
inline constexpr std::int64_t expiry_warning_days = 30;

// Issued by the masters, who renew it.
bool is_automatic(const machine::CertificateFacts& certificate);
// The address of a node of `synod join --secure`; empty for any other certificate.
std::string joined_address(const machine::CertificateFacts& certificate);
// "authority", "node" or "user".
const char* kind_of(const machine::CertificateFacts& certificate);
// Within 30 days of its expiry; an automatic one when its renewal is long overdue.
bool expires_soon(const machine::CertificateFacts& certificate, WallTime now);
// "the node certificate h1 expires on 2027-01-07, in 12 days"
std::string expiry_in_words(const machine::CertificateFacts& certificate, WallTime now);
// What to do about it.
std::string renewal_step(const machine::CertificateFacts& certificate);

// permission_denied if the certificate in the file, or every CA in it, has expired. Reads the file.
Status check_unexpired(const std::string& path, WallTime now);

// Of the certificates of one key, only the one that expires last counts.
std::vector<machine::CertificateFacts> latest_of_each_key(
    const std::vector<machine::CertificateFacts>& certificates);

}  // namespace synod::cli
