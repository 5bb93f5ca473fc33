#include "server/acme/certificate_tools.h"

#include <sys/mman.h>
#include <unistd.h>

#include "platform/base/saved_text.h"
#include "platform/base/text/strings.h"
#include "platform/machine/crypto/acme_account.h"
#include "platform/machine/crypto/authority.h"
#include "platform/machine/crypto/certificate_facts.h"
#include "platform/machine/tls.h"
#include "server/acme/lego.h"
#include "server/config/secrets_key.h"

namespace synod::cli {
namespace {

// Loads it as an ingress does. The key touches no disk.
Status check_servable(const std::string& pem) {
  const machine::Descriptor file(::memfd_create("certificate", MFD_CLOEXEC));
  if (::write(file.get(), pem.data(), pem.size()) != std::ssize(pem)) {
    return {};  // a lack of descriptors here must not take a certificate from the ingresses
  }
  const std::string path = "/proc/self/fd/" + std::to_string(file.get());
  const auto loaded = machine::make_tls_context({path}, machine::TlsRole::server);
  if (loaded) {
    return {};
  }
  const std::string& why = loaded.error().message;
  return Error{
      ErrorCode::invalid_argument,
      "an ingress cannot load it" + (why.starts_with(path) ? why.substr(path.size()) : ": " + why)};
}

class MachineTools final : public certificates::Tools {
 public:
  MachineTools(machine::Machine& machine, const std::string& work_dir, std::string secrets_key)
      : machine_(machine),
        directory_(work_dir.empty() ? "" : work_dir + "/acme"),
        secrets_key_(std::move(secrets_key)) {
    if (!directory_.empty()) {
      static_cast<void>(machine.disk().remove_tree(directory_));  // keys that a crash has left
    }
  }

  Result<access::SecretKeys> secret_keys() const override {
    auto keys = secrets_key_.empty() ? Error{ErrorCode::not_found, "it is not given"}
                                     : read_secrets_key(secrets_key_);
    return keys ? keys : with_context("the app scheduler's --secrets_key", keys.error());
  }

  Result<Parsed> parse(const Bytes& saved) const override { return parse_certificate(saved); }

  Result<std::string> make_account_key() const override {
    SYNOD_TRY_ASSIGN(machine::KeyPair pair, machine::make_key());
    return std::move(pair.key);
  }

  Result<std::string> thumbprint_of(const std::string& account_key) const override {
    SYNOD_TRY_ASSIGN(machine::AcmeAccount account, machine::acme_account_of(account_key));
    return std::move(account.thumbprint);
  }

  Result<std::unique_ptr<Running>> order(const routing::Issuer& issuer,
                                         const std::string& account_key, const std::string& host,
                                         std::function<void(Result<Bytes>)> done) override {
    if (directory_.empty()) {
      return Error{ErrorCode::invalid_argument, "the app scheduler needs a --work_dir"};
    }
    SYNOD_TRY_ASSIGN(const machine::AcmeAccount account, machine::acme_account_of(account_key));
    SYNOD_TRY(machine_.disk().make_own_directory(directory_, ports::Disk::Passage::closed));
    return start_lego(machine_,
                      {issuer, account.key, host, directory_ + "/" + std::to_string(++orders_)},
                      std::move(done));
  }

 private:
  machine::Machine& machine_;
  const std::string directory_;
  const std::string secrets_key_;
  std::uint64_t orders_ = 0;
};

}  // namespace

std::unique_ptr<certificates::Tools> make_certificate_tools(machine::Machine& machine,
                                                            const std::string& work_dir,
                                                            const std::string& secrets_key) {
  return std::make_unique<MachineTools>(machine, work_dir, secrets_key);
}

Result<certificates::Tools::Parsed> parse_certificate(const Bytes& saved) {
  // `cat` joins files that lack their last line end, and keeps the byte order mark of each.
  std::string text = to_utf8(saved);
  constexpr std::string_view begin = "-----BEGIN ";
  for (std::size_t at = text.find(begin); at != std::string::npos; at = text.find(begin, at + 2)) {
    text.insert(at, "\n");
  }
  const std::string key = machine::private_key_in(text);
  if (key.empty()) {
    return Error{ErrorCode::invalid_argument,
                 "it must be PEM with the certificate and its private key, without a password"};
  }
  SYNOD_TRY_ASSIGN(const std::string signature, machine::sign_text(key, "own"));
  std::optional<certificates::Tools::Parsed> parsed;
  std::string chain;
  for (const machine::CertificateFacts& one : machine::certificates_in(text)) {
    if (parsed || !machine::is_signed_by(one.pem, "own", signature)) {
      chain += one.pem;
      continue;
    }
    const WallTime begins{one.issued.millis - machine::certificate_backdating_s * 1000};
    parsed = {{{}, begins, one.expires}, one.pem};
    for (const std::string& host : one.hosts) {
      parsed->certificate.hosts.push_back(text::to_lower(host));
    }
  }
  if (!parsed) {
    return Error{ErrorCode::invalid_argument, "no certificate in it matches the key"};
  }
  if (parsed->certificate.hosts.empty()) {
    return Error{ErrorCode::invalid_argument, "its certificate has no subject alternative name"};
  }
  parsed->pem += chain + key;
  SYNOD_TRY(check_servable(parsed->pem));
  return *std::move(parsed);
}

}  // namespace synod::cli
