// Users and roles. Changes are judged when they are applied, so they are ordered with the writes.
#include "coordination/coordinator/etcd/calls.h"
#include "coordination/coordinator/etcd/credentials.h"
#include "platform/json/writer.h"
#include "platform/ports/entropy.h"
#include "platform/ports/submit.h"

namespace synod::coordinator::etcd {
namespace {

using ChangeKind = keyspace::AuthChange::Kind;

constexpr std::size_t hashing_max = 64;
constexpr std::size_t token_key_size = 32;

Bytes random_bytes(Context& context, std::size_t size) {
  ByteWriter out;
  while (out.size() < size) {
    out.u64(context.edge.lane().entropy().next());
  }
  return out.take();
}

template <typename Work, typename Done>
void hash_elsewhere(Context& context, const CallPtr& call, Work work, Done done) {
  if (context.hashing >= hashing_max) {
    return call->fail(keyspace::Failure::too_many_requests);
  }
  ++context.hashing;
  // The call stays on this Lane: the task may be destroyed on the other.
  const std::uint64_t id = context.keep(std::make_unique<OpenCall>(call)).id;
  ports::submit(context.edge.lane(), context.slow, std::move(work),
                context.scope.wrap([&context, id, weak = std::weak_ptr(call),
                                    done = std::move(done)](const auto& result) mutable {
                  --context.hashing;
                  if (context.find(id) != nullptr) {
                    done(weak.lock(), result);
                  }
                }));
}

void change_users(Context& context, const CallPtr& call, const keyspace::AuthChange& change) {
  context.edge.write(context.command(*call, change), [&context, call, user = change.user,
                                                      role = change.role](const auto& outcome) {
    const bool succeeded = outcome.failure == keyspace::Failure::none;
    if (context.audits) {
      context.edge.lane().log().info(
          "audit", "user={}\toperation=etcd{}\tof_user={}\trole={}\tresult={}",
          json::quote(call->caller.user), call->method().name(), json::quote(user),
          json::quote(role), succeeded ? "success" : "failure");
    }
    succeeded ? call->answer(etcdwire::respond(context.edge.header()).take())
              : call->fail(outcome.failure);
  });
}

void set_password(Context& context, const CallPtr& call, const etcdwire::Message& request) {
  const bool adds = call->method().id == etcdwire::MethodId::user_add;
  keyspace::AuthChange change{adds ? ChangeKind::add_user : ChangeKind::change_password,
                              request.bytes(1)};
  if (!request.bytes(adds ? 4 : 3).empty()) {
    return call->fail({12, "hashedPassword is not supported: send the password"});
  }
  if (adds && request.message(3).value_or(etcdwire::Message()).flag(1)) {  // no_password
    return change_users(context, call, change);
  }
  std::string password = request.bytes(2);
  if (password.empty() || !is_usable_password(password)) {
    return call->fail({3, "a password has 1 to 72 bytes, none of them zero"});
  }
  // Before the work of hashing; apply checks again.
  const keyspace::Failure denied = context.edge.read(
      [&](const keyspace::Store& store) { return store.users().check_root(call->caller); });
  if (denied != keyspace::Failure::none) {
    return call->fail(denied);
  }
  hash_elsewhere(
      context, call,
      [password = std::move(password), salt = random_bytes(context, password_salt_size)] {
        return hash_password(password, salt);
      },
      [&context, change = std::move(change)](const CallPtr& same, const std::string& hash) mutable {
        change.secret = hash;
        hash.empty() ? same->fail({13, "the system's libcrypt does not support bcrypt"})
                     : change_users(context, same, change);
      });
}

void check_password(Context& context, const CallPtr& call, const std::string& name,
                    const std::string& password) {
  keyspace::Users::User user;
  const Bytes key = context.edge.read([&](const keyspace::Store& store) {
    if (const auto found = store.users().users().find(name); found != store.users().users().end()) {
      user = found->second;
    }
    return store.users().token_key();
  });
  if (key.empty()) {
    return call->fail(keyspace::Failure::auth_not_enabled);
  }
  hash_elsewhere(
      context, call,
      [password, hash = user.password_hash] { return password_matches(password, hash); },
      [&context, key, caller = keyspace::Caller{name, user.password_stamp}](const CallPtr& same,
                                                                            bool matches) {
        if (!matches) {
          return same->fail(keyspace::Failure::auth_failed);
        }
        const std::string token = issue_token(key, caller, context.token_expiry());
        same->answer(etcdwire::respond(context.edge.header()).bytes(2, token).take());
      });
}

// Users may see themselves and their own roles.
keyspace::Failure show_user(const keyspace::Users& users, const keyspace::Caller& caller,
                            const std::string& name, etcdwire::Writer& out) {
  const auto denied = name == caller.user ? users.check_known(caller) : users.check_root(caller);
  const auto found = users.users().find(name);
  if (denied != keyspace::Failure::none || found == users.users().end()) {
    return denied != keyspace::Failure::none ? denied : keyspace::Failure::user_not_found;
  }
  for (const std::string& role : found->second.roles) {
    out.sized(2, role);
  }
  return keyspace::Failure::none;
}

keyspace::Failure show_role(const keyspace::Users& users, const keyspace::Caller& caller,
                            const std::string& name, etcdwire::Writer& out) {
  const auto self = users.users().find(caller.user);
  const bool is_own = self != users.users().end() && self->second.roles.contains(name);
  const auto denied = is_own ? users.check_known(caller) : users.check_root(caller);
  const auto found = users.roles().find(name);
  if (denied != keyspace::Failure::none || found == users.roles().end()) {
    return denied != keyspace::Failure::none ? denied : keyspace::Failure::role_not_found;
  }
  for (const auto& [keys, access] : found->second) {
    out.sized(2, etcdwire::encode_permission(keys, access));
  }
  return keyspace::Failure::none;
}

keyspace::Failure show_users(const keyspace::Users& users, const Call& call,
                             const std::string& name, etcdwire::Writer& out) {
  const auto list = [&](const auto& all) {
    for (const auto& one : all) {
      out.sized(2, one.first);
    }
    return users.check_root(call.caller);
  };
  switch (call.method().id) {
    case etcdwire::MethodId::user_get: return show_user(users, call.caller, name, out);
    case etcdwire::MethodId::role_get: return show_role(users, call.caller, name, out);
    case etcdwire::MethodId::user_list: return list(users.users());
    case etcdwire::MethodId::role_list: return list(users.roles());
    default:
      out.flag(2, users.enabled()).varint(3, users.revision());
      return keyspace::Failure::none;
  }
}

void grant_permission(Context& context, const CallPtr& call, const etcdwire::Message& request) {
  const auto grant = etcdwire::decode_permission(request.bytes(1), request.message(2));
  grant.has_value() ? change_users(context, call, *grant)
                    : call->fail(keyspace::Failure::permission_not_given);
}

}  // namespace

void serve_auth(Context& context, const CallPtr& call, const etcdwire::Message& request) {
  using etcdwire::MethodId;
  const std::string name = request.bytes(1);
  const auto change = [&](const keyspace::AuthChange& c) { change_users(context, call, c); };
  switch (call->method().id) {
    case MethodId::auth_enable:
      return change({.kind = ChangeKind::enable, .secret = random_bytes(context, token_key_size)});
    case MethodId::auth_disable: return change({ChangeKind::disable});
    case MethodId::user_add:
    case MethodId::user_change_password: return set_password(context, call, request);
    case MethodId::user_delete: return change({ChangeKind::delete_user, name});
    case MethodId::user_grant_role: return change({ChangeKind::grant_role, name, request.bytes(2)});
    case MethodId::user_revoke_role:
      return change({ChangeKind::revoke_role, name, request.bytes(2)});
    case MethodId::role_add: return change({.kind = ChangeKind::add_role, .role = name});
    case MethodId::role_delete: return change({.kind = ChangeKind::delete_role, .role = name});
    case MethodId::role_grant_permission: return grant_permission(context, call, request);
    case MethodId::role_revoke_permission:
      return change({.kind = ChangeKind::revoke_permission,
                     .role = name,
                     .keys = {request.bytes(2), request.bytes(3)}});
    case MethodId::authenticate:
      return context.edge.barrier(
          call->task_namespace(),
          [&context, call, name, password = request.bytes(2)](keyspace::Failure failure) {
            failure != keyspace::Failure::none ? call->fail(failure)
                                               : check_password(context, call, name, password);
          });
    default:
      context.read_and_answer(call, [call, name](const keyspace::Store& s, etcdwire::Writer& out) {
        return show_users(s.users(), *call, name, out);
      });
  }
}

}  // namespace synod::coordinator::etcd
