// Secrets of apps and jobs: what is known of them, and who may use which. Their values lie apart,
// sealed; nobody but an agent ever hears one.
//
// Source   docs/formats/secrets.md.
// Purity   Plain values, and functions of their arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/access/cipher.h"
#include "platform/base/bytes.h"
#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::access {

struct Book;

struct SecretVersion {
  std::int64_t number = 0;
  std::uint64_t size_bytes = 0;
  std::int64_t at_ms = 0;  // no two of one secret have the same, though it was removed between
  std::string by;          // who set it
  std::string key;         // id of the key that seals it

  friend bool operator==(const SecretVersion&, const SecretVersion&) = default;
};

struct Secret {
  std::vector<SecretVersion> versions;  // the newest first; never empty

  const SecretVersion& newest() const { return versions.front(); }
  friend bool operator==(const Secret&, const Secret&) = default;
};

// By which masters seal values. The first one seals, all of them open.
using SecretKeys = std::vector<Bytes>;
// A file of keys: 64 hexadecimal digits a line; what begins with # is passed over.
Result<SecretKeys> secret_keys_from(std::string_view text);
std::string id_of_secret_key(ByteView key);
// The secrets whose current value none of these keys decrypts.
std::vector<std::string> unreadable_secrets(const Book& book, const SecretKeys& keys);

// A machine that joins obtains the keys from a master. Both know the registry's login; it is not
// sent. `challenge`: random text of the joining machine, to which the answer is bound.
std::string key_transfer_proof(std::string_view login, std::string_view challenge);
Bytes wrapped_keys(std::string_view login, std::string_view challenge, const Nonce& nonce,
                   const SecretKeys& keys);
Result<SecretKeys> unwrapped_keys(std::string_view login, std::string_view challenge,
                                  ByteView wrapped);
// As secret_keys_from reads them.
std::string text_of_secret_keys(const SecretKeys& keys);

Bytes sealed_secret(ByteView key, const Nonce& nonce, std::string_view place, std::int64_t number,
                    ByteView value);
// Or why it does not open, for people.
Result<Bytes> opened_secret(const SecretKeys& keys, const SecretVersion& version,
                            std::string_view place, ByteView hidden);

// "/shop" of "/shop/db-password".
std::string_view folder_of_secret(std::string_view place);
// Whether what lies at `user` (an app, a job, a role) may be given it.
bool is_secret_for(std::string_view user, std::string_view secret);
// Why an app or a job at `user` cannot have it, in words for its author; nullopt: it can. Of one
// that is not for them it does not tell whether it exists. `in_environment`: as the value of a
// variable.
std::optional<std::string> why_no_secret(const Book& book, std::string_view user,
                                         std::string_view source, bool in_environment);

// The record of one: `secrets/:shop:db-password`.
std::string record_of(const Secret& secret);
Result<Secret> secret_from_record(const json::Value& json);
// Where the value of a version lies: `sealed/:shop:db-password.3.5f0c1e77`.
std::string sealed_node(std::string_view place, const SecretVersion& version);
inline constexpr std::string_view secrets_folder = "secrets/";
inline constexpr std::string_view sealed_folder = "sealed/";

}  // namespace synod::access
