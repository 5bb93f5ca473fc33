#include "platform/access/secrets.h"

#include <algorithm>
#include <set>
#include <utility>

#include "platform/access/digest.h"
#include "platform/access/records.h"
#include "platform/access/rights.h"
#include "platform/base/input_limits.h"
#include "platform/base/text/strings.h"

namespace synod::access {
namespace {

constexpr std::size_t key_digits = 2 * cipher_key_size_bytes;

std::optional<Bytes> from_hex(std::string_view text) {
  const auto digit = [](char c) {
    return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
  };
  Bytes out;
  for (std::size_t i = 0; i + 1 < text.size(); i += 2) {
    const int high = digit(text[i]);
    const int low = digit(text[i + 1]);
    if (high < 0 || low < 0) {
      return std::nullopt;
    }
    out += static_cast<char>(high * 16 + low);
  }
  return out.size() * 2 == text.size() ? std::optional(out) : std::nullopt;
}

// A value moved to another place, or taken for another version, does not open.
std::string bound_to(std::string_view place, std::int64_t number) {
  return std::string(place) + "\n" + std::to_string(number);
}

// Root on the agents could read them anyway, and what ran before access control keeps running.
bool may_use_common_secrets(const Book& book, std::string_view user) {
  const auto walls = walls_of(book.limits, std::string(user));
  return book.state != State::on || (walls && walls->root);
}

}  // namespace

Result<SecretKeys> secret_keys_from(std::string_view text) {
  SecretKeys keys;
  for (const std::string_view line : text::fields(text, "\n")) {
    if (line.front() == '#') {
      continue;
    }
    const auto key = line.size() == key_digits ? from_hex(line) : std::nullopt;
    if (!key) {
      return Error{ErrorCode::malformed, "a secrets key must be a line of 64 hexadecimal digits"};
    }
    keys.push_back(*key);
  }
  return keys.empty() ? Result<SecretKeys>(Error{ErrorCode::malformed, "it contains no key"})
                      : Result<SecretKeys>(std::move(keys));
}

std::string id_of_secret_key(ByteView key) { return to_hex(sha256(key)).substr(0, 8); }

std::vector<std::string> unreadable_secrets(const Book& book, const SecretKeys& keys) {
  std::set<std::string> ids;
  for (const Bytes& key : keys) {
    ids.insert(id_of_secret_key(key));
  }
  std::vector<std::string> places;
  for (const auto& [place, secret] : book.secrets) {
    if (!ids.contains(secret.newest().key)) {
      places.push_back(place);
    }
  }
  return places;
}

std::string text_of_secret_keys(const SecretKeys& keys) {
  std::string text;
  for (const Bytes& key : keys) {
    text += (text.empty() ? "" : "\n") + to_hex(key);
  }
  return text;
}

std::string key_transfer_proof(std::string_view login, std::string_view challenge) {
  return to_hex(hmac_sha256(login, "secrets key proof\n" + std::string(challenge)));
}

Bytes wrapped_keys(std::string_view login, std::string_view challenge, const Nonce& nonce,
                   const SecretKeys& keys) {
  return encrypted(hmac_sha256(login, "secrets key transfer"), nonce, challenge,
                   text_of_secret_keys(keys));
}

Result<SecretKeys> unwrapped_keys(std::string_view login, std::string_view challenge,
                                  ByteView wrapped) {
  const auto text = decrypted(hmac_sha256(login, "secrets key transfer"), challenge, wrapped);
  return text ? secret_keys_from(*text)
              : Error{ErrorCode::permission_denied, "the master's response cannot be decrypted"};
}

Bytes sealed_secret(ByteView key, const Nonce& nonce, std::string_view place, std::int64_t number,
                    ByteView value) {
  return encrypted(key, nonce, bound_to(place, number), value);
}

Result<Bytes> opened_secret(const SecretKeys& keys, const SecretVersion& version,
                            std::string_view place, ByteView hidden) {
  for (const Bytes& key : keys) {
    if (id_of_secret_key(key) == version.key) {
      auto value = decrypted(key, bound_to(place, version.number), hidden);
      return value ? Result<Bytes>(*std::move(value))
                   : Error{ErrorCode::corrupt,
                           "the secret " + std::string(place) + " is damaged: set it again"};
    }
  }
  return Error{ErrorCode::not_found, "the secret " + std::string(place) +
                                         " was encrypted with the key " + version.key +
                                         ", which this master's --secrets_key does not have"};
}

std::string_view folder_of_secret(std::string_view place) {
  const std::size_t slash = place.rfind('/');
  return slash == 0 || slash == std::string_view::npos ? "/" : place.substr(0, slash);
}

bool is_secret_for(std::string_view user, std::string_view secret) {
  const std::string_view folder = folder_of_secret(secret);
  return folder != "/" && is_within(user, folder);
}

std::optional<std::string> why_no_secret(const Book& book, std::string_view user,
                                         std::string_view source, bool in_environment) {
  const std::string place = place_of_app(source);
  const auto secret = book.secrets.find(place);
  const bool is_common = folder_of_secret(place) == "/";
  if (is_common && !may_use_common_secrets(book, user)) {
    const std::string top = top_of(user);
    return "with access control, a secret directly below / is only for namespaces whose tasks may "
           "be root: set it again as " +
           (top == "/" ? "/NAMESPACE" : top) + place;
  }
  if ((!is_common && !is_secret_for(user, place)) || secret == book.secrets.end()) {
    return "there is no secret " + place + " for " + std::string(user) + ": " +
           (is_common || is_secret_for(user, place)
                ? "set it with `synod secret set " + place + "`"
                : "an app or job can use only the secrets under its own path or a parent path");
  }
  if (in_environment && secret->second.newest().size_bytes > limits::secret_variable.value) {
    return "the secret " + place +
           " is too long for an environment variable: " + limits::past(limits::secret_variable) +
           ". Mount it as a file, with a volume";
  }
  return std::nullopt;
}

std::string record_of(const Secret& secret) {
  json::Value versions = json::Value::array();
  for (const SecretVersion& version : secret.versions) {
    versions.push(json::Value::object({{"number", version.number},
                                       {"size", version.size_bytes},
                                       {"at", version.at_ms},
                                       {"by", version.by},
                                       {"key", version.key}}));
  }
  return json::to_string(json::Value::object({{"format", 1}, {"versions", std::move(versions)}}));
}

Result<Secret> secret_from_record(const json::Value& json) {
  Secret secret;
  for (const json::Value& said : json["versions"].items()) {
    SecretVersion version;
    version.number = said["number"].as_int();
    version.size_bytes =
        static_cast<std::uint64_t>(std::max<std::int64_t>(said["size"].as_int(), 0));
    version.at_ms = said["at"].as_int();
    version.by = said["by"].as_string();
    version.key = said["key"].as_string();
    secret.versions.push_back(std::move(version));
  }
  return secret.versions.empty()
             ? Result<Secret>(Error{ErrorCode::malformed, "a secret needs a version"})
             : Result<Secret>(std::move(secret));
}

std::string sealed_node(std::string_view place, const SecretVersion& version) {
  return std::string(sealed_folder) + node_of_place(place) + "." + std::to_string(version.number) +
         "." + version.key;
}

}  // namespace synod::access
