#include "cli/client/local_users.h"

#include "platform/access/rights.h"
#include "platform/machine/user_behind.h"
#include "server/calls/rights_client.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

constexpr char local_rights_path[] = "/synod/v1/rights";

}  // namespace

Status open_to(Session& session, const Target& target, const std::string& local) {
  SYNOD_TRY_ASSIGN(const json::Value now, ask_rights(session, target, "GET", local_rights_path));
  if (now["local"].as_string() == local) {
    return {};
  }
  if (now["state"].as_string() != "open") {
    return Error{ErrorCode::invalid_argument,
                 "access control is on in this cluster; --local applies only while it is off"};
  }
  const auto changed =
      ask_rights(session, target, "POST", std::string(local_rights_path) + "/state",
                 json::Value::object({{"state", "open"}, {"local", local}}));
  return changed ? Status() : Status(changed.error());
}

std::string open_to_in_words(const std::string& local) {
  return local == access::for_everyone ? "open to every user of its machines"
         : local == access::for_owner
             ? "open to root and the user that runs its servers"
             : "open to root, the user that runs its servers, and the Unix group " + local;
}

std::string open_line(Session& session, const Target& target) {
  const auto now = target.tls.empty() ? ask_rights(session, target, "GET", local_rights_path)
                                      : Result<json::Value>(json::Value());
  const bool is_open = now && (*now)["state"].as_string() == "open" &&
                       (*now)["local"].as_string() == access::for_everyone;
  return is_open ? as_typed(
                       " open     every user of its machines has full access; restrict it to root "
                       "and its owner:  synod acl open --local=owner\n")
                 : "";
}

Status check_local_users_are_known() {
  if (machine::can_identify_local_users()) {
    return {};
  }
  return Error{ErrorCode::unsupported,
               "this kernel does not say which user a connection belongs to, which a cluster "
               "without TLS needs. Load the module with `modprobe tcp_diag`, or use TLS, as `synod "
               "up --secure` does"};
}

}  // namespace synod::cli
