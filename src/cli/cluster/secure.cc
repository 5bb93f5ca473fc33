#include "cli/cluster/secure.h"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "coordination/zkclient/connect_string.h"
#include "platform/access/rights.h"
#include "platform/machine/durable_files.h"
#include "server/config/certificates.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

constexpr int certificate_days = 3650;

}  // namespace

Status write_registry(const std::string& path, const UpPlan& plan, std::uint64_t random) {
  SYNOD_TRY_ASSIGN(zkclient::ConnectString connect, zkclient::parse_connect_string(plan.zk));
  std::ifstream before(path, std::ios::binary);
  const auto old =
      zkclient::parse_connect_string(std::string(std::istreambuf_iterator<char>(before), {}));
  const std::string digest = old ? old->digest : fmt::format("synod:{:016x}", random);
  const std::string fresh = path + ".new";
  std::error_code error;
  std::filesystem::remove(fresh, error);
  SYNOD_TRY(write_new_file(
      fresh, fmt::format("zk://{}@{}{}{}\n", digest, zkclient::servers_text(connect), connect.path,
                         plan.tls.empty() ? "" : "?tls=" + plan.directory + "/tls/server.pem")));
  return machine::publish_file(fresh, path);
}

bool closes_registry(const Result<ClusterFile>& earlier, const UpOptions& options) {
  std::error_code none;
  const bool is_new = !earlier && options.local != access::for_everyone;
  return options.zk.empty() && options.masters > 0 &&
         (is_new || std::filesystem::exists(registry_file(options.directory), none));
}

Status settle_security(const Result<ClusterFile>& earlier, const std::string& directory,
                       bool* secure) {
  if (!earlier || earlier->of_role("coordinator").empty()) {
    return {};
  }
  if (*secure && earlier->tls.empty()) {
    return Error{ErrorCode::invalid_argument,
                 short_path(directory) +
                     " holds a cluster that was created without --secure; use another --dir"};
  }
  *secure = !earlier->tls.empty();
  return {};
}

Status make_secure(const UpPlan& plan, std::uint64_t random) {
  Certificates certificates(plan.directory + "/tls", certificate_days);
  SYNOD_TRY(certificates.open(true));
  // Every task finds this folder by SYNOD_CLUSTER.
  std::error_code error;
  std::filesystem::permissions(certificates.path(""), std::filesystem::perms::owner_all, error);
  if (error) {
    return Error{ErrorCode::io, certificates.path("") + ": " + error.message()};
  }
  for (const Result<bool>& made :
       {certificates.add("server", own_hosts()), certificates.add("client", {}),
        certificates.add_for_browsers("client")}) {
    SYNOD_TRY(made);
  }
  return plan.registry.empty() ? Status() : write_registry(plan.registry, plan, random);
}

}  // namespace synod::cli
