// Remembers what was computed from certificates. OpenSSL 3.0 needs about a millisecond to parse a
// certificate or a key, and servers meet the same few all the time.
//
// Threads  Any.
// Memory   It forgets everything when the inputs of its entries exceed `bytes_max`. A static one
//          must never be destroyed: other threads may use it while the process exits.
#pragma once

#include <openssl/sha.h>

#include <map>
#include <mutex>
#include <string>

#include "platform/base/check.h"
#include "platform/base/result.h"

namespace synod::machine {

template <typename Value>
class ResultCache {
 public:
  explicit ResultCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // `input`: all that the result depends on. compute() returns a Result; errors are not kept.
  template <typename Compute>
  Result<Value> get(const std::string& input, const Compute& compute) {
    const std::string key = sha256_of(input);  // the input may have a private key
    {
      const std::scoped_lock lock(mutex_);
      if (const auto found = entries_.find(key); found != entries_.end()) {
        return found->second;
      }
    }
    Result<Value> made = compute();
    if (const std::size_t size = input.size() + entry_bytes; made && size <= bytes_max_) {
      const std::scoped_lock lock(mutex_);
      bytes_ += size;
      if (bytes_ > bytes_max_) {
        entries_.clear();
        bytes_ = size;
      }
      entries_.emplace(key, *made);
    }
    return made;
  }

 private:
  static constexpr std::size_t entry_bytes = 256;

  static std::string sha256_of(const std::string& text) {
    std::string digest(SHA256_DIGEST_LENGTH, '\0');
    SYNOD_CHECK(SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(),
                       reinterpret_cast<unsigned char*>(digest.data())) != nullptr);
    return digest;
  }

  const std::size_t bytes_max_;
  std::mutex mutex_;
  std::map<std::string, Value> entries_;
  std::size_t bytes_ = 0;
};

}  // namespace synod::machine
