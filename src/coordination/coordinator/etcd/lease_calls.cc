// Leases. Renewals go through the log, so none is acknowledged that a later leader could overlook.
#include <algorithm>

#include "coordination/coordinator/etcd/calls.h"
#include "platform/ports/entropy.h"

namespace synod::coordinator::etcd {
namespace {

constexpr std::int64_t lease_ttl_seconds_min = 2;

Bytes lease_response(const etcdwire::Header& header, keyspace::LeaseId id,
                     std::int64_t ttl_seconds) {
  return etcdwire::respond(header).number(2, id).number(3, ttl_seconds).take();
}

class KeepAliveStream final : public OpenCall {
 public:
  KeepAliveStream(Context& context, const CallPtr& call) : OpenCall(call), context_(context) {}

  void receive(const etcdwire::Message& request) override {
    const keyspace::LeaseId lease = request.number(1);
    ++unanswered_;
    if (context_.edge.planted() == PlantedKeyBug::renewal_not_replicated) {
      return renewed(lease, context_.edge.read([lease](const keyspace::Store& store) {
        keyspace::Outcome outcome;
        outcome.ttl_seconds =
            store.leases().contains(lease) ? store.leases().at(lease).ttl_seconds : 0;
        return outcome;
      }));
    }
    context_.edge.write(
        context_.command(call(), keyspace::RenewLease{lease}),
        scope_.wrap([this, lease](const keyspace::Outcome& outcome) { renewed(lease, outcome); }));
  }

  void received_all() override {
    has_all_ = true;
    if (unanswered_ == 0) {
      call().finish();
    }
  }

 private:
  // An unknown lease is no error: its TTL is 0.
  void renewed(keyspace::LeaseId lease, const keyspace::Outcome& outcome) {
    if (outcome.failure != keyspace::Failure::none &&
        outcome.failure != keyspace::Failure::lease_not_found) {
      return call().fail(outcome.failure);
    }
    call().send(
        lease_response(context_.edge.header(outcome.result.revision), lease, outcome.ttl_seconds));
    if (--unanswered_ == 0 && has_all_) {
      call().finish();
    }
  }

  Context& context_;
  std::size_t unanswered_ = 0;
  bool has_all_ = false;
  ports::Scope scope_;
};

void grant_lease(Context& context, const CallPtr& call, const etcdwire::Message& request) {
  const keyspace::GrantLease grant{request.flag(2) ? request.number(2) : draw_lease_id(context),
                                   std::max(request.number(1), lease_ttl_seconds_min)};
  context.edge.write(context.command(*call, grant), [&context, call](const keyspace::Outcome& o) {
    o.failure != keyspace::Failure::none
        ? call->fail(o.failure)
        : call->answer(
              lease_response(context.edge.header(o.result.revision), o.lease, o.ttl_seconds));
  });
}

void tell_time_to_live(Context& context, const CallPtr& call, keyspace::LeaseId id,
                       bool wants_keys) {
  const Instant now = context.edge.lane().now();
  const std::int64_t left = context.edge.read_shared(
      [&](const Shared& shared) { return shared.lease_clock.seconds_left(id, now); });
  context.answer_from_here(call, [&](const keyspace::Store& store, etcdwire::Writer& out) {
    const auto lease = store.leases().find(id);
    if (lease == store.leases().end()) {
      out.number(2, id).number(3, -1);
      return store.users().check_known(call->caller);
    }
    out.number(2, id).number(3, left).number(4, lease->second.ttl_seconds);
    const keyspace::Failure known = store.users().check_known(call->caller);
    if (!wants_keys || known != keyspace::Failure::none) {
      return known;
    }
    for (const Bytes& key : lease->second.keys) {
      out.sized(5, key);
    }
    return store.check_lease_keys(call->caller, id, keyspace::Access::read);
  });
}

}  // namespace

keyspace::LeaseId draw_lease_id(Context& context) {
  return static_cast<keyspace::LeaseId>(context.edge.lane().entropy().next() >> 1 | 1);
}

std::unique_ptr<OpenCall> open_keep_alive_stream(Context& context, const CallPtr& call) {
  return std::make_unique<KeepAliveStream>(context, call);
}

void serve_lease(Context& context, const CallPtr& call, const etcdwire::Message& request) {
  const keyspace::LeaseId id = request.number(1);
  switch (call->method().id) {
    case etcdwire::MethodId::lease_grant: return grant_lease(context, call, request);
    case etcdwire::MethodId::lease_revoke:
      return context.write_and_answer(call, context.command(*call, keyspace::RevokeLease{id}));
    case etcdwire::MethodId::lease_time_to_live:
      return context.edge.barrier(
          [&context, call, id, wants_keys = request.flag(2)](keyspace::Failure failure) {
            failure != keyspace::Failure::none ? call->fail(failure)
                                               : tell_time_to_live(context, call, id, wants_keys);
          });
    default:
      context.read_and_answer(call, [call](const keyspace::Store& store, etcdwire::Writer& out) {
        for (const auto& [lease_id, lease] : store.leases()) {
          out.sized(2, etcdwire::Writer().number(1, lease_id).take());
        }
        return store.users().check_known(call->caller);
      });
  }
}

}  // namespace synod::coordinator::etcd
