#include "cli/client/key_copy.h"

#include <unistd.h>

#include <fstream>

#include "server/config/installed.h"
#include "server/config/secrets_key.h"
#include "server/config/typed.h"

namespace synod::cli {

std::string key_copy_line(Session& session, const Target& target) {
  const std::string key =
      target.directory.empty() ? installed_secrets_key : secrets_key_in(target.directory);
  const std::string told = key + ".told";
  if (::access(key.c_str(), R_OK) != 0 || ::access(told.c_str(), F_OK) == 0) {
    return "";
  }
  const auto secrets = ask_master(session, target, "/synod/v1/secrets");
  if (!secrets || (*secrets)["secrets"].items().empty()) {
    return "";
  }
  std::ofstream(told) << "`synod status` has asked for a copy of the key beside this file.\n";
  return " secrets  keep a copy of " + short_path(key) +
         " in a safe place, or run synod cluster backup: the secrets are lost without it (shown "
         "once)\n";
}

}  // namespace synod::cli
