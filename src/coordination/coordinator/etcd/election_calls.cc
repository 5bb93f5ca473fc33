// Lock and Election: the recipe of etcd's concurrency package, run for the client, and compatible
// with clients that run it themselves. Each contender puts NAME/LEASE; the oldest key wins, and
// each waits for the one before it.
#include <fmt/format.h>

#include "coordination/coordinator/etcd/calls.h"

namespace synod::coordinator::etcd {
namespace {

constexpr std::int64_t default_lease_seconds = 60;

// The oldest key of the name, or the youngest that is older than `before`.
keyspace::Op contender_of(const Bytes& name, keyspace::Revision before = 0) {
  return {keyspace::Range{
      .keys = keyspace::KeyRange::prefix(name + "/"),
      .limit = 1,
      .order = before == 0 ? keyspace::SortOrder::ascend : keyspace::SortOrder::descend,
      .target = keyspace::SortTarget::created,
      .created_max = before == 0 ? 0 : before - 1}};
}

keyspace::Txn if_created(const Bytes& key, keyspace::Revision revision, keyspace::Op then) {
  keyspace::Txn txn;
  txn.compares.push_back({.target = keyspace::Compare::Target::created,
                          .keys = {key, {}},
                          .number = revision,
                          .value = {}});
  txn.success.push_back(std::move(then));
  return txn;
}

// Any number of keys may lie below a name.
void read_contenders(Context& context, Call& call, keyspace::Op op,
                     UniqueFunction<void(keyspace::Outcome)> done) {
  context.read(call.shared_from_this(),
               std::make_unique<keyspace::Read>(call.caller, std::move(op)), std::move(done));
}

class Contender final : public OpenCall, Watcher {
 public:
  Contender(Context& context, const CallPtr& call, const etcdwire::Message& request)
      : OpenCall(call),
        context_(context),
        name_(request.bytes(1)),
        lease_(request.number(2)),
        value_(request.bytes(3)) {}
  ~Contender() override { context_.watches.remove(watch_); }

  void start() {
    if (lease_ != 0) {
      return enter();
    }
    lease_ = draw_lease_id(context_);
    write(keyspace::GrantLease{lease_, default_lease_seconds}, [this](const auto&) { enter(); });
  }

  // Whoever gives up leaves the queue. It is ordered behind the put, if that is still under way.
  void ended() override {
    if (!has_won_ && !key_.empty() && !was_there_) {
      context_.write(call(), context_.command(call(), keyspace::Op{keyspace::Remove{{key_, {}}}}),
                     [](const keyspace::Outcome&) {});
    }
  }

 private:
  template <typename Request, typename Then>
  void write(Request request, Then then) {
    context_.write(call(), context_.command(call(), std::move(request)),
                   scope_.wrap([this, then](const keyspace::Outcome& outcome) {
                     outcome.failure != keyspace::Failure::none ? fail(outcome.failure)
                                                                : then(outcome.result);
                   }));
  }

  // etcd passes on its own errors with the code Unknown.
  void fail(keyspace::Failure failure) {
    etcdwire::WireError error = etcdwire::error_of(failure);
    error.code = failure == keyspace::Failure::lease_not_found ? 2 : error.code;
    call().fail(error);
  }

  void enter() {
    key_ = fmt::format("{}/{:x}", name_, lease_);
    const keyspace::Op put{keyspace::Put{key_, value_, lease_}};
    keyspace::Txn txn = if_created(key_, 0, put);
    txn.failure.push_back({keyspace::Range{.keys = {key_, {}}}});
    if (call().method().id == etcdwire::MethodId::campaign) {
      txn.failure.push_back(put);
    }
    // Until it is known: a key that this call did not make may be holding the lock.
    was_there_ = context_.edge.read(
        [this](const keyspace::Store& store) { return store.history().newest(key_) != nullptr; });
    write(keyspace::Op{std::move(txn)}, [this](const keyspace::OpResult& result) {
      was_there_ = !result.succeeded;
      created_ = result.succeeded ? result.revision : result.children[0].records[0]->created;
      look_soon();
    });
  }

  void look_soon() {
    context_.watches.remove(std::exchange(watch_, 0));
    context_.edge.barrier(call().task_namespace(), scope_.wrap([this](keyspace::Failure failure) {
      failure != keyspace::Failure::none ? fail(failure) : look();
    }));
  }

  void look() {
    read_contenders(context_, call(), {if_created(key_, created_, contender_of(name_, created_))},
                    scope_.wrap([this](const keyspace::Outcome& seen) { win_or_wait(seen); }));
  }

  void win_or_wait(const keyspace::Outcome& seen) {
    if (seen.failure != keyspace::Failure::none || !seen.result.succeeded) {
      return fail(seen.failure != keyspace::Failure::none ? seen.failure
                                                          : keyspace::Failure::session_expired);
    }
    if (const auto& before = seen.result.children[0].records; !before.empty()) {
      watch_ = context_.watches.add(*this, {before[0]->key, {}}, seen.result.revision + 1);
      return;
    }
    has_won_ = call().is_open();
    etcdwire::Writer leader;
    leader.bytes(1, name_).bytes(2, key_).number(3, created_).number(4, lease_);
    const bool is_lock = call().method().id == etcdwire::MethodId::lock;
    call().answer(etcdwire::respond(context_.edge.header(seen.result.revision))
                      .sized(2, is_lock ? key_ : leader.take())
                      .take());
  }

  void deliver(const std::vector<keyspace::Event>&, keyspace::Revision) override { look_soon(); }
  void deliver_large(keyspace::Revision) override { look_soon(); }
  void compacted(keyspace::Revision) override { look_soon(); }

  Context& context_;
  const Bytes name_;
  keyspace::LeaseId lease_;
  const Bytes value_;
  Bytes key_;
  keyspace::Revision created_ = 0;
  Watches::Id watch_ = 0;
  bool was_there_ = false;
  bool has_won_ = false;
  ports::Scope scope_;
};

class Observer final : public OpenCall, Watcher {
 public:
  Observer(Context& context, const CallPtr& call, Bytes name)
      : OpenCall(call), context_(context), name_(std::move(name)) {}
  ~Observer() override { context_.watches.remove(watch_); }

  void start() { tell_leader(0); }

 private:
  bool has_room() const override { return revisions_.empty() && call().has_room(); }
  void compacted(keyspace::Revision) override { start(); }
  void deliver_large(keyspace::Revision revision) override { tell_leader(revision); }
  void deliver(const std::vector<keyspace::Event>& events, keyspace::Revision) override {
    keyspace::Revision last = 0;
    for (const keyspace::Event& event : events) {
      if (std::exchange(last, event.record->modified) != event.record->modified) {
        tell_leader(last);
      }
    }
  }

  // The leader at the revision, if that is news. 0: the newest, from which on it watches.
  void tell_leader(keyspace::Revision revision) {
    revisions_.push_back(revision);
    if (revisions_.size() == 1) {
      read_next();
    }
  }

  void read_next() {
    if (revisions_.empty()) {
      return context_.watches.run_soon();
    }
    keyspace::Op op = contender_of(name_);
    if (revisions_.front() != 0) {
      std::get<keyspace::Range>(op.request).revision =
          context_.edge.read([this](const keyspace::Store& store) {
            return std::max(revisions_.front(), store.history().compacted());
          });
    }
    read_contenders(context_, call(), std::move(op),
                    scope_.wrap([this](const keyspace::Outcome& seen) { tell(seen); }));
  }

  void tell(const keyspace::Outcome& seen) {
    if (seen.failure != keyspace::Failure::none) {
      return seen.failure == keyspace::Failure::compacted ? read_next() : call().fail(seen.failure);
    }
    if (const auto& found = seen.result.records; !found.empty() && found[0]->hash != told_) {
      told_ = found[0]->hash;
      etcdwire::Writer out = etcdwire::respond(context_.edge.header(seen.result.revision));
      etcdwire::write_record(out, 2, *found[0]);
      call().send(out.take());
    }
    if (revisions_.front() == 0) {
      call().begin_stream();
      watch_ = context_.watches.add(*this, keyspace::KeyRange::prefix(name_ + "/"),
                                    seen.result.revision + 1);
    }
    context_.edge.lane().after(Duration(), scope_.wrap([this] {
      revisions_.pop_front();
      read_next();
    }));
  }

  Context& context_;
  const Bytes name_;
  Watches::Id watch_ = 0;
  std::uint64_t told_ = 0;                    // the hash of the record
  std::deque<keyspace::Revision> revisions_;  // the first is being read
  ports::Scope scope_;
};

void answer_leader(Context& context, const CallPtr& call, const Bytes& name) {
  read_contenders(context, *call, contender_of(name), [&context, call](keyspace::Outcome seen) {
    if (seen.failure != keyspace::Failure::none || seen.result.records.empty()) {
      return call->fail(seen.failure != keyspace::Failure::none
                            ? seen.failure
                            : keyspace::Failure::election_no_leader);
    }
    const std::size_t size = etcdwire::records_size(seen.result);
    call->when_may_answer(size, [&context, call, result = std::move(seen.result)] {
      etcdwire::Writer out = etcdwire::respond(context.edge.header(result.revision));
      etcdwire::write_record(out, 2, *result.records[0]);
      call->answer(out.take());
    });
  });
}

// Proclaim and Resign.
void act_as_leader(Context& context, const CallPtr& call, const etcdwire::Message& request) {
  const std::optional<etcdwire::Message> leader = request.message(1);
  if (!leader.has_value()) {
    return call->fail(keyspace::Failure::leader_key_missing);
  }
  const Bytes key = leader->bytes(2);
  if (call->method().id == etcdwire::MethodId::resign) {
    const keyspace::Op op{if_created(key, leader->number(3), {keyspace::Remove{{key, {}}}})};
    return context.write_and_answer(call, context.command(*call, op));
  }
  const keyspace::Op op{if_created(key, leader->flag(3) ? leader->number(3) : -1,
                                   {keyspace::Put{key, request.bytes(2), leader->number(4)}})};
  context.write(*call, context.command(*call, op), [&context, call](const keyspace::Outcome& o) {
    if (o.failure != keyspace::Failure::none || !o.result.succeeded) {
      return call->fail(o.failure != keyspace::Failure::none
                            ? o.failure
                            : keyspace::Failure::election_not_leader);
    }
    call->answer(etcdwire::respond(context.edge.header(o.result.revision)).take());
  });
}

template <typename Kind, typename Argument>
void start_call(Context& context, const CallPtr& call, const Argument& argument) {
  auto made = std::make_unique<Kind>(context, call, argument);
  Kind& started = *made;
  context.keep(std::move(made));
  started.start();
}

}  // namespace

void serve_election(Context& context, const CallPtr& call, const etcdwire::Message& request) {
  using etcdwire::MethodId;
  const Bytes name = request.bytes(1);
  switch (call->method().id) {
    case MethodId::lock:
    case MethodId::campaign: return start_call<Contender>(context, call, request);
    case MethodId::observe: return start_call<Observer>(context, call, name);
    case MethodId::unlock:
      return context.write_and_answer(
          call, context.command(*call, keyspace::Op{keyspace::Remove{{name, {}}}}));
    case MethodId::leader:
      return context.edge.barrier(
          call->task_namespace(), [&context, call, name](keyspace::Failure failure) {
            failure != keyspace::Failure::none ? call->fail(failure)
                                               : answer_leader(context, call, name);
          });
    default: act_as_leader(context, call, request);
  }
}

}  // namespace synod::coordinator::etcd
