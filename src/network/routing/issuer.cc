#include "network/routing/issuer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "network/names/core/exposure.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/strings.h"

namespace synod::routing {
namespace {

constexpr std::size_t ca_bundle_size_max = 48 << 10;
constexpr std::string_view challenge_path = "/.well-known/acme-challenge/";
constexpr std::string_view token_letters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

std::vector<std::string> read_zones(const FieldReader& solvers) {
  std::vector<std::string> zones;
  bool takes_all = false;
  for (const FieldReader& solver : solvers.items(16)) {
    solver.only({"http01", "selector"});
    solver["http01"].required();
    solver["selector"].only({"dnsZones"});
    const std::vector<FieldReader> listed = solver["selector"]["dnsZones"].items(64);
    takes_all = takes_all || listed.empty();
    for (const FieldReader& zone : listed) {
      zones.push_back(zone.name());
    }
  }
  solvers.check(takes_all || !zones.empty(), "is required");
  return takes_all ? std::vector<std::string>() : zones;
}

}  // namespace

Issuer read_issuer(const json::Value& object, Problems* problems) {
  const FieldReader whole(object, problems);
  // `synod apply` adds the last two.
  whole.only({"apiVersion", "kind", "metadata", "spec", "status", "id", "applySet"});
  whole["apiVersion"].required().one_of({"cert-manager.io/v1"});
  whole["metadata"]["name"].required().name();
  whole["spec"].required().only({"acme"});
  whole["spec"].check(json::to_string(object["spec"]).size() <= (64U << 10U),
                      "may have at most 64 KiB");
  const FieldReader acme = whole["spec"]["acme"].required();
  acme.only({"server", "email", "caBundle", "privateKeySecretRef", "solvers"});
  Issuer issuer;
  issuer.server = acme["server"].required().text(500);
  acme["server"].check(issuer.server.starts_with("https://") && issuer.server.size() > 8 &&
                           issuer.server.find_first_of(" @") == std::string::npos,
                       "must be the https:// URL of an ACME directory");
  issuer.email = acme["email"].required().text(200);
  acme["email"].check(std::ranges::count(issuer.email, '@') == 1 &&
                          issuer.email.find_first_of(" /") == std::string::npos,
                      "must be an email address");
  issuer.ca_bundle = text::from_base64(acme["caBundle"].text(ca_bundle_size_max)).value_or("");
  acme["caBundle"].check(
      !acme["caBundle"].is_set() || issuer.ca_bundle.contains("BEGIN CERTIFICATE"),
      "must be PEM certificates, encoded in base64");
  issuer.zones = read_zones(acme["solvers"]);
  return issuer;
}

HttpRoute read_route_or_issuer(const json::Value& object, Problems* problems) {
  if (object["kind"].as_string() != issuer_kind) {
    return read_http_route(object, problems);
  }
  read_issuer(object, problems);
  HttpRoute nothing;
  nothing.name = object_name(object);
  return nothing;
}

std::string typed_name(std::string_view object_name) {
  return object_name.starts_with(issuer_prefix)
             ? fmt::format("issuer:{}", object_name.substr(issuer_prefix.size()))
             : fmt::format("route:{}", object_name);
}

bool is_in_zones(const std::vector<std::string>& zones, std::string_view host) {
  return zones.empty() || std::ranges::any_of(zones, [host](const std::string& zone) {
           return host == zone || host.ends_with("." + zone);
         });
}

std::map<std::string, std::string> labels_of(const CertificateNews& news) {
  std::map<std::string, std::string> labels{{"version", news.version},
                                            {"thumbprint", news.thumbprint},
                                            {"zones", fmt::to_string(fmt::join(news.zones, ","))}};
  std::erase_if(labels, [](const auto& one) { return one.second.empty(); });
  return labels;
}

CertificateNews certificate_news_in(const names::core::Table& table) {
  const names::core::Row* row = table.find(certificates_row);
  auto labels = row == nullptr ? std::map<std::string, std::string>() : row->app.labels;
  CertificateNews news{labels["version"], labels["thumbprint"], {}};
  for (const std::string_view zone : text::fields(labels["zones"], ",")) {
    news.zones.emplace_back(zone);
  }
  return news;
}

std::optional<std::string> challenge_response(const names::core::Table& table,
                                              std::string_view host, std::string_view target) {
  if (!target.starts_with(challenge_path)) {
    return std::nullopt;
  }
  const std::string_view token = target.substr(challenge_path.size());
  const CertificateNews news = certificate_news_in(table);
  if (token.empty() || token.find_first_not_of(token_letters) != std::string_view::npos ||
      news.thumbprint.empty() || !is_in_zones(news.zones, names::core::plain_host(host))) {
    return std::nullopt;
  }
  return fmt::format("{}.{}", token, news.thumbprint);
}

}  // namespace synod::routing
