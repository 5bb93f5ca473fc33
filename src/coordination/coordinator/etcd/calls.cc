#include "coordination/coordinator/etcd/calls.h"

namespace synod::coordinator::etcd {

Context::Context(KeyEdgePorts ports, ports::Lane& slow_lane, EtcdKeys the_options, bool the_audit)
    : options(std::move(the_options)),
      audits(the_audit),
      slow(slow_lane),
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

void Context::write_and_answer(const CallPtr& call, const keyspace::Command& command) {
  edge.write(command, [this, call](const keyspace::Outcome& outcome) {
    outcome.failure != keyspace::Failure::none
        ? call->fail(outcome.failure)
        : call->answer(etcdwire::respond(edge.header(outcome.result.revision)).take());
  });
}

void Context::read_and_answer(const CallPtr& call, Look look) {
  edge.barrier([this, call, look = std::move(look)](keyspace::Failure failure) {
    failure != keyspace::Failure::none ? call->fail(failure) : answer_from_here(call, look);
  });
}

void Context::answer_from_here(const CallPtr& call, const Look& look) const {
  etcdwire::Writer out;
  const keyspace::Failure failure = edge.read([&](const keyspace::Store& store) {
    out = etcdwire::respond(edge.header(store.history().revision()));
    return look(store, out);
  });
  failure != keyspace::Failure::none ? call->fail(failure) : call->answer(out.take());
}

}  // namespace synod::coordinator::etcd
