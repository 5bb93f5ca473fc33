#include "server/roles/own_settings.h"

#include <algorithm>

#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

std::string_view setting_key(std::string_view line) {
  line = text::trim(line);
  return line.substr(0, line.find_first_of("=: \t"));
}

bool is_of_join(std::string_view line) {
  constexpr std::string_view keys[] = {"dataDir",
                                       "myid",
                                       "standaloneEnabled",
                                       "reconfigEnabled",
                                       "synod.rights",
                                       "secureClientPort",
                                       "sslQuorum",
                                       "ssl.keyStore.location",
                                       "ssl.trustStore.location",
                                       "ssl.quorum.keyStore.location",
                                       "ssl.quorum.trustStore.location",
                                       "enforce.auth.enabled",
                                       "enforce.auth.schemes",
                                       "DigestAuthenticationProvider.superDigest"};
  const std::string_view key = setting_key(line);
  return std::ranges::contains(keys, key) || key.starts_with("server.") ||
         key.starts_with("group.") || key.starts_with("weight.") || line == "tickTime=1000" ||
         line == "minSessionTimeout=1200";
}

}  // namespace

std::string own_settings(const std::string& config) {
  std::string own;
  for (const std::string_view field : text::fields(config, "\r\n")) {
    const std::string_view line = text::trim(field);
    if (!line.empty() && !line.starts_with('#') && !is_of_join(line)) {
      own.append(line).append("\n");
    }
  }
  return own;
}

}  // namespace synod::cli
