#include "platform/ports/member_tls.h"

#include <algorithm>
#include <iterator>
#include <string_view>

namespace synod::ports {
namespace {

constexpr std::string_view libprocess = "LIBPROCESS_SSL_";

// What libprocess can be told besides its files. Everything that is missing here is refused.
struct Switch {
  std::string_view name;
  bool value;  // the only one that is possible
  std::string_view why;
};

constexpr std::string_view always_checked = "TLS is always mutual";
constexpr std::string_view only_new = "TLS versions before 1.2 are not supported";
constexpr Switch switches[] = {
    {"REQUIRE_CERT", true, always_checked},
    {"REQUIRE_CLIENT_CERT", true, always_checked},
    {"VERIFY_CERT", true, always_checked},
    {"VERIFY_SERVER_CERT", true, always_checked},
    {"VERIFY_IPADD", true, always_checked},
    {"SUPPORT_DOWNGRADE", false, "plaintext clients present no certificate"},
    {"ENABLE_SSL_V3", false, only_new},
    {"ENABLE_TLS_V1_0", false, only_new},
    {"ENABLE_TLS_V1_1", false, only_new},
};

// As libprocess reads them.
bool is_true(const std::string& value) { return value == "1" || value == "true"; }

Error refused(const std::string& name, const std::string& value, std::string_view why) {
  return Error{ErrorCode::invalid_argument,
               name + "=" + value + " is not supported: " + std::string(why)};
}

Status read_variable(const std::string& variable, const std::string& value, Tls& tls) {
  const std::string name = variable.substr(libprocess.size());
  if (name == "ENABLED") {
    return {};
  }
  if (name == "CERT_FILE") {
    tls.certificate_path = value;
  } else if (name == "KEY_FILE") {
    tls.key_path = value;
  } else if (name == "CA_FILE") {
    tls.authority_path = value;
  } else if (name == "ENABLE_TLS_V1_2") {
    tls.version_1_2 = is_true(value);
  } else if (name == "ENABLE_TLS_V1_3") {
    tls.version_1_3 = is_true(value);
  } else {
    const auto* known = std::find_if(std::begin(switches), std::end(switches),
                                     [&](const Switch& one) { return one.name == name; });
    if (known == std::end(switches)) {
      return refused(variable, value, "it has no effect here; remove it");
    }
    if (is_true(value) != known->value) {
      return refused(variable, value, known->why);
    }
  }
  return {};
}

}  // namespace

Tls tls_of_file(const std::string& path) {
  Tls tls;
  tls.certificate_path = path;
  tls.authority_path = path;
  return tls;
}

Result<Tls> member_tls(const std::string& file,
                       const std::map<std::string, std::string>& environment) {
  const auto variable = [&](const std::string& name) {
    const auto found = environment.find(name);
    return found == environment.end() ? std::string() : found->second;
  };
  const std::string named = file.empty() ? variable("SYNOD_TLS") : file;
  if (!is_true(variable("LIBPROCESS_SSL_ENABLED"))) {
    return tls_of_file(named);
  }
  if (!named.empty()) {
    return Error{ErrorCode::invalid_argument,
                 "LIBPROCESS_SSL_ENABLED and --tls=" + named + " both name certificates"};
  }
  Tls tls;
  for (const auto& [name, value] : environment) {
    if (name.starts_with(libprocess) && !value.empty()) {
      SYNOD_TRY(read_variable(name, value, tls));
    }
  }
  for (const auto& [name, path] :
       {std::pair{"CERT_FILE", &tls.certificate_path}, std::pair{"KEY_FILE", &tls.key_path},
        std::pair{"CA_FILE", &tls.authority_path}}) {
    if (path->empty()) {
      return Error{ErrorCode::invalid_argument,
                   "LIBPROCESS_SSL_ENABLED requires LIBPROCESS_SSL_" + std::string(name) + ", too"};
    }
  }
  return tls;
}

}  // namespace synod::ports
