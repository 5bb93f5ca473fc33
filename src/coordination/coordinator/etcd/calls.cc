#include "coordination/coordinator/etcd/calls.h"

#include "coordination/coordinator/config/workloads.h"

namespace synod::coordinator::etcd {

Context::Context(KeyEdgePorts ports, ports::Lane& slow_lane, EtcdKeys the_options,
                 const ClientAuth& auth, bool the_audit)
    : options(std::move(the_options)),
      audits(the_audit),
      slow(slow_lane),
      output(std::make_shared<OutputBudget>(ports.lane)),
      budgets(NamespaceQuotas(auth.rights, {.key_bytes = options.quota_bytes.value_or(0)},
                              admits_workloads(auth))),
      edge(std::move(ports)),
      watches(edge, [this] {
        for (const std::uint64_t id : std::exchange(awaiting_watches, {})) {
          if (OpenCall* call = find(id)) {
            call->watches_advanced();
          }
        }
      }) {}

OpenCall& Context::keep(std::unique_ptr<OpenCall> call) {
  const std::uint64_t id = call->id = ++last_open;
  OpenCall& kept = *(open[id] = std::move(call));
  const auto forget = scope.wrap([this, id] {
    edge.lane().after(Duration(), scope.wrap([this, id] {
      if (const auto gone = open.extract(id)) {
        gone.mapped()->ended();
      }
    }));
  });
  kept.call().on_end(forget);
  if (!kept.call().is_open()) {
    kept.call().fail(keyspace::Failure::stopped);  // nobody hears it; it ends the call
  }
  return kept;
}

OpenCall* Context::find(std::uint64_t id) const {
  const auto found = open.find(id);
  return found == open.end() ? nullptr : found->second.get();
}

WallTime Context::token_expiry() const {
  const auto lifetime = Duration::seconds(static_cast<std::int64_t>(options.token_seconds));
  return WallTime{edge.lane().wall().millis + lifetime.millis()};
}

void Context::write(const Call& call, const keyspace::Command& command, KeyEdge::Written done) {
  const std::string_view task = call.task_namespace();
  if (!budgets.binds(task)) {
    return edge.write(command, std::move(done), task);
  }
  auto holds =
      edge.read([&](const keyspace::Store& store) { return budgets.admit(task, command, store); });
  if (!holds.has_value()) {
    keyspace::Outcome outcome;
    outcome.failure = keyspace::Failure::namespace_full;
    return done(outcome);
  }
  edge.write(
      command,
      [holds = std::move(holds), done = std::move(done)](const keyspace::Outcome& outcome) mutable {
        holds.reset();
        done(outcome);
      },
      task);
}

void Context::write_and_answer(const CallPtr& call, const keyspace::Command& command) {
  write(*call, command, [this, call](const keyspace::Outcome& outcome) {
    outcome.failure != keyspace::Failure::none
        ? call->fail(outcome.failure)
        : call->answer(etcdwire::respond(edge.header(outcome.result.revision)).take());
  });
}

void Context::read_and_answer(const CallPtr& call, Look look) {
  edge.barrier(
      call->task_namespace(), [this, call, look = std::move(look)](keyspace::Failure failure) {
        failure != keyspace::Failure::none ? call->fail(failure) : answer_from_here(call, look);
      });
}

void Context::answer_from_here(const CallPtr& call, const Look& look) const {
  etcdwire::Writer out;
  const keyspace::Failure failure = edge.read([&](const keyspace::Store& store) {
    out = etcdwire::respond(edge.header(store.history().revision()));
    return look(store, out);
  });
  if (failure != keyspace::Failure::none) {
    return call->fail(failure);
  }
  if (call->may_answer(out.size())) {
    return call->answer(out.take());
  }
  call->when_may_answer(out.size(), [this, call, look] { answer_from_here(call, look); });
}

void Context::in_slices(const CallPtr& call, UniqueFunction<bool(const keyspace::Store&)> step,
                        UniqueFunction<void()> done) {
  if (edge.read(std::ref(step))) {
    done();
  } else if (call->is_open()) {
    edge.lane().after(Duration(), scope.wrap([this, call, step = std::move(step),
                                              done = std::move(done)]() mutable {
      in_slices(call, std::move(step), std::move(done));
    }));
  }
}

void Context::read(const CallPtr& call, std::unique_ptr<keyspace::Read> reading,
                   UniqueFunction<void(keyspace::Outcome)> done) {
  const auto outcome = std::make_shared<std::optional<keyspace::Outcome>>();
  in_slices(
      call,
      [outcome, reading = std::move(reading)](const keyspace::Store& store) {
        *outcome = reading->step(store, keys_in_a_hold);
        return outcome->has_value();
      },
      [outcome, done = std::move(done)]() mutable {
        done(std::move(*outcome).value_or(keyspace::Outcome()));
      });
}

}  // namespace synod::coordinator::etcd
