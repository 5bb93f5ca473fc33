#include "platform/machine/crypto/kerberos.h"

#include <dlfcn.h>
#include <gssapi/gssapi_ext.h>
#include <krb5/krb5.h>

#include <utility>

#include "platform/ports/lane.h"
#include "platform/ports/scope.h"
#include "platform/ports/submit.h"

namespace synod::machine {
namespace {

using ports::KerberosStep;

constexpr char library_name[] = "libgssapi_krb5.so.2";

// As RFC 1964 numbers them; the library's own are variables in it.
char mechanism_number[] = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02";
char principal_number[] = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01";
gss_OID_desc mechanism{sizeof(mechanism_number) - 1, mechanism_number};
gss_OID_desc principal_name{sizeof(principal_number) - 1, principal_number};

// The functions that are used of the libraries.
struct Gssapi {
  decltype(&::gss_import_name) import_name = nullptr;
  decltype(&::gss_release_name) release_name = nullptr;
  decltype(&::gss_display_name) display_name = nullptr;
  decltype(&::gss_display_status) display_status = nullptr;
  decltype(&::gss_release_buffer) release_buffer = nullptr;
  decltype(&::gss_acquire_cred_from) acquire_cred_from = nullptr;
  decltype(&::gss_release_cred) release_cred = nullptr;
  decltype(&::gss_accept_sec_context) accept_sec_context = nullptr;
  decltype(&::gss_delete_sec_context) delete_sec_context = nullptr;
  decltype(&::gss_wrap) wrap = nullptr;
  decltype(&::gss_unwrap) unwrap = nullptr;
  decltype(&::krb5_init_context) init_context = nullptr;
  decltype(&::krb5_free_context) free_context = nullptr;
  decltype(&::krb5_get_default_realm) get_default_realm = nullptr;
  decltype(&::krb5_free_default_realm) free_default_realm = nullptr;
};

template <typename Function>
bool find_function(void* library, const char* name, Function& function) {
  function = reinterpret_cast<Function>(::dlsym(library, name));
  return function != nullptr;
}

Result<Gssapi> load_gssapi() {
  void* library = ::dlopen(library_name, RTLD_NOW | RTLD_LOCAL);  // for good
  Gssapi gss;
  const bool whole = library != nullptr &&
                     find_function(library, "gss_import_name", gss.import_name) &&
                     find_function(library, "gss_release_name", gss.release_name) &&
                     find_function(library, "gss_display_name", gss.display_name) &&
                     find_function(library, "gss_display_status", gss.display_status) &&
                     find_function(library, "gss_release_buffer", gss.release_buffer) &&
                     find_function(library, "gss_acquire_cred_from", gss.acquire_cred_from) &&
                     find_function(library, "gss_release_cred", gss.release_cred) &&
                     find_function(library, "gss_accept_sec_context", gss.accept_sec_context) &&
                     find_function(library, "gss_delete_sec_context", gss.delete_sec_context) &&
                     find_function(library, "gss_wrap", gss.wrap) &&
                     find_function(library, "gss_unwrap", gss.unwrap) &&
                     find_function(library, "krb5_init_context", gss.init_context) &&
                     find_function(library, "krb5_free_context", gss.free_context) &&
                     find_function(library, "krb5_get_default_realm", gss.get_default_realm) &&
                     find_function(library, "krb5_free_default_realm", gss.free_default_realm);
  if (!whole) {
    return Error{ErrorCode::not_found, std::string(library_name) +
                                           " cannot be loaded; Debian has it in the package "
                                           "libgssapi-krb5-2"};
  }
  return gss;
}

gss_buffer_desc buffer_of(ByteView bytes) {
  return {bytes.size(), const_cast<char*>(bytes.data())};  // it is only read
}

// What the library made, given back to it.
Bytes take_buffer(const Gssapi& gss, gss_buffer_desc& buffer) {
  Bytes bytes(static_cast<const char*>(buffer.value), buffer.length);
  OM_uint32 ignored = 0;
  gss.release_buffer(&ignored, &buffer);
  return bytes;
}

// "Unspecified GSS failure...: Key table entry not found".
Error gss_error(const Gssapi& gss, const std::string& what, OM_uint32 major, OM_uint32 minor) {
  std::string text = what;
  for (const auto& [code, kind] :
       {std::pair{major, GSS_C_GSS_CODE}, std::pair{minor, GSS_C_MECH_CODE}}) {
    OM_uint32 ignored = 0;
    OM_uint32 more = 0;
    gss_buffer_desc words = GSS_C_EMPTY_BUFFER;
    if (code != 0 && gss.display_status(&ignored, code, kind, &mechanism, &more, &words) == 0) {
      text += ": " + take_buffer(gss, words);
    }
  }
  return {ErrorCode::permission_denied, text};
}

// The server's key, shared by all logins.
struct Acceptor {
  Gssapi gss;
  gss_cred_id_t key = GSS_C_NO_CREDENTIAL;
  std::string realm;

  ~Acceptor() {
    OM_uint32 ignored = 0;
    gss.release_cred(&ignored, &key);
  }
};

// The server's side of one exchange. Once begun it lives on the worker's Lane.
class Exchange {
 public:
  explicit Exchange(std::shared_ptr<const Acceptor> acceptor) : acceptor_(std::move(acceptor)) {}
  ~Exchange() {
    OM_uint32 ignored = 0;
    if (context_ != GSS_C_NO_CONTEXT) {
      acceptor_->gss.delete_sec_context(&ignored, &context_, GSS_C_NO_BUFFER);
    }
  }
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  Result<KerberosStep> hear(ByteView token) {
    switch (stage_) {
      case Stage::tickets: return take_ticket(token);
      case Stage::offer:
        return token.empty() ? offer() : Result<KerberosStep>(refused("an unexpected extra token"));
      case Stage::choice: return take_choice(token);
    }
    return refused("nothing was asked");
  }

 private:
  enum class Stage { tickets, offer, choice };
  // Of RFC 4752: the layers of protection as bits, then the size of messages in three bytes.
  static constexpr char no_layer = 1;
  static constexpr std::size_t layers_size = 4;

  static Error refused(const std::string& why) { return {ErrorCode::permission_denied, why}; }

  Result<KerberosStep> take_ticket(ByteView token) {
    const Gssapi& gss = acceptor_->gss;
    gss_buffer_desc input = buffer_of(token);
    gss_buffer_desc output = GSS_C_EMPTY_BUFFER;
    gss_name_t client = GSS_C_NO_NAME;
    OM_uint32 minor = 0;
    const OM_uint32 major =
        gss.accept_sec_context(&minor, &context_, acceptor_->key, &input, GSS_C_NO_CHANNEL_BINDINGS,
                               &client, nullptr, &output, nullptr, nullptr, nullptr);
    const Bytes answer = take_buffer(gss, output);
    if (GSS_ERROR(major) != 0) {
      return gss_error(gss, "ticket", major, minor);
    }
    if ((major & GSS_S_CONTINUE_NEEDED) != 0) {
      return KerberosStep{answer, ""};
    }
    gss_buffer_desc name = GSS_C_EMPTY_BUFFER;
    OM_uint32 ignored = 0;
    const OM_uint32 named = gss.display_name(&minor, client, &name, nullptr);
    gss.release_name(&ignored, &client);
    if (named != GSS_S_COMPLETE) {
      return gss_error(gss, "the client's name", named, minor);
    }
    principal_ = take_buffer(gss, name);
    stage_ = Stage::offer;
    return answer.empty() ? offer() : Result<KerberosStep>(KerberosStep{answer, ""});
  }

  Result<KerberosStep> offer() {
    const Gssapi& gss = acceptor_->gss;
    const Bytes layers{no_layer, 0, 0, 0};
    gss_buffer_desc input = buffer_of(layers);
    gss_buffer_desc output = GSS_C_EMPTY_BUFFER;
    OM_uint32 minor = 0;
    const OM_uint32 major =
        gss.wrap(&minor, context_, 0, GSS_C_QOP_DEFAULT, &input, nullptr, &output);
    if (major != GSS_S_COMPLETE) {
      return gss_error(gss, "offer", major, minor);
    }
    stage_ = Stage::choice;
    return KerberosStep{take_buffer(gss, output), ""};
  }

  // Behind the layers the client may say whom it wants to be: itself, or nothing.
  Result<KerberosStep> take_choice(ByteView token) {
    const Gssapi& gss = acceptor_->gss;
    gss_buffer_desc input = buffer_of(token);
    gss_buffer_desc output = GSS_C_EMPTY_BUFFER;
    OM_uint32 minor = 0;
    const OM_uint32 major = gss.unwrap(&minor, context_, &input, &output, nullptr, nullptr);
    if (major != GSS_S_COMPLETE) {
      return gss_error(gss, "choice", major, minor);
    }
    const Bytes choice = take_buffer(gss, output);
    if (choice.size() < layers_size || choice.front() != no_layer) {
      return refused("the client requests a SASL security layer, which is not supported; use TLS");
    }
    const std::string wanted = choice.substr(layers_size);
    if (!wanted.empty() && wanted != principal_) {
      return refused(principal_ + " requests the identity " + wanted);
    }
    return KerberosStep{"", principal_};
  }

  const std::shared_ptr<const Acceptor> acceptor_;  // shared with the others
  gss_ctx_id_t context_ = GSS_C_NO_CONTEXT;
  Stage stage_ = Stage::tickets;
  std::string principal_;
};

class GssapiLogin final : public ports::KerberosLogin {
 public:
  GssapiLogin(ports::Lane& lane, ports::Lane& worker, std::shared_ptr<const Acceptor> acceptor)
      : lane_(lane), worker_(worker), exchange_(std::make_shared<Exchange>(std::move(acceptor))) {}

  // The exchange ends where it is worked on.
  ~GssapiLogin() override {
    worker_.post([exchange = std::move(exchange_)] {});
  }

  void hear(Bytes token, Answered answered) override {
    ports::submit(
        lane_, worker_,
        [exchange = exchange_, token = std::move(token)] { return exchange->hear(token); },
        scope_.wrap(std::move(answered)));
  }

 private:
  ports::Lane& lane_;
  ports::Lane& worker_;
  std::shared_ptr<Exchange> exchange_;  // shared with what is under way
  ports::Scope scope_;
};

class GssapiKerberos final : public ports::Kerberos {
 public:
  GssapiKerberos(ports::Lane& worker, std::shared_ptr<const Acceptor> acceptor)
      : worker_(worker), acceptor_(std::move(acceptor)) {}

  std::unique_ptr<ports::KerberosLogin> begin(ports::Lane& lane) override {
    return std::make_unique<GssapiLogin>(lane, worker_, acceptor_);
  }
  const std::string& default_realm() const override { return acceptor_->realm; }

 private:
  ports::Lane& worker_;
  const std::shared_ptr<const Acceptor> acceptor_;  // shared with logins, which may outlive us
};

std::string find_default_realm(const Gssapi& gss) {
  krb5_context context = nullptr;
  char* realm = nullptr;
  std::string found;
  if (gss.init_context(&context) != 0) {
    return found;
  }
  if (gss.get_default_realm(context, &realm) == 0) {
    found = realm;
    gss.free_default_realm(context, realm);
  }
  gss.free_context(context);
  return found;
}

}  // namespace

Result<std::unique_ptr<ports::Kerberos>> make_kerberos(ports::Lane& worker,
                                                       const std::string& keytab,
                                                       const std::string& principal) {
  SYNOD_TRY_ASSIGN(const Gssapi gss, load_gssapi());
  auto acceptor = std::make_shared<Acceptor>();
  acceptor->gss = gss;
  acceptor->realm = find_default_realm(gss);
  OM_uint32 minor = 0;
  OM_uint32 ignored = 0;
  gss_name_t name = GSS_C_NO_NAME;
  gss_buffer_desc text = buffer_of(principal);
  if (principal != "*") {
    const OM_uint32 major = gss.import_name(&minor, &text, &principal_name, &name);
    if (major != GSS_S_COMPLETE) {
      return gss_error(gss, principal, major, minor);
    }
  }
  gss_OID_set_desc mechanisms{1, &mechanism};
  gss_key_value_element_desc place{"keytab", keytab.c_str()};
  const gss_key_value_set_desc places{1, &place};
  const OM_uint32 major =
      gss.acquire_cred_from(&minor, name, GSS_C_INDEFINITE, &mechanisms, GSS_C_ACCEPT, &places,
                            &acceptor->key, nullptr, nullptr);
  if (name != GSS_C_NO_NAME) {
    gss.release_name(&ignored, &name);
  }
  if (major != GSS_S_COMPLETE) {
    return gss_error(gss, keytab + ": " + principal, major, minor);
  }
  return std::unique_ptr<ports::Kerberos>(
      std::make_unique<GssapiKerberos>(worker, std::move(acceptor)));
}

}  // namespace synod::machine
