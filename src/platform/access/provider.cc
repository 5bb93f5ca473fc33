#include "platform/access/provider.h"

#include <algorithm>
#include <array>
#include <utility>

#include "platform/access/digest.h"

namespace synod::access {
namespace {

constexpr std::int64_t clocks_differ_ms = 60'000;

Error unfit(std::string why) { return {ErrorCode::invalid_argument, std::move(why)}; }
Error not_believed(std::string why) { return {ErrorCode::permission_denied, std::move(why)}; }

// Whether nobody can listen on the way to this URL.
bool is_private(std::string_view url) {
  constexpr std::array<std::string_view, 4> good{"https://", "http://127.", "http://localhost",
                                                 "http://[::1]"};
  return std::any_of(good.begin(), good.end(),
                     [url](std::string_view start) { return url.starts_with(start); });
}

// `aud` is one text or a list.
bool is_for(const json::Value& audience, const std::string& client) {
  const auto& items = audience.items();
  return audience.as_string() == client ||
         std::any_of(items.begin(), items.end(),
                     [&](const json::Value& one) { return one.as_string() == client; });
}

struct Member {
  const char* name;
  std::string Provider::*value;
};
constexpr std::array members{Member{"issuer", &Provider::issuer},
                             Member{"client_id", &Provider::client_id},
                             Member{"client_secret", &Provider::client_secret},
                             Member{"name", &Provider::name},
                             Member{"groups", &Provider::groups},
                             Member{"scopes", &Provider::scopes},
                             Member{"ca", &Provider::ca},
                             Member{"public_url", &Provider::public_url}};

}  // namespace

Result<Provider> provider_from(const json::Value& json) {
  if (!json.is_object()) {
    return unfit("an identity provider must be a JSON object");
  }
  Provider provider;
  for (const auto& [key, value] : json.members()) {
    const auto member = std::find_if(members.begin(), members.end(),
                                     [&key](const Member& one) { return key == one.name; });
    if (member == members.end()) {
      if (key != "format") {
        return unfit("an identity provider has no field \"" + std::string(key) +
                     "\"; valid fields are issuer, client_id, client_secret, name, groups, scopes, "
                     "ca and public_url");
      }
    } else if (!value.is_string()) {
      return unfit("\"" + std::string(key) + "\" must be a string");
    } else {
      provider.*(member->value) = value.as_string();
    }
  }
  for (const char* needed : {"issuer", "client_id", "public_url"}) {
    if (json[needed].as_string().empty()) {
      return unfit("an identity provider requires \"" + std::string(needed) + "\"");
    }
  }
  if (!is_private(provider.issuer) || !is_private(provider.public_url)) {
    return unfit("\"issuer\" and \"public_url\" must begin with https://, except on localhost");
  }
  while (provider.public_url.ends_with('/')) {
    provider.public_url.pop_back();
  }
  return provider;
}

json::Value to_json(const Provider& provider) {
  json::Value json = json::Value::object({{"format", 1}});
  for (const Member& member : members) {
    if (const std::string& value = provider.*(member.value); !value.empty()) {
      json.set(member.name, value);
    }
  }
  return json;
}

Result<TokenHead> head_of_token(std::string_view token) {
  const auto text = from_base64url(token.substr(0, token.find('.')));
  const auto json = text ? json::parse(*text) : Result<json::Value>(Error{});
  if (!json || !json->is_object()) {
    return not_believed("the ID token cannot be read");
  }
  TokenHead head{std::string((*json)["alg"].as_string()), std::string((*json)["kid"].as_string())};
  // "none" is signed by nobody, and whoever has read the public key makes an HS256 with it.
  constexpr std::array<std::string_view, 3> good{"RS256", "ES256", "PS256"};
  if (!std::ranges::contains(good, head.algorithm)) {
    return not_believed("the ID token is signed with \"" + head.algorithm +
                        "\"; RS256, ES256 and PS256 are supported");
  }
  return head;
}

std::string name_in(const json::Value& claims, const Provider& provider) {
  const json::Value& verified = claims["email_verified"];
  if (!provider.name.empty()) {
    // Anybody can type an address. Entra ID never says whether it is verified.
    const bool is_unverified = !verified.as_bool(true) || verified.as_string() == "false";
    return provider.name == "email" && is_unverified
               ? ""
               : std::string(claims[provider.name].as_string());
  }
  if (const std::string_view name = claims["preferred_username"].as_string(); !name.empty()) {
    return std::string(name);
  }
  return verified.as_bool() ? std::string(claims["email"].as_string()) : "";
}

std::string scopes_for(const Provider& provider, const json::Value& discovery) {
  if (!provider.scopes.empty()) {
    return provider.scopes;
  }
  // Dex and Okta send no groups unless asked; Google rejects a scope that it does not know.
  std::string scopes = "openid profile";
  for (const json::Value& offered : discovery["scopes_supported"].items()) {
    if (offered.as_string() == "email" || offered.as_string() == "groups") {
      scopes.append(" ").append(offered.as_string());
    }
  }
  return scopes;
}

std::optional<std::vector<std::string>> groups_in(const json::Value& claims,
                                                  const std::string& path) {
  const json::Value* found = claims.find(path);  // names of claims may have dots: https://x.y/z
  found = found == nullptr ? claims.at_path(path) : found;
  if (found == nullptr || found->is_null()) {
    return std::nullopt;
  }
  std::vector<std::string> groups;
  if (found->is_string()) {
    groups.emplace_back(found->as_string());
  }
  for (const json::Value& group : found->items()) {
    groups.emplace_back(group.as_string());
  }
  // Keycloak writes "/shop".
  for (std::string& group : groups) {
    group.erase(0, group.find_first_not_of('/') == std::string::npos
                       ? group.size()
                       : group.find_first_not_of('/'));
    std::replace(group.begin(), group.end(), '/', '.');
  }
  std::erase(groups, "");
  std::sort(groups.begin(), groups.end());
  groups.erase(std::unique(groups.begin(), groups.end()), groups.end());
  return groups;
}

Result<Person> person_in(const json::Value& claims, const Provider& provider,
                         const Expected& expected) {
  const std::string subject(claims["sub"].as_string());
  const std::int64_t until_ms = claims["exp"].as_int() * 1000;
  if (claims["iss"].as_string() != provider.issuer) {
    return not_believed("the ID token has a different issuer: " +
                        std::string(claims["iss"].as_string()));
  }
  if (!is_for(claims["aud"], provider.client_id)) {
    return not_believed("the ID token is for a different audience (aud)");
  }
  if (const json::Value* party = claims.find("azp");
      party != nullptr && party->as_string() != provider.client_id) {
    return not_believed("the ID token was issued to a different client (azp)");
  }
  if (until_ms + clocks_differ_ms <= expected.now_ms) {
    return not_believed("the ID token has expired");
  }
  if (expected.nonce.empty() || claims["nonce"].as_string() != expected.nonce) {
    return not_believed("the ID token belongs to a different login (nonce)");
  }
  if (subject.empty()) {
    return not_believed("the ID token has no subject (sub)");
  }
  return Person{provider.issuer + " " + subject, name_in(claims, provider),
                groups_in(claims, provider.groups)};
}

}  // namespace synod::access
