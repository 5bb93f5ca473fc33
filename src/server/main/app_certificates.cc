#include "server/main/app_certificates.h"

#include <map>
#include <memory>

#include "platform/machine/crypto/authority.h"

namespace synod::cli {

master::Options::CertifyApp certifier(std::function<Result<access::SecretKeys>()> keys) {
  // Made once for each key, and kept by the function.
  auto made = std::make_shared<std::map<Bytes, machine::Identity>>();
  return [keys = std::move(keys), made](
             const std::string& public_key,
             const std::string& place) -> Result<master::Options::AppCertificate> {
    SYNOD_TRY_ASSIGN(const access::SecretKeys all, keys());
    if (all.empty()) {
      return Error{ErrorCode::not_found, "the file of --secrets_key has no key"};
    }
    master::Options::AppCertificate given;
    for (const Bytes& key : all) {
      if (!made->contains(key)) {
        SYNOD_TRY_ASSIGN(machine::Identity authority, machine::app_authority(key));
        made->emplace(key, std::move(authority));
      }
      // The first signs. The others count while their certificates do.
      given.authority += made->at(key).certificate;
    }
    SYNOD_TRY_ASSIGN(given.certificate, machine::sign_app(made->at(all.front()), public_key,
                                                          "spiffe://synod/app" + place));
    return given;
  };
}

}  // namespace synod::cli
