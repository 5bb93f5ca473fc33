// Who lets people log in for a cluster: an OpenID Connect provider, and what it says of them.
//
// Source   OpenID Connect Core 1.0, section 3.1.3.7 (what must hold of an ID token).
// Format   {"format":1,"issuer","client_id","client_secret","name","groups","scopes","ca",
//          "public_url"}: the record, and the file of `synod rights provider`.
// Purity   Functions of their arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::access {

struct Provider {
  std::string issuer;  // https://...
  std::string client_id;
  std::string client_secret;
  std::string name;               // the claim that holds a person's name; "": see name_in()
  std::string groups = "groups";  // a dotted path leads into nested ones
  std::string scopes;             // "": see scopes_for()
  std::string ca;                 // a file on the masters' machines; "": the system's authorities
  std::string public_url;         // by which browsers reach a master

  friend bool operator==(const Provider&, const Provider&) = default;
};
Result<Provider> provider_from(const json::Value& json);
json::Value to_json(const Provider& provider);

// Somebody who has logged in there.
struct Person {
  std::string subject;  // issuer and `sub`: never given to anybody else
  std::string name;
  std::optional<std::vector<std::string>> groups;  // nullopt: no such claim, so no groups
};

// By which key a token says that it is signed, and how.
struct TokenHead {
  std::string algorithm;
  std::string key_id;
};
// permission_denied unless it is a kind of signature that only the holder of a private key makes.
Result<TokenHead> head_of_token(std::string_view token);

struct Expected {
  std::string nonce;
  std::int64_t now_ms = 0;
};
// Who the signed text of an ID token tells of. permission_denied, with the reason for the log.
Result<Person> person_in(const json::Value& claims, const Provider& provider,
                         const Expected& expected);
// By default `preferred_username`, else `email` if it is verified. "": there is none.
std::string name_in(const json::Value& claims, const Provider& provider);
// By default "openid profile", and those of `email` and `groups` that the provider offers.
std::string scopes_for(const Provider& provider, const json::Value& discovery);
// "a.b" of {"a":{"b":["shop"]}}, also where it is one text; nullopt if there is none.
std::optional<std::vector<std::string>> groups_in(const json::Value& claims,
                                                  const std::string& path);

}  // namespace synod::access
