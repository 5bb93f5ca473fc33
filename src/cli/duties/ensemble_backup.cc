#include "cli/duties/ensemble_backup.h"

#include <fmt/format.h>

#include <utility>

#include "cli/data/tar_stream.h"
#include "cli/data/volume_client.h"
#include "cli/duties/backup_quota.h"
#include "cli/zk/znode_tree.h"
#include "platform/base/text/strings.h"
#include "platform/ports/entropy.h"
#include "server/config/secret_file.h"

namespace synod::cli {
namespace {

// Earlier releases reject a layout that they do not know.
constexpr char ensemble_member[] = "layout-znodes";
constexpr char unfinished_znode[] = "/.synod-restore";
constexpr char ensembles_route[] = "/synod/v1/ensembles";

// As its super user, whom no ACL stops.
Status connect_to_ensemble(Session& session, const Target& target, const std::string& name,
                           ZnodeTree* tree) {
  const std::string route = fmt::format("{}/{}?credentials=true", ensembles_route, name);
  SYNOD_TRY_ASSIGN(const json::Value found, read_from_scheduler(session, target, route));
  Target members;
  members.coordinators = text::to_strings(text::fields(found["connect"].as_string(), ","));
  if (members.coordinators.empty() || found["credentials"].is_null()) {
    return Error{ErrorCode::busy, "it does not serve: synod ensemble show " + name};
  }
  return tree->connect(members, std::string(found["credentials"].as_string()));
}

// Each has its size before it. An empty one is the end.
Bytes framed_znode(const Bytes& text) {
  ByteWriter size;
  size.u64(text.size());
  return size.take() + text;
}

Status read_saved_znodes(Repository& repository, const Repository::Snapshot& snapshot,
                         const std::function<Status(const json::Value&)>& take) {
  PieceReader stream(repository.read(snapshot, snapshot.member_after(copy_prefix) + ".0"));
  for (;;) {
    SYNOD_TRY_ASSIGN(const ByteView size, stream.take(sizeof(std::uint64_t)));
    SYNOD_TRY_ASSIGN(const ByteView text, stream.take(ByteReader(size).u64()));
    if (text.empty()) {
      return stream.drain();
    }
    SYNOD_TRY_ASSIGN(const json::Value node, parse_own_json(Bytes(text)));
    SYNOD_TRY(take(node));
  }
}

}  // namespace

Result<json::Value> team_ensembles(Session& session, const Target& target) {
  SYNOD_TRY_ASSIGN(const json::Value listed, read_from_scheduler(session, target, ensembles_route));
  json::Value all = json::Value::object();
  for (const json::Value& one : listed["ensembles"].items()) {
    if (!one["deleting"].as_bool()) {
      all.set(one["name"].as_string(), one);
    }
  }
  return all;
}

Result<json::Value> back_up_ensemble(Session& session, const Target& target, Repository& repository,
                                     const std::string& name, const json::Value& quotas) {
  ZnodeTree tree(session, "/");
  SYNOD_TRY(connect_to_ensemble(session, target, name, &tree));
  SYNOD_TRY_ASSIGN(const std::vector<std::string> tops, tree.tops());
  if (std::ranges::contains(tops, unfinished_znode)) {
    return Error{ErrorCode::busy, "its restore has not ended: synod backups restore " + name};
  }
  // One that was created again must not hide the backups that it is waiting for.
  if (tops.empty()) {
    return json::Value::object();
  }
  SYNOD_TRY_ASSIGN(const CopyLimit limit,
                   copy_limit(repository, quotas, "/" + name, {{"/" + name, ensemble_instance}}));
  const std::string id = to_string(session.lane().entropy().uuid());
  std::uint64_t size = 0;
  bool has_ended = false;
  SYNOD_TRY(repository.save_stream(id + ".0", [&]() -> Result<Bytes> {
    if (has_ended) {
      return Bytes();
    }
    SYNOD_TRY_ASSIGN(const json::Value node, tree.read_next());
    has_ended = node.is_null();
    Bytes piece = framed_znode(has_ended ? "" : json::to_string(node));
    size += piece.size();
    return size <= limit.bytes ? Result<Bytes>(std::move(piece))
                               : Error{ErrorCode::full, limit.problem};
  }));
  const Repository::Words members = {ensemble_member, copy_prefix + id,
                                     limit.size_prefix + std::to_string(size)};
  for (const std::string& member : members) {
    SYNOD_TRY(write_secret(repository.path_of(member), member));
  }
  SYNOD_TRY(repository.save(fmt::format("app=/{},instance={}", name, ensemble_instance), members));
  return json::Value::object();
}

Status verify_ensemble(Repository& repository, const Repository::Snapshot& snapshot) {
  return read_saved_znodes(repository, snapshot, [](const json::Value&) { return Status(); });
}

Status restore_ensemble(Session& session, const Target& target, Repository& repository,
                        const Repository::Snapshot& snapshot) {
  const std::string name = snapshot.app.substr(1);
  ZnodeTree tree(session, "/");
  SYNOD_TRY(connect_to_ensemble(session, target, name, &tree));
  SYNOD_TRY_ASSIGN(const std::vector<std::string> tops, tree.tops());
  if (tops.empty()) {
    SYNOD_TRY(tree.write(json::Value::object({{"path", unfinished_znode}})));
  } else if (!std::ranges::contains(tops, unfinished_znode)) {
    return Error{
        ErrorCode::already_exists,
        fmt::format(
            "it has znodes, such as {}, and a restore fills only an empty ensemble. Stop its "
            "clients, run `synod ensemble delete --wipe {}`, and create it again",
            tops.front(), name)};
  }
  for (const std::string& top : tops) {
    SYNOD_TRY(top == unfinished_znode ? Status() : tree.remove(top));
  }
  SYNOD_TRY(read_saved_znodes(repository, snapshot,
                              [&tree](const json::Value& node) { return tree.write(node); }));
  return tree.remove(unfinished_znode);
}

}  // namespace synod::cli
