#include "cli/cluster/stored_cluster.h"

#include <vector>

#include "coordination/coordinator/zookeeper/authentication.h"
#include "orchestration/rights/keeper.h"
#include "platform/access/records.h"
#include "platform/access/validity.h"

namespace synod::cli {
namespace {

std::vector<std::string> child_names(const znode::State& state, const std::string& path) {
  std::vector<std::string> names;
  const znode::Node* node = state.tree().find(path);
  if (const znode::ChildList* children = node == nullptr ? nullptr : node->children()) {
    for (znode::ChildList::Place at; children->at(at) != nullptr; at = children->next(at)) {
      names.emplace_back(children->at(at)->name());
    }
  }
  return names;
}

}  // namespace

bool StoredCluster::is_open_to(const std::string& login) const {
  return logins.empty() || logins.contains(coordinator::digest_identity(login));
}

StoredCluster stored_cluster(const znode::State& state, const std::string& path) {
  StoredCluster stored;
  const std::string rights = path + rights::records_path;
  stored.has_masters = state.tree().find(path + ".synod") != nullptr;
  for (const std::string& closed : {rights, path + ".synod"}) {
    const znode::Node* node = state.tree().find(closed);
    for (const auto& entry : node == nullptr ? zkwire::AclList() : *state.tree().acl_of(*node)) {
      if (entry.id.scheme == "digest") {
        stored.logins.insert(entry.id.id);
      }
    }
  }
  for (const std::string& name : child_names(state, rights + "/sealed")) {
    stored.key_ids.insert(name.substr(name.rfind('.') + 1));
  }
  for (const std::string& name : child_names(state, path + ".services")) {
    stored.apps += name.starts_with('@') ? 0 : 1;
    stored.jobs += name.starts_with("@job.") ? 1 : 0;
  }
  stored.users = child_names(state, rights + "/names").size();
  stored.tokens = child_names(state, rights + "/tokens").size();
  stored.secrets = child_names(state, rights + "/secrets").size();
  return stored;
}

namespace {

// The super user's, in a new session.
znode::Command command_of_super(znode::State& state, const znode::BatchHeader& header) {
  constexpr std::uint32_t minter = UINT32_MAX;  // no server's
  constexpr std::size_t password_size = 16;
  znode::Command command;
  command.session = SessionId(state.highest_session_of(minter) + 1);
  command.request = znode::CreateSession{minter, 1000, Bytes(password_size, '\0'), 1};
  command.generation = state.apply(header, command).outcome.generation;
  command.identities = {{"super", ""}};
  return command;
}

}  // namespace

Status replace_data(znode::State& state, const std::string& node, const Bytes& data, WallTime now) {
  // The parent's ACL may name any scheme.
  const znode::Switches schemes{.scheme_sasl = true, .scheme_x509 = true, .scheme_synod = true};
  const znode::BatchHeader header{now, znode::rules_version_max, schemes};
  znode::Command command = command_of_super(state, header);
  command.sequence = Sequence(command.sequence.value() + 1);
  const znode::Node* parent = state.tree().find(node.substr(0, node.rfind('/')));
  command.request =
      state.tree().find(node) == nullptr && parent != nullptr
          ? znode::ClientWrite{zkwire::OpCode::create,
                               zkwire::CreateRequest{node, data, *state.tree().acl_of(*parent)}}
          : znode::ClientWrite{zkwire::OpCode::set_data, zkwire::SetDataRequest{node, data, -1}};
  state.apply(header, command);
  const znode::Node* written = state.tree().find(node);
  return written != nullptr && written->data() == data
             ? Status()
             : Error{ErrorCode::internal, node + " cannot be changed in the state"};
}

Result<bool> suspend_credentials(znode::State& state, const std::string& path, WallTime now) {
  const std::string rights = path + rights::records_path + "/";
  access::Book book;
  std::vector<std::string> records = {"state", access::revoked_certificates_node};
  for (const std::string& hash : child_names(state, rights + "tokens")) {
    records.push_back("tokens/" + hash);
  }
  for (const std::string& record : records) {
    if (const znode::Node* node = state.tree().find(rights + record)) {
      static_cast<void>(access::take_record(&book, record, node->data()));  // as servers do
    }
  }
  if (book.state != access::State::on) {
    return false;
  }
  // The old cluster's clocks may have been ahead of this one.
  std::int64_t newest_ms = now.millis;
  for (const auto& [hash, token] : book.tokens) {
    newest_ms = std::max(newest_ms, token.made_ms);
  }
  book.revoked_certificates[access::restored_credentials] = newest_ms / 1000;
  SYNOD_TRY(replace_data(state, rights + access::revoked_certificates_node,
                         access::record_of_revoked(book.revoked_certificates), now));
  return true;
}

Status forget_agents(znode::State& state, const std::string& path, WallTime now) {
  const znode::BatchHeader header{now, znode::rules_version_max, {}};
  znode::Command command = command_of_super(state, header);
  const std::string agents = path + ".synod/agents/";
  for (const std::string& bucket : child_names(state, path + ".synod/agents")) {
    command.sequence = Sequence(command.sequence.value() + 1);
    command.request =
        znode::ClientWrite{zkwire::OpCode::remove, zkwire::PathVersionRequest{agents + bucket, -1}};
    state.apply(header, command);
    if (state.tree().find(agents + bucket) != nullptr) {
      return Error{ErrorCode::internal, "the former agents cannot be removed from the state"};
    }
  }
  return {};
}

}  // namespace synod::cli
