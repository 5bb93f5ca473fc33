// MemberList, Status, Alarm, Hash, HashKV, Defragment, and gRPC's health check.
#include <fmt/format.h>

#include "coordination/coordinator/etcd/calls.h"

namespace synod::coordinator::etcd {
namespace {

constexpr std::int64_t alarm_no_space = 1;
// The alarm is the ensemble's. etcd's tools pass this back when they clear it.
constexpr std::int64_t alarm_member = 1;

void tell_status(Context& context, const CallPtr& call) {
  const ClusterView view = context.edge.read_shared([](const Shared& s) { return s.view; });
  context.answer_from_here(call, [&context, call, view](const keyspace::Store& store,
                                                        etcdwire::Writer& out) {
    const auto size = static_cast<std::int64_t>(store.size_bytes());
    out.bytes(2, etcdwire::server_version)
        .number(3, size)
        .number(4, view.serving ? view.leader.value() : 0)
        .varint(5, view.last.value())
        .varint(6, context.edge.header().term)
        .varint(7, view.applied.value())
        .bytes(8, view.serving ? "" : etcdwire::error_of(keyspace::Failure::no_leader).text)
        .bytes(8, store.no_space() ? fmt::format("memberID:{} alarm:NOSPACE", alarm_member) : "")
        .number(9, size)
        .flag(10, view.observes)
        .bytes(11, etcdwire::cluster_version)
        .varint(12, context.options.quota_bytes.value_or(0));
    return store.users().check_known(call->caller);
  });
}

void write_alarm(etcdwire::Writer& out) {
  out.sized(2, etcdwire::Writer().number(1, alarm_member).number(2, alarm_no_space).take());
}

void serve_alarm(Context& context, const CallPtr& call, const etcdwire::Message& request) {
  constexpr std::int64_t activate = 1;
  constexpr std::int64_t deactivate = 2;
  const std::int64_t action = request.number(1);
  if (action == 0) {
    return context.read_and_answer(call, [call](const keyspace::Store& s, etcdwire::Writer& out) {
      if (s.no_space()) {
        write_alarm(out);
      }
      return s.users().check_known(call->caller);
    });
  }
  if ((action != activate && action != deactivate) || request.number(3) != alarm_no_space) {
    return call->fail({12, "Alarm: only NOSPACE can be activated or deactivated"});
  }
  context.edge.write(context.command(*call, keyspace::SetAlarm{action == activate}),
                     [&context, call](const keyspace::Outcome& outcome) {
                       etcdwire::Writer out = etcdwire::respond(context.edge.header());
                       write_alarm(out);
                       outcome.failure != keyspace::Failure::none ? call->fail(outcome.failure)
                                                                  : call->answer(out.take());
                     });
}

// Equal on equal replicas; not the number that etcd computes for the same keys.
void tell_hash(Context& context, const CallPtr& call, keyspace::Revision wanted) {
  context.read_and_answer(call, [call, wanted](const keyspace::Store& s, etcdwire::Writer& out) {
    const keyspace::History& history = s.history();
    const keyspace::Failure denied = s.users().check_root(call->caller);
    if (denied != keyspace::Failure::none || history.check_readable(wanted) != denied) {
      return denied != keyspace::Failure::none ? denied : history.check_readable(wanted);
    }
    const keyspace::Revision revision = wanted > 0 ? wanted : history.revision();
    out.varint(2, history.digest(revision) & 0xffffffff);
    if (call->method().id == etcdwire::MethodId::hash_kv) {
      out.number(3, history.compacted() == 0 ? -1 : history.compacted()).number(4, revision);
    }
    return keyspace::Failure::none;
  });
}

}  // namespace

void serve_maintenance(Context& context, const CallPtr& call, const etcdwire::Message& request) {
  using etcdwire::MethodId;
  switch (call->method().id) {
    case MethodId::member_list:
      if (!request.flag(1)) {
        return list_members(context, call);
      }
      return context.edge.barrier(
          call->task_namespace(), [&context, call](keyspace::Failure failure) {
            failure != keyspace::Failure::none ? call->fail(failure) : list_members(context, call);
          });
    case MethodId::member_add:
    case MethodId::member_remove:
    case MethodId::member_update:
    case MethodId::member_promote: return serve_member_change(context, call, request);
    case MethodId::move_leader: return serve_move_leader(context, call, request);
    case MethodId::status: return tell_status(context, call);
    case MethodId::alarm: return serve_alarm(context, call, request);
    case MethodId::hash:
    case MethodId::hash_kv: return tell_hash(context, call, request.number(1));
    case MethodId::health: {
      const bool serving = context.edge.read_shared([](const Shared& s) { return s.view.serving; });
      return call->answer(etcdwire::Writer().number(1, serving ? 1 : 2).take());
    }
    default:  // Defragment: compaction has freed the memory already, and there is no file
      context.answer_from_here(call, [call](const keyspace::Store& store, etcdwire::Writer&) {
        return store.users().check_root(call->caller);
      });
  }
}

}  // namespace synod::coordinator::etcd
