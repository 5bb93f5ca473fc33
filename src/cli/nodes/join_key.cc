#include "cli/nodes/join_key.h"

#include <algorithm>
#include <set>

#include "orchestration/rights/keeper.h"
#include "platform/access/digest.h"
#include "platform/base/text/base64.h"
#include "platform/ports/entropy.h"
#include "server/calls/ensemble.h"
#include "server/config/secret_file.h"
#include "server/config/secrets_key.h"
#include "server/processes/join_plan.h"
#include "server/processes/set_aside.h"
#include "server/session/locate.h"

namespace synod::cli {
namespace {

Result<access::SecretKeys> keys_of_leader(Session& session, const KeyRequest& wanted) {
  SYNOD_TRY_ASSIGN(const std::string master, leading_master(session, wanted.zk));
  const std::string login = registry_login(wanted.super);
  const std::string challenge = to_string(session.lane().entropy().uuid());
  http::Request request;
  request.method = "POST";
  request.target = "/synod/v1/secrets-key";
  request.headers.set("content-type", "application/json");
  request.body = json::to_string(json::Value::object(
      {{"challenge", challenge}, {"proof", access::key_transfer_proof(login, challenge)}}));
  SYNOD_TRY_ASSIGN(const http::Response answer,
                   session.call(master, std::move(request), Duration::seconds(10)));
  if (answer.status != 200) {
    return Error{ErrorCode::refused, "the master returned " + std::to_string(answer.status)};
  }
  SYNOD_TRY_ASSIGN(const json::Value body, json::parse(answer.body));
  return access::unwrapped_keys(login, challenge,
                                text::from_base64url(body["keys"].as_string()).value_or(""));
}

// The name of each encrypted value ends with the id of its key.
Result<std::set<std::string>> key_ids_in_use(Session& session, const KeyRequest& wanted) {
  Ensemble ensemble(session, wanted.zk, "digest:" + wanted.super);
  SYNOD_TRY(ensemble.connect());
  auto names = ensemble.children(wanted.path + rights::records_path + "/sealed");
  ensemble.leave();
  if (!names && names.error().code != ErrorCode::not_found) {
    return names.error();
  }
  std::set<std::string> ids;
  for (const std::string& name : std::move(names).value_or({})) {
    ids.insert(name.substr(name.rfind('.') + 1));
  }
  return ids;
}

// Masters whose registry has no password transfer no key.
Status use_known_key(Session& session, const KeyRequest& wanted, const Error& why) {
  SYNOD_TRY_ASSIGN(std::set<std::string> missing, key_ids_in_use(session, wanted));
  const bool has_secrets = !missing.empty();
  for (const Bytes& key : read_secrets_key(wanted.file).value_or({})) {
    missing.erase(access::id_of_secret_key(key));
  }
  if (has_secrets && missing.empty()) {
    return {};
  }
  missing.erase(access::id_of_secret_key(joined_secrets_key(wanted.super)));
  if (missing.empty()) {
    return put_joined_secrets_key(wanted.file, wanted.super, wanted.user);
  }
  return Error{ErrorCode::not_found, "the key of this cluster's secrets cannot be obtained (" +
                                         why.message +
                                         "): copy the key file of a machine with a master to " +
                                         wanted.file + " (mode 600), and join again"};
}

}  // namespace

Status obtain_secrets_key(Session& session, const KeyRequest& request) {
  const auto keys = keys_of_leader(session, request);
  if (!keys) {
    return use_known_key(session, request, keys.error());
  }
  const auto own = read_secrets_key(request.file);
  if (own && *own == *keys) {
    return {};
  }
  ports::Disk& disk = session.machine().disk();
  if (disk.exists(request.file).value_or(false)) {
    SYNOD_TRY(set_aside(disk, request.file));  // backups of an earlier cluster may need it
  }
  return write_secret(request.file, access::text_of_secret_keys(*keys), request.user);
}

Result<bool> surrender_secrets_key(Session& session, const KeyRequest& request) {
  const auto own = read_secrets_key(request.file);
  if (!own) {
    return own.error().code == ErrorCode::not_found;
  }
  SYNOD_TRY_ASSIGN(const access::SecretKeys theirs, keys_of_leader(session, request));
  if (!std::ranges::all_of(*own,
                           [&](const Bytes& key) { return std::ranges::contains(theirs, key); })) {
    return false;
  }
  SYNOD_TRY(session.machine().disk().remove(request.file));
  // The package expects one, in case the machine becomes a cluster of its own.
  SYNOD_TRY(request.user.empty() ? Status() : make_secrets_key(request.file, request.user));
  return true;
}

}  // namespace synod::cli
