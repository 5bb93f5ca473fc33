// cert-manager's ClusterIssuer: the ACME server at which the cluster orders certificates.
//
// Source  docs/certificates.md, docs/formats/routes.md; RFC 8555, section 8.3.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "network/names/core/table.h"
#include "network/routing/http_route.h"

namespace synod::routing {

inline constexpr std::string_view issuer_kind = "ClusterIssuer";
// It has no namespace, so its object_name() begins with one that no route can have.
inline constexpr std::string_view issuer_prefix = "@issuer/";

struct Issuer {
  std::string server;
  std::string email;
  std::string ca_bundle;           // PEM; empty: the system's
  std::vector<std::string> zones;  // empty: all

  friend bool operator==(const Issuer&, const Issuer&) = default;
};

// Valid unless it has added problems.
Issuer read_issuer(const json::Value& object, Problems* problems);
// An issuer is stored, planned and pruned as a route without parents.
HttpRoute read_route_or_issuer(const json::Value& object, Problems* problems);
// As commands name it: "route:shop/reviews", "issuer:letsencrypt".
std::string typed_name(std::string_view object_name);
bool is_in_zones(const std::vector<std::string>& zones, std::string_view host);

// What ingresses learn of certificates from the table. It holds no key.
inline constexpr char certificates_row[] = "@_certificates";
struct CertificateNews {
  std::string version;             // changes with the certificates; empty: there are none
  std::string thumbprint;          // of the ACME account; empty: there is no issuer
  std::vector<std::string> zones;  // the issuer's
};
std::map<std::string, std::string> labels_of(const CertificateNews& news);
CertificateNews certificate_news_in(const names::core::Table& table);

// On a request for keys. A server that relays a user's request shows its own certificate, but does
// not pass this field on.
inline constexpr char key_request_header[] = "X-Synod-Ingress";

// The body that answers an HTTP-01 challenge. It follows from the token and the account, so every
// ingress knows it without asking.
std::optional<std::string> challenge_response(const names::core::Table& table,
                                              std::string_view host, std::string_view target);

}  // namespace synod::routing
