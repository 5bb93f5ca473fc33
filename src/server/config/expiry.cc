#include "server/config/expiry.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "platform/base/text/utc.h"

namespace synod::cli {

bool is_automatic(const machine::CertificateFacts& certificate) {
  return certificate.is_node && certificate.issuer.starts_with(cluster_ca_prefix);
}

std::string joined_address(const machine::CertificateFacts& certificate) {
  const std::string first = certificate.is_node ? certificate.hosts.front() : "";
  return certificate.name == "control-" + first || certificate.name == "node-" + first ? first : "";
}

const char* kind_of(const machine::CertificateFacts& certificate) {
  if (certificate.is_authority) {
    return "authority";
  }
  return certificate.is_node ? "node" : "user";
}

bool expires_soon(const machine::CertificateFacts& certificate, WallTime now) {
  const std::int64_t lifetime = certificate.expires.millis - certificate.issued.millis;
  return certificate.expires.millis - now.millis <
         (is_automatic(certificate) ? lifetime / 3 : expiry_warning_days * day_millis);
}

std::string expiry_in_words(const machine::CertificateFacts& certificate, WallTime now) {
  const std::string what =
      fmt::format("the {} certificate \"{}\"",
                  certificate.is_authority ? "CA" : kind_of(certificate), certificate.name);
  const std::int64_t left = certificate.expires.millis - now.millis;
  if (left < 2 * day_millis) {
    return fmt::format("{} {} at {}", what, left <= 0 ? "expired" : "expires",
                       text::utc_seconds(certificate.expires));
  }
  return fmt::format("{} expires on {}, in {} days", what, text::utc_date(certificate.expires),
                     left / day_millis);
}

std::string renewal_step(const machine::CertificateFacts& certificate) {
  if (!certificate.issuer.starts_with("Synod ")) {
    return "get a new one from its issuer, " + certificate.issuer + ", and replace the file";
  }
  if (certificate.name.starts_with(cluster_ca_prefix)) {
    return "in the CA's directory: synod tls renew, then synod tls auto";
  }
  if (!certificate.is_node && certificate.issuer.starts_with(cluster_ca_prefix)) {
    return "as an administrator: synod tls client " + certificate.name + " --force";
  }
  if (!joined_address(certificate).empty()) {
    return "the node's agent renews it once it runs and reaches a master; see the agent's log";
  }
  return "in the CA's directory: synod tls renew" +
         (certificate.is_authority ? "" : " " + certificate.name) + ", then install the new file" +
         (certificate.is_authority ? "s" : "");
}

Status check_unexpired(const std::string& path, WallTime now) {
  const auto all = machine::read_certificates(path).value_or({});
  const bool has_valid_root =
      std::ranges::any_of(all, [now](const auto& one) { return one.is_root && one.expires > now; });
  for (const machine::CertificateFacts& one : all) {
    const bool counts = one.is_root ? !has_valid_root : &one == &all.front() && !one.is_authority;
    if (counts && one.expires <= now) {
      return Error{ErrorCode::permission_denied,
                   fmt::format("{}: {}; {}", path, expiry_in_words(one, now), renewal_step(one))};
    }
  }
  return {};
}

std::vector<machine::CertificateFacts> latest_of_each_key(
    const std::vector<machine::CertificateFacts>& certificates) {
  std::vector<machine::CertificateFacts> latest;
  std::map<std::string, std::size_t> places;
  for (const machine::CertificateFacts& one : certificates) {
    const auto [place, is_new] = places.try_emplace(one.key_id, latest.size());
    if (is_new) {
      latest.push_back(one);
    } else if (one.expires > latest[place->second].expires) {
      latest[place->second] = one;
    }
  }
  return latest;
}

}  // namespace synod::cli
