#include "platform/machine/crypto/signatures.h"

#include <cjose/jws.h>
#include <dlfcn.h>

#include <functional>
#include <memory>

namespace synod::machine {
namespace {

constexpr char cjose_library[] = "libcjose.so.0";

// The functions that are used of the library.
struct Cjose {
  decltype(&::cjose_jwk_import) import_key = nullptr;
  decltype(&::cjose_jwk_release) release_key = nullptr;
  decltype(&::cjose_jws_import) import_token = nullptr;
  decltype(&::cjose_jws_release) release_token = nullptr;
  decltype(&::cjose_jws_verify) verify = nullptr;
  decltype(&::cjose_jws_get_plaintext) text_of = nullptr;
};

template <typename Function>
bool find_symbol(void* library, const char* name, Function& function) {
  function = reinterpret_cast<Function>(::dlsym(library, name));
  return function != nullptr;
}

class CjoseSignatures final : public ports::Signatures {
 public:
  explicit CjoseSignatures(const Cjose& cjose) : cjose_(cjose) {}

  Result<Bytes> signed_text(const std::string& token, const std::string& key) const override {
    cjose_err why{};
    const Held<cjose_jwk_t> with(cjose_.import_key(key.data(), key.size(), &why),
                                 [this](cjose_jwk_t* one) { cjose_.release_key(one); });
    if (with == nullptr) {
      return refused("the key cannot be read", why);
    }
    const Held<cjose_jws_t> signed_token(cjose_.import_token(token.data(), token.size(), &why),
                                         [this](cjose_jws_t* one) { cjose_.release_token(one); });
    if (signed_token == nullptr) {
      return refused("the token cannot be read", why);
    }
    std::uint8_t* text = nullptr;
    std::size_t size = 0;
    if (!cjose_.verify(signed_token.get(), with.get(), &why) ||
        !cjose_.text_of(signed_token.get(), &text, &size, &why)) {
      return refused("the signature does not match the key", why);
    }
    return Bytes(reinterpret_cast<const char*>(text), size);
  }

 private:
  template <typename T>
  using Held = std::unique_ptr<T, std::function<void(T*)>>;

  static Error refused(const std::string& what, const cjose_err& why) {
    return {ErrorCode::permission_denied,
            what + (why.message == nullptr ? "" : std::string(": ") + why.message)};
  }

  const Cjose cjose_;
};

}  // namespace

Result<std::unique_ptr<ports::Signatures>> make_signatures() {
  void* library = ::dlopen(cjose_library, RTLD_NOW | RTLD_LOCAL);  // for good
  Cjose cjose;
  const bool whole = library != nullptr &&
                     find_symbol(library, "cjose_jwk_import", cjose.import_key) &&
                     find_symbol(library, "cjose_jwk_release", cjose.release_key) &&
                     find_symbol(library, "cjose_jws_import", cjose.import_token) &&
                     find_symbol(library, "cjose_jws_release", cjose.release_token) &&
                     find_symbol(library, "cjose_jws_verify", cjose.verify) &&
                     find_symbol(library, "cjose_jws_get_plaintext", cjose.text_of);
  if (!whole) {
    return Error{ErrorCode::not_found, std::string(cjose_library) +
                                           " cannot be loaded; Debian has it in the package "
                                           "libcjose0"};
  }
  return Result<std::unique_ptr<ports::Signatures>>(std::make_unique<CjoseSignatures>(cjose));
}

}  // namespace synod::machine
