#include "cli/auth/rekey.h"

#include <cstdio>

#include "server/calls/rights_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/secrets_key.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

constexpr char rekey_route[] = "/synod/v1/secrets";

// A master that does not answer stands for no election until it has the key.
Status check_masters_have(Session& session, const Target& target, const std::string& key_id) {
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session, target));
  for (const json::Value& master : view.json["masters"].items()) {
    const std::string address(master["address"].as_string());
    const auto answer = session.get(address, rekey_route);
    if (answer && answer->find("key") != nullptr && (*answer)["key"].as_string() != key_id) {
      return Error{ErrorCode::busy, "the master at " + address +
                                        " does not have the new key yet: copy the file to it"};
    }
  }
  return {};
}

// The former keys may go only when nothing needs them, whichever release the masters are.
Status reencrypt(Session& session, const Target& target, const std::string& key_id) {
  SYNOD_TRY(check_masters_have(session, target, key_id));
  SYNOD_TRY(
      ask_rights(session, target, "POST", rekey_route, json::Value::object({{"key", key_id}})));
  SYNOD_TRY_ASSIGN(const json::Value list, ask_rights(session, target, "GET", rekey_route));
  for (const json::Value& secret : list["secrets"].items()) {
    if (secret["key"].as_string() != key_id) {
      return Error{ErrorCode::busy, std::string(secret["secret"].as_string()) +
                                        " is still encrypted with a former key: copy the file to "
                                        "all masters, and try again"};
    }
  }
  return {};
}

}  // namespace

int rekey(Session& session, const Target& target, const std::string& key_file) {
  const bool is_shared = key_file.empty();
  if (is_shared && (target.directory.empty() || target.joined)) {
    return fail("secret",
                Error{ErrorCode::invalid_argument,
                      "where is the file that the masters' --secrets_key names?"},
                "synod secret rekey --key FILE");
  }
  const std::string path = is_shared ? secrets_key_in(target.directory) : key_file;
  if (const auto keys = read_secrets_key(path); !keys) {
    return fail("secret", keys.error());
  }
  if (rotation_started(path).empty()) {
    const Status added = add_secrets_key(path, moment_in_words(session.lane().wall().millis));
    if (!added) {
      return fail("secret", added.error());
    }
    if (!is_shared) {
      stdio::println(" {} has a new key. Copy the file to all machines with a master, then:\n{}",
                     path, as_typed(" synod secret rekey --key " + path));
      return exit_success;
    }
  }
  const std::string started = rotation_started(path);
  const auto keys = read_secrets_key(path);
  Status done = keys ? reencrypt(session, target, access::id_of_secret_key(keys->front()))
                     : Status(keys.error());
  done = done ? drop_former_keys(path) : done;
  if (!done) {
    stdio::println(stderr,
                   " the rotation is not finished: {} keeps all keys. Run this again to finish it",
                   path);
    return fail("secret", done.error());
  }
  stdio::println(
      " all secrets are encrypted with the key made at {}, the only one in {} now\n"
      " Keep a copy of that file{}",
      started, path, is_shared ? "" : ", and copy it to all machines with a master again");
  return exit_success;
}

}  // namespace synod::cli
