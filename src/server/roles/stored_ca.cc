#include "server/roles/stored_ca.h"

#include "coordination/coordinator/journal/offline.h"
#include "orchestration/rights/keeper.h"
#include "server/config/secret_file.h"
#include "server/node/issuer.h"
#include "server/node/standing.h"

namespace synod::cli {

Result<std::optional<CaRecord>> read_stored_ca(ports::Disk& disk, const NodePaths& paths,
                                               const std::string& path) {
  const auto found =
      coordinator::replay(disk, {paths.data + "/log", paths.data + "/snapshots"}, {});
  const znode::Node* node =
      found ? found->state.tree().find(path + rights::records_path + "/" + ca_node) : nullptr;
  if (node == nullptr) {
    return std::optional<CaRecord>();
  }
  SYNOD_TRY_ASSIGN(CaRecord record, decode_ca_record(std::string(node->data())));
  return std::optional(std::move(record));
}

Status extend_own_certificate(ports::Disk& disk, const NodePaths& paths, const std::string& path,
                              WallTime now) {
  SYNOD_TRY_ASSIGN(const auto chain, machine::read_certificates(paths.certificate));
  if (chain.empty() || !is_out_of_date(chain.front(), now)) {
    return {};
  }
  SYNOD_TRY_ASSIGN(const std::optional<CaRecord> record, read_stored_ca(disk, paths, path));
  if (!record) {
    return Error{ErrorCode::not_found, "the cluster's CA cannot be read from " + paths.data};
  }
  SYNOD_TRY_ASSIGN(const machine::KeyPair pair, machine::make_key());
  const Issuer issuer{*record, read_secret(paths.login), now};
  SYNOD_TRY_ASSIGN(const std::string extended, issuer.extend(chain.front(), pair.public_key));
  // The file's own CAs and revocations stay: the log's last entries may never have been committed.
  return install_renewed(paths.certificate, chain.front().key_id, {}, {extended, pair.key});
}

}  // namespace synod::cli
