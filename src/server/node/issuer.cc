#include "server/node/issuer.h"

#include <algorithm>

#include "platform/access/digest.h"
#include "server/config/expiry.h"

namespace synod::cli {
namespace {

constexpr std::int64_t user_days_max = 36'500;

bool is_postdated(const machine::CertificateFacts& certificate, WallTime now) {
  return certificate.issued.millis - machine::certificate_backdating_s * 1000 > now.millis;
}

// Revocations count in whole seconds, and by the clock of whichever master led.
WallTime date_of_issue(const Issuer& issuer, const std::string& name) {
  const machine::Revocations& revoked = issuer.record.trust.revoked;
  const auto found = revoked.find(name);
  return found == revoked.end() ? issuer.now
                                : std::max(issuer.now, WallTime{(found->second + 1) * 1000});
}

Result<std::string> sign_subject(const Issuer& issuer, const machine::CertificateWish& subject,
                                 const std::string& public_key, std::int64_t seconds,
                                 WallTime issued) {
  SYNOD_TRY_ASSIGN(const machine::Identity ca, issuer_of(issuer.record, issuer.login));
  SYNOD_TRY_ASSIGN(const machine::Identity model, machine::make_certificate(ca, subject));
  SYNOD_TRY_ASSIGN(const std::string certificate,
                   machine::renew_certificate(ca, model.certificate, public_key, seconds, issued));
  return certificate + ca.certificate;
}

Result<std::string> sign_again(const Issuer& issuer, const machine::CertificateFacts& former,
                               const std::string& public_key, WallTime issued) {
  const CaRecord& record = issuer.record;
  if (machine::is_revoked(record.trust.revoked, former)) {
    return Error{ErrorCode::permission_denied, "the certificate is revoked"};
  }
  if (const std::string address = joined_address(former); !address.empty()) {
    return sign_subject(issuer,
                        {.name = former.name, .hosts = record.names.hosts(former.name, address)},
                        public_key, record.lifetime_s, issued);
  }
  SYNOD_TRY_ASSIGN(const machine::Identity ca, issuer_of(record, issuer.login));
  SYNOD_TRY_ASSIGN(
      const std::string certificate,
      machine::renew_certificate(ca, former.pem, public_key, record.lifetime_s, issued));
  return certificate + ca.certificate;
}

}  // namespace

Result<std::string> Issuer::for_node(const std::string& name, const std::string& address,
                                     const std::string& public_key) const {
  SYNOD_TRY_ASSIGN(const std::string chain,
                   sign_subject(*this, {.name = name, .hosts = record.names.hosts(name, address)},
                                public_key, record.lifetime_s, date_of_issue(*this, name)));
  return chain + record.trust.roots + machine::revocation_lines(record.trust.revoked);
}

Result<std::string> Issuer::for_user(const std::string& name, const std::string& public_key,
                                     std::int64_t days) const {
  if (!is_common_name(name) || !address_in_common_name(name).empty() ||
      name.starts_with(cluster_ca_prefix)) {
    return Error{ErrorCode::invalid_argument,
                 "a user's name has 1 to 64 characters, and is not that of a node or CA"};
  }
  if (days < 1 || days > user_days_max) {
    return Error{ErrorCode::invalid_argument, "days must be from 1 to 36500"};
  }
  if (!public_key.starts_with("-----BEGIN PUBLIC KEY-----")) {
    return Error{ErrorCode::invalid_argument, "public_key must be PEM"};
  }
  SYNOD_TRY_ASSIGN(const std::string chain,
                   sign_subject(*this, {.name = name}, public_key, days * day_millis / 1000,
                                date_of_issue(*this, name)));
  return chain + record.trust.roots;
}

Result<std::string> Issuer::renew(const machine::CertificateFacts& former,
                                  const std::string& public_key) const {
  if (is_postdated(former, now) && record.trust.revoked.contains(former.name)) {
    return Error{ErrorCode::permission_denied, "its date does not show whether it is revoked"};
  }
  return sign_again(*this, former, public_key, date_of_issue(*this, former.name));
}

Result<std::string> Issuer::extend(const machine::CertificateFacts& former,
                                   const std::string& public_key) const {
  const auto ca = machine::certificates_in(record.intermediate);
  if (!is_postdated(former, now) || ca.empty() || record.removals.contains(former.name)) {
    return sign_again(*this, former, public_key, former.issued);
  }
  // Its true date is unknown, so it gets the earliest possible one.
  return sign_again(*this, former, public_key,
                    date_of_issue({record, login, std::min(now, ca.front().issued)}, former.name));
}

bool is_out_of_date(const machine::CertificateFacts& certificate, WallTime now) {
  return certificate.expires <= now || is_postdated(certificate, now);
}

bool is_renewal_due(const CaRecord& record, const machine::CertificateFacts& certificate,
                    WallTime now) {
  const auto issuer = machine::certificates_in(record.intermediate);
  const std::string address = joined_address(certificate);
  return !issuer.empty() &&
         (certificate.issuer != issuer.front().name ||
          now.millis - certificate.issued.millis >= record.lifetime_s * 1000 / 3 ||
          (!address.empty() && certificate.hosts != record.names.hosts(certificate.name, address)));
}

Result<machine::CertificateFacts> proven_certificate(const json::Value& request,
                                                     const std::string& trusted,
                                                     machine::Expiry expiry) {
  const std::string chain(request["certificates"].as_string());
  SYNOD_TRY(machine::verify_chain(chain, trusted, expiry));
  machine::CertificateFacts own = machine::certificates_in(chain).front();
  if (!own.is_node || own.is_authority ||
      !machine::is_signed_by(
          own.pem, std::string(request["public_key"].as_string()),
          access::from_base64url(request["signature"].as_string()).value_or(""))) {
    return Error{ErrorCode::permission_denied, "the new key is not signed by a node's current one"};
  }
  return own;
}

}  // namespace synod::cli
