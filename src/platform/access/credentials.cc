#include "platform/access/credentials.h"

#include <algorithm>

#include "platform/access/digest.h"
#include "platform/base/input_limits.h"
#include "platform/base/text/base64.h"
#include "platform/json/value.h"

namespace synod::access {
namespace {

Error wrong(const std::string& what) { return {ErrorCode::invalid_argument, what}; }

Result<json::Value> document_of(std::string_view text) {
  if (text.size() > limits::credentials_size.value) {
    return wrong(limits::past(limits::credentials_size));
  }
  auto document = json::parse(text);
  if (!document || !document->is_object()) {
    return wrong(
        "it is not a JSON object. As in Mesos 1.11, lines of \"principal secret\" are no longer "
        "supported");
  }
  return document;
}

Result<Credential> credential_of(const json::Value& one) {
  Credential credential{std::string(one["principal"].as_string()),
                        std::string(one["secret"].as_string())};
  if (credential.principal.empty() || credential.principal.contains(':')) {
    return wrong("each entry needs a \"principal\", a name without a colon");
  }
  if (credential.secret.empty()) {
    return wrong("\"" + credential.principal + "\" has no \"secret\"");
  }
  return credential;
}

}  // namespace

Result<Credentials> Credentials::from(std::string_view text) {
  SYNOD_TRY_ASSIGN(const json::Value document, document_of(text));
  const json::Value& list = document["credentials"];
  if (!list.is_array()) {
    return wrong("it has no list \"credentials\"");
  }
  if (list.items().size() > limits::credentials_count.value) {
    return wrong(limits::past(limits::credentials_count));
  }
  Credentials credentials;
  for (const json::Value& one : list.items()) {
    SYNOD_TRY_ASSIGN(Credential credential, credential_of(one));
    const std::string principal = credential.principal;
    if (!credentials.secrets_.emplace(principal, std::move(credential.secret)).second) {
      return wrong("\"" + principal + "\" appears twice");
    }
  }
  return credentials;
}

Result<Credentials> Credentials::from_pair(std::string_view text) {
  const std::size_t colon = text.find(':');
  if (colon == 0 || colon == std::string_view::npos || colon + 1 == text.size()) {
    return wrong("it must be NAME:PASSWORD");
  }
  Credentials credentials;
  credentials.secrets_.emplace(text.substr(0, colon), text.substr(colon + 1));
  return credentials;
}

bool Credentials::holds(const Credential& shown) const {
  const auto found = secrets_.find(shown.principal);
  // Digests are equally long whatever they are of.
  const Bytes wanted = sha256(found == secrets_.end() ? std::string() : found->second);
  return is_same_secret(wanted, sha256(shown.secret)) && found != secrets_.end();
}

Result<Credential> credential_from(std::string_view text) {
  SYNOD_TRY_ASSIGN(const json::Value document, document_of(text));
  return credential_of(document);
}

std::string basic_of(const Credential& credential) {
  return "Basic " + text::to_base64(credential.principal + ":" + credential.secret);
}

std::optional<Credential> credential_in(std::string_view authorization) {
  constexpr std::string_view scheme = "basic ";
  const bool is_basic = authorization.size() > scheme.size() &&
                        std::equal(scheme.begin(), scheme.end(), authorization.begin(),
                                   [](char a, char b) { return a == b || a == (b | 0x20); });
  const auto pair =
      is_basic ? text::from_base64(authorization.substr(scheme.size())) : std::nullopt;
  const std::size_t colon = pair ? pair->find(':') : std::string::npos;
  if (colon == std::string::npos || colon == 0) {
    return std::nullopt;
  }
  return Credential{pair->substr(0, colon), pair->substr(colon + 1)};
}

}  // namespace synod::access
