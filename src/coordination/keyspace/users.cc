#include "coordination/keyspace/users.h"

#include <algorithm>
#include <vector>

namespace synod::keyspace {

Failure Users::change(const AuthChange& change) {
  const Failure failure = perform(change);
  revision_ += failure == Failure::none ? 1 : 0;
  return failure;
}

Failure Users::perform(const AuthChange& change) {
  using Kind = AuthChange::Kind;
  if (change.kind == Kind::disable) {
    enabled_ = false;
    token_key_.clear();
    return Failure::none;
  }
  if (change.kind != Kind::enable) {
    return change.kind < Kind::add_role ? change_user(change) : change_role(change);
  }
  const auto root = users_.find(root_name);
  if (root == users_.end()) {
    return Failure::root_user_missing;
  }
  if (!root->second.roles.contains(root_name)) {
    return Failure::root_role_missing;
  }
  if (!enabled_) {
    enabled_ = true;
    token_key_ = change.secret;
  }
  return Failure::none;
}

Failure Users::change_user(const AuthChange& change) {
  using Kind = AuthChange::Kind;
  if (change.kind == Kind::add_user) {
    if (change.user.empty()) {
      return Failure::user_empty;
    }
    const bool added = users_.emplace(change.user, User{change.secret, revision_, {}}).second;
    return added ? Failure::none : Failure::user_exists;
  }
  const bool locks_out = change.kind == Kind::delete_user ||
                         (change.kind == Kind::revoke_role && change.role == root_name);
  if (enabled_ && change.user == root_name && locks_out) {
    return Failure::invalid_auth_change;
  }
  const auto found = users_.find(change.user);
  if (found == users_.end()) {
    return Failure::user_not_found;
  }
  User& user = found->second;
  if (change.kind == Kind::delete_user) {
    users_.erase(found);
  } else if (change.kind == Kind::change_password) {
    user.password_hash = change.secret;
    user.password_stamp = revision_;
  } else if (change.kind == Kind::revoke_role) {
    return user.roles.erase(change.role) != 0 ? Failure::none : Failure::role_not_granted;
  } else if (change.role == root_name || roles_.contains(change.role)) {
    user.roles.insert(change.role);
  } else {
    return Failure::role_not_found;
  }
  return Failure::none;
}

Failure Users::change_role(const AuthChange& change) {
  using Kind = AuthChange::Kind;
  if (change.kind == Kind::add_role) {
    if (change.role.empty()) {
      return Failure::role_empty;
    }
    return roles_.try_emplace(change.role).second ? Failure::none : Failure::role_exists;
  }
  if (change.kind == Kind::delete_role && enabled_ && change.role == root_name) {
    return Failure::invalid_auth_change;
  }
  const auto found = roles_.find(change.role);
  if (found == roles_.end()) {
    return Failure::role_not_found;
  }
  if (change.kind == Kind::revoke_permission) {
    return found->second.erase(change.keys) != 0 ? Failure::none : Failure::permission_not_granted;
  }
  if (change.kind == Kind::delete_role) {
    roles_.erase(found);
    for (auto& [name, user] : users_) {
      user.roles.erase(change.role);
    }
    return Failure::none;
  }
  if (change.keys.key.empty() || change.keys.is_empty()) {
    return Failure::invalid_auth_change;
  }
  found->second[change.keys] = change.access;
  return Failure::none;
}

Failure Users::check_known(const Caller& caller) const {
  if (!enabled_ || caller.is_server) {
    return Failure::none;
  }
  if (caller.user.empty()) {
    return Failure::user_empty;
  }
  const auto found = users_.find(caller.user);
  if (caller.password_stamp == 0) {
    return found == users_.end() ? Failure::permission_denied : Failure::none;
  }
  const bool is_current =
      found != users_.end() && found->second.password_stamp == caller.password_stamp;
  return is_current ? Failure::none : Failure::invalid_token;
}

Failure Users::check_root(const Caller& caller) const {
  const Failure known = check_known(caller);
  if (!enabled_ || caller.is_server || known != Failure::none) {
    return known;
  }
  return users_.at(caller.user).roles.contains(root_name) ? Failure::none
                                                          : Failure::permission_denied;
}

Failure Users::check(const Caller& caller, const KeyRange& keys, Access access) const {
  const Failure as_root = check_root(caller);
  if (as_root != Failure::permission_denied || !users_.contains(caller.user)) {
    return as_root;
  }
  std::vector<const KeyRange*> granted;
  for (const std::string& name : users_.at(caller.user).roles) {
    if (const auto role = roles_.find(name); role != roles_.end()) {
      for (const auto& [range, given] : role->second) {
        if (given == access || given == Access::read_write) {
          granted.push_back(&range);
        }
      }
    }
  }
  std::sort(granted.begin(), granted.end(), [](auto* a, auto* b) { return *a < *b; });
  Bytes covered = keys.key;  // everything from keys.key up to here
  for (const KeyRange* range : granted) {
    if (!range->contains(covered)) {
      continue;
    }
    if (range->is_open()) {
      return Failure::none;
    }
    covered = range->limit();
    if (!keys.reaches(covered)) {
      return Failure::none;
    }
  }
  return Failure::permission_denied;
}

Failure Users::check(const Caller& caller, const Op& op) const {
  if (!enabled_) {
    return Failure::none;
  }
  const auto write = [&](const KeyRange& keys, bool reads_too) {
    const Failure failure = check(caller, keys, Access::write);
    return failure == Failure::none && reads_too ? check(caller, keys, Access::read) : failure;
  };
  if (const auto* range = std::get_if<Range>(&op.request)) {
    return check(caller, range->keys, Access::read);
  }
  if (const auto* put = std::get_if<Put>(&op.request)) {
    return write({put->key, {}}, put->wants_previous);
  }
  if (const auto* remove = std::get_if<Remove>(&op.request)) {
    return write(remove->keys, remove->wants_previous);
  }
  const Txn& txn = std::get<Txn>(op.request);
  Failure failure = check_known(caller);
  for (const Compare& compare : txn.compares) {
    failure = failure == Failure::none ? check(caller, compare.keys, Access::read) : failure;
  }
  for (const std::vector<Op>* branch : {&txn.success, &txn.failure}) {
    for (const Op& child : *branch) {
      failure = failure == Failure::none ? check(caller, child) : failure;
    }
  }
  return failure;
}

Bytes Users::encode() const {
  ByteWriter out;
  out.u8(enabled_ ? 1 : 0);
  out.u64(revision_);
  out.sized(token_key_);
  out.u32(static_cast<std::uint32_t>(users_.size()));
  for (const auto& [name, user] : users_) {
    out.sized(name);
    out.sized(user.password_hash);
    out.u64(user.password_stamp);
    out.u32(static_cast<std::uint32_t>(user.roles.size()));
    for (const std::string& role : user.roles) {
      out.sized(role);
    }
  }
  out.u32(static_cast<std::uint32_t>(roles_.size()));
  for (const auto& [name, role] : roles_) {
    out.sized(name);
    out.u32(static_cast<std::uint32_t>(role.size()));
    for (const auto& [range, access] : role) {
      out.sized(range.key);
      out.sized(range.end);
      out.u8(static_cast<std::uint8_t>(access));
    }
  }
  return out.take();
}

std::optional<Users> Users::decode(ByteView bytes) {
  ByteReader in(bytes);
  Users all;
  all.enabled_ = in.u8() != 0;
  all.revision_ = in.u64();
  all.token_key_ = in.sized();
  for (std::uint32_t n = in.u32(); n > 0 && in.ok(); --n) {
    User& user = all.users_[std::string(in.sized())];
    user.password_hash = in.sized();
    user.password_stamp = in.u64();
    for (std::uint32_t m = in.u32(); m > 0 && in.ok(); --m) {
      user.roles.emplace(in.sized());
    }
  }
  for (std::uint32_t n = in.u32(); n > 0 && in.ok(); --n) {
    Role& role = all.roles_[std::string(in.sized())];
    for (std::uint32_t m = in.u32(); m > 0 && in.ok(); --m) {
      KeyRange range{Bytes(in.sized()), Bytes(in.sized())};
      const std::uint8_t access = in.u8();
      if (access > static_cast<std::uint8_t>(Access::read_write)) {
        return std::nullopt;
      }
      role[std::move(range)] = static_cast<Access>(access);
    }
  }
  return in.done() ? std::optional(std::move(all)) : std::nullopt;
}

}  // namespace synod::keyspace
