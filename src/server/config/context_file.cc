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

bool is_context_name(const std::string& name) {
  return !name.empty() && name.size() <= 63 &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string::npos;
}

std::string context_stem(const std::string& name) {
  return user_settings_directory() + (name == default_context ? "/context" : "/contexts/" + name);
}
std::string context_path(const std::string& name) { return context_stem(name) + ".json"; }
std::string context_ca_path(const std::string& name) { return context_stem(name) + "-ca.pem"; }
std::string current_context_path() { return user_settings_directory() + "/current-context"; }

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

std::string requested_context() {
  const char* const named = std::getenv("SYNOD_CONTEXT");
  return context_flag().empty() && named != nullptr ? named : context_flag();
}
// NOLINTEND(concurrency-mt-unsafe)

std::string& context_flag() {
  static std::string name;
  return name;
}

std::string current_context() {
  std::string name = requested_context();
  name = name.empty() ? read_secret(current_context_path()) : name;
  return name.empty() ? default_context : name;
}

Status use_context(const std::string& name) { return write_secret(current_context_path(), name); }

std::vector<std::string> context_names() {
  std::vector<std::string> names = {default_context};
  std::error_code error;
  for (const auto& file :
       std::filesystem::directory_iterator(user_settings_directory() + "/contexts", error)) {
    if (file.path().extension() == ".json") {
      names.push_back(file.path().stem());
    }
  }
  std::erase_if(names, [](const std::string& name) { return !read_context(name); });
  std::ranges::sort(names);
  return names;
}

std::optional<ClusterContext> read_context(const std::string& name) {
  if (!is_context_name(name) || user_settings_directory().empty()) {
    return std::nullopt;
  }
  const json::Value kept = json::parse(read_secret(context_path(name))).value_or({});
  ClusterContext context{context_addresses(kept["masters"]), context_addresses(kept["aliases"]),
                         std::string(kept["tls"].as_string()),
                         std::string(kept["namespace"].as_string())};
  return context.masters.empty() ? std::nullopt : std::optional(std::move(context));
}

Status write_context(ClusterContext context, const std::string& name) {
  if (!is_context_name(name)) {
    return Error{ErrorCode::invalid_argument,
                 "a context's name has 1 to 63 lower case letters, digits, - and _"};
  }
  if (!context.tls.empty()) {
    SYNOD_TRY_ASSIGN(const std::string text, read_content(context.tls));
    if (!text.contains("PRIVATE KEY")) {
      SYNOD_TRY(write_secret(context_ca_path(name), text));
      context.tls = context_ca_path(name);
    }
    std::error_code error;
    context.tls = std::filesystem::absolute(context.tls, error);
  }
  return write_secret(
      context_path(name),
      json::to_string(json::Value::object({{"masters", context_list(context.masters)},
                                           {"aliases", context_list(context.aliases)},
                                           {"tls", context.tls},
                                           {"namespace", context.default_namespace}})));
}

Status remove_context(const std::string& name) {
  for (const std::string& path : {context_path(name), context_ca_path(name)}) {
    std::error_code error;
    if (!std::filesystem::remove(path, error) && error) {
      return Error{ErrorCode::io, path + ": " + error.message()};
    }
  }
  return {};
}

}  // namespace synod::cli
