// JKS, the kind of key store that Java wrote until 2017 and that most TLS configurations of
// ZooKeeper name still.
//
//   u32 feedfeed, u32 version, u32 count; each entry: u32 kind, alias, u64 time, and of kind 1
//   (a key) the key and its chain, of kind 2 one certificate. Behind all SHA-1 of the password,
//   "Mighty Aphrodite" and what comes before. Numbers are big-endian, the password is UTF-16.
//
// Keys are hidden by a stream of SHA-1, which is no protection worth the name: the file's rights
// are.
//
// Source  OpenJDK's documentation of its key stores; checked against files of keytool 17.
// Errors  invalid_argument: damaged, or of another password.
#pragma once

#include <string>
#include <string_view>

#include "platform/base/result.h"
#include "platform/machine/crypto/key_store.h"

namespace synod::machine {

bool is_java_key_store(std::string_view bytes);

// Without a password certificates can be read, as in Java, and keys cannot. Of several keys the
// first counts.
Result<KeyStore> read_java_key_store(std::string_view bytes, std::string_view password);

}  // namespace synod::machine
