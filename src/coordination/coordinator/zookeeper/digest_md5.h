// The server's side of SASL DIGEST-MD5: a challenge, the client's response, and the proof that the
// server knows the password, too.
//
// Source  RFC 2831 without its layers of protection (TLS has them); ZooKeeper's SecurityUtils for
//         realm and digest-uri.
// Purity  Functions of their arguments; OpenSSL's MD5.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "platform/base/bytes.h"

namespace synod::coordinator {

// `nonce`: new for each challenge, without quotation marks.
Bytes digest_challenge(std::string_view nonce);

struct DigestLogin {
  std::string user;
  Bytes proof;  // for the client
};

// nullopt: the response is malformed, of another challenge, or the password is another one.
std::optional<DigestLogin> check_digest(ByteView response, std::string_view nonce,
                                        const std::map<std::string, std::string>& passwords);

// What both sides compute, for tests against the RFC. `a2`: "AUTHENTICATE:" or ":" and the uri.
struct DigestWords {
  std::string user, realm, password, nonce, cnonce, count, authorized;
};
std::string digest_value(const DigestWords& words, std::string_view a2);

}  // namespace synod::coordinator
