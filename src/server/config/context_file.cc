#include "server/config/context_file.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "platform/json/value.h"
#include "server/config/content.h"
#include "server/config/secret_file.h"

namespace synod::cli {
namespace {

std::string context_path() { return user_settings_directory() + "/context.json"; }
std::string context_ca_path() { return user_settings_directory() + "/context-ca.pem"; }

std::vector<std::string> context_addresses(const json::Value& list) {
  std::vector<std::string> addresses;
  for (const json::Value& one : list.items()) {
    addresses.emplace_back(one.as_string());
  }
  return addresses;
}

json::Value context_list(const std::vector<std::string>& addresses) {
  json::Value list = json::Value::array();
  for (const std::string& one : addresses) {
    list.push(one);
  }
  return list;
}

}  // namespace

bool ClusterContext::has_master(const std::string& address) const {
  return std::ranges::count(masters, address) + std::ranges::count(aliases, address) > 0;
}

// NOLINTBEGIN(concurrency-mt-unsafe): commands call it on the main thread
std::string user_settings_directory() {
  const char* const settings = std::getenv("XDG_CONFIG_HOME");
  if (settings != nullptr && *settings == '/') {  // relative ones do not count (XDG Base Directory)
    return std::string(settings) + "/synod";
  }
  const char* home = std::getenv("HOME");
  if (home == nullptr || *home == '\0') {
    const passwd* const entry = ::getpwuid(::getuid());
    home = entry == nullptr ? "" : entry->pw_dir;
  }
  return *home == '\0' ? "" : std::string(home) + "/.config/synod";
}
// NOLINTEND(concurrency-mt-unsafe)

std::optional<ClusterContext> read_context() {
  if (user_settings_directory().empty()) {
    return std::nullopt;
  }
  const json::Value kept = json::parse(read_secret(context_path())).value_or({});
  ClusterContext context{context_addresses(kept["masters"]), context_addresses(kept["aliases"]),
                         std::string(kept["tls"].as_string())};
  return context.masters.empty() ? std::nullopt : std::optional(std::move(context));
}

Status write_context(ClusterContext context) {
  if (!context.tls.empty()) {
    SYNOD_TRY_ASSIGN(const std::string text, read_content(context.tls));
    if (text.find("PRIVATE KEY") == std::string::npos) {
      SYNOD_TRY(write_secret(context_ca_path(), text));
      context.tls = context_ca_path();
    }
    std::error_code error;
    context.tls = std::filesystem::absolute(context.tls, error);
  }
  return write_secret(
      context_path(),
      json::to_string(json::Value::object({{"masters", context_list(context.masters)},
                                           {"aliases", context_list(context.aliases)},
                                           {"tls", context.tls}})));
}

Status remove_context() {
  for (const std::string& path : {context_path(), context_ca_path()}) {
    std::error_code error;
    if (!std::filesystem::remove(path, error) && error) {
      return Error{ErrorCode::io, path + ": " + error.message()};
    }
  }
  return {};
}

}  // namespace synod::cli
