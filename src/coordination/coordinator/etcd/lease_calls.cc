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
    context_.write(
        call(), context_.command(call(), keyspace::RenewLease{lease}),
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
  context.write(*call, context.command(*call, grant), [&context, call](const keyspace::Outcome& o) {
    o.failure != keyspace::Failure::none
        ? call->fail(o.failure)
        : call->answer(
              lease_response(context.edge.header(o.result.revision), o.lease, o.ttl_seconds));
  });
}

// A response with a list of any length. What changes between its slices may be listed or not.
struct LeaseListing {
  etcdwire::Writer out;
  keyspace::Failure failure = keyspace::Failure::none;
};

// `step` adds a slice and returns true after the last one.
template <typename Step>
void answer_listing(Context& context, const CallPtr& call, std::size_t items, const Step& step) {
  constexpr std::size_t item_bytes = 64;
  const auto begin = [&context, call, step] {
    const auto listing = std::make_shared<LeaseListing>();
    context.in_slices(
        call,
        [&context, call, listing, step = step](const keyspace::Store& store) mutable {
          listing->failure = store.users().check_known(call->caller);
          if (listing->out.size() == 0) {
            listing->out = etcdwire::respond(context.edge.header(store.history().revision()));
          }
          return listing->failure != keyspace::Failure::none || step(store, *listing);
        },
        [call, listing] {
          listing->failure != keyspace::Failure::none ? call->fail(listing->failure)
                                                      : call->answer(listing->out.take());
        });
  };
  items <= keys_in_a_hold ? call->when_may_answer(items * item_bytes, begin)
                          : call->when_may_list(items * item_bytes, begin);
}

void tell_time_to_live(Context& context, const CallPtr& call, keyspace::LeaseId id,
                       bool wants_keys) {
  const Instant now = context.edge.lane().now();
  const std::int64_t left = context.edge.read_shared(
      [&](const Shared& shared) { return shared.lease_clock.seconds_left(id, now); });
  const std::size_t items = context.edge.read([&](const keyspace::Store& store) {
    return wants_keys && store.leases().contains(id) ? store.leases().at(id).keys.size() : 0;
  });
  const auto step = [=, &context, next = Bytes()](const keyspace::Store& store,
                                                  LeaseListing& listing) mutable {
    const auto lease = store.leases().find(id);
    if (lease == store.leases().end()) {
      listing.out = etcdwire::respond(context.edge.header(store.history().revision()));
      listing.out.number(2, id).number(3, -1);
      return true;
    }
    if (next.empty()) {
      listing.out.number(2, id).number(3, left).number(4, lease->second.ttl_seconds);
    }
    if (!wants_keys) {
      return true;
    }
    listing.failure = store.check_lease_keys(call->caller, id, keyspace::Access::read);
    const std::set<Bytes>& keys = lease->second.keys;
    auto key = keys.lower_bound(next);
    for (std::size_t budget = keys_in_a_hold; key != keys.end() && budget > 0; ++key) {
      keyspace::spend(budget, key->size());
      listing.out.sized(5, *key);
    }
    next = key == keys.end() ? Bytes() : *key;
    return key == keys.end() || listing.failure != keyspace::Failure::none;
  };
  answer_listing(context, call, items, step);
}

void list_leases(Context& context, const CallPtr& call) {
  const std::size_t items =
      context.edge.read([](const keyspace::Store& store) { return store.leases().size(); });
  const auto step = [next = INT64_MIN](const keyspace::Store& store,
                                       LeaseListing& listing) mutable {
    auto lease = store.leases().lower_bound(next);
    for (std::size_t n = 0; lease != store.leases().end() && n < keys_in_a_hold; ++lease, ++n) {
      listing.out.sized(2, etcdwire::Writer().number(1, lease->first).take());
    }
    next = lease == store.leases().end() ? next : lease->first;
    return lease == store.leases().end();
  };
  answer_listing(context, call, items, step);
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
          call->task_namespace(),
          [&context, call, id, wants_keys = request.flag(2)](keyspace::Failure failure) {
            failure != keyspace::Failure::none ? call->fail(failure)
                                               : tell_time_to_live(context, call, id, wants_keys);
          });
    default:
      context.edge.barrier(call->task_namespace(), [&context, call](keyspace::Failure failure) {
        failure != keyspace::Failure::none ? call->fail(failure) : list_leases(context, call);
      });
  }
}

}  // namespace synod::coordinator::etcd
