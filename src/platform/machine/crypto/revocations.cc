#include "platform/machine/crypto/revocations.h"

#include <fmt/format.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <charconv>
#include <fstream>
#include <iterator>
#include <memory>

#include "platform/base/text/strings.h"

namespace synod::machine {
namespace {

constexpr std::string_view revoked_prefix = "Revoked: ";

void free_revocations(void* /*parent*/, void* list, CRYPTO_EX_DATA* /*data*/, int /*index*/,
                      long /*number*/, void* /*argument*/) {
  const std::unique_ptr<Revocations> owned(static_cast<Revocations*>(list));
}

int verify_unrevoked(X509_STORE_CTX* store, void* list) {
  if (X509_verify_cert(store) != 1) {
    return 0;
  }
  if (is_revoked(*static_cast<const Revocations*>(list),
                 facts_of(X509_STORE_CTX_get0_cert(store)))) {
    X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REVOKED);
    return 0;
  }
  return 1;
}

}  // namespace

Revocations revocations_in(std::string_view pem) {
  Revocations revoked;
  for (const std::string_view line : text::split_trimmed(pem, '\n')) {
    if (!line.starts_with(revoked_prefix)) {
      continue;
    }
    const char* const end = line.data() + line.size();
    std::int64_t second = 0;
    const auto [rest, error] = std::from_chars(line.data() + revoked_prefix.size(), end, second);
    if (error == std::errc() && rest != end && *rest == ' ') {
      std::int64_t& known = revoked[std::string(rest + 1, end)];
      known = std::max(known, second);
    }
  }
  return revoked;
}

Revocations read_revocations(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return revocations_in(std::string(std::istreambuf_iterator<char>(file), {}));
}

std::string revocation_lines(const Revocations& revoked) {
  std::string lines;
  for (const auto& [name, second] : revoked) {
    lines += fmt::format("{}{} {}\n", revoked_prefix, second, name);
  }
  return lines;
}

bool is_revoked(const Revocations& revoked, const CertificateFacts& certificate) {
  return is_revoked(revoked, certificate.name, certificate.issued);
}

bool is_revoked(const Revocations& revoked, const std::string& name, WallTime issued) {
  const auto found = revoked.find(name);
  return found != revoked.end() && issued.millis / 1000 <= found->second;
}

void reject_revoked(ssl_ctx_st* context, const std::string& authority_path) {
  auto revoked = std::make_unique<Revocations>(read_revocations(authority_path));
  if (revoked->empty()) {
    return;
  }
  // The context owns the list, and frees it with itself.
  static const int index = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, free_revocations);
  SSL_CTX_set_cert_verify_callback(context, verify_unrevoked, revoked.get());
  SSL_CTX_set_ex_data(context, index, revoked.release());
}

}  // namespace synod::machine
