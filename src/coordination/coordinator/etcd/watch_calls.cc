// The Watch stream: many watches, and requests for progress.
#include <fmt/format.h>

#include <algorithm>

#include "coordination/coordinator/etcd/calls.h"
#include "coordination/coordinator/etcd/task_limits.h"
#include "coordination/coordinator/etcd/watch_outbox.h"

namespace synod::coordinator::etcd {
namespace {

// Fields of WatchResponse.
constexpr std::uint32_t watch_id_field = 2;
constexpr std::uint32_t created_field = 3;
constexpr std::uint32_t canceled_field = 4;
constexpr std::uint32_t compact_revision_field = 5;
constexpr std::uint32_t cancel_reason_field = 6;
constexpr std::int64_t no_watch_id = -1;
constexpr std::size_t watches_max = 1'000'000;  // of one edge

// As Go prints it: its client parses this.
std::string reason_of(keyspace::Failure failure) {
  const etcdwire::WireError error = etcdwire::error_of(failure);
  const char* const code = failure == keyspace::Failure::permission_denied ? "PermissionDenied"
                           : failure == keyspace::Failure::invalid_token   ? "Unauthenticated"
                                                                           : "InvalidArgument";
  return fmt::format("rpc error: code = {} desc = {}", code, error.text);
}

class WatchStream final : public OpenCall {
 public:
  WatchStream(Context& context, const CallPtr& call)
      : OpenCall(call),
        context_(context),
        notify_at_(next_notification()),
        outbox_(context.edge, *call, [this] {
          if (std::exchange(was_full_, false)) {
            context_.watches.run_soon();
          }
        }) {}
  ~WatchStream() override {
    for (const auto& [watch_id, watch] : watches_) {
      context_.watches.remove(watch->registered);
    }
  }

  void receive(const etcdwire::Message& request) override {
    if (const auto to_create = request.message(1)) {
      create(etcdwire::decode_watch_create(*to_create));
    } else if (const auto to_cancel = request.message(2)) {
      if (remove(to_cancel->number(1))) {
        send(
            begin(context_.watches.head(), to_cancel->number(1)).flag(canceled_field, true).take());
      }
    } else if (request.find(3).has_value()) {
      watches_advanced();
    }
  }

  // The answer to a progress request promises that nothing at or below its revision will follow.
  void watches_advanced() override {
    if (std::ranges::all_of(watches_, [this](const auto& one) {
          return context_.watches.is_at_head(one.second->registered);
        })) {
      send(begin(context_.watches.head(), no_watch_id).take());
    } else {
      context_.awaiting_watches.insert(id);
    }
  }

  void tick(Instant now) override {
    outbox_.resume();
    if (now < notify_at_) {
      return;
    }
    notify_at_ = next_notification();
    for (const auto& [watch_id, watch] : watches_) {
      if (!std::exchange(watch->was_busy, false) && watch->options.wants_progress &&
          context_.watches.is_at_head(watch->registered) && outbox_.has_room()) {
        send(begin(context_.watches.head(), watch_id).take());
      }
    }
  }

 private:
  struct Watch final : Watcher {
    Watch(WatchStream& of, etcdwire::WatchCreate with) : stream(of), options(std::move(with)) {}
    bool has_room() const override {
      const bool has = stream.outbox_.has_room();
      stream.was_full_ |= !has;
      return has;
    }
    void deliver(const std::vector<keyspace::Event>& events, keyspace::Revision through) override {
      stream.send_events(*this, events, through);
    }
    void deliver_large(keyspace::Revision revision) override {
      stream.send_large_revision(*this, revision);
    }
    void compacted(keyspace::Revision revision) override {
      stream.cancel_compacted(options.id, revision);
    }

    WatchStream& stream;
    const etcdwire::WatchCreate options;
    Watches::Id registered = 0;
    Holdings::Hold counted;
    bool was_busy = false;  // since the last periodic notification
  };

  Instant next_notification() const {
    return context_.edge.lane().now() +
           Duration::millis(static_cast<std::int64_t>(context_.options.progress_interval_ms));
  }

  etcdwire::Writer begin(keyspace::Revision revision, std::int64_t watch_id) const {
    etcdwire::Writer out = etcdwire::respond(context_.edge.header(revision));
    out.number(watch_id_field, watch_id);
    return out;
  }

  void create(etcdwire::WatchCreate options) {
    const auto [denied, revision,
                compacted] = context_.edge.read([&](const keyspace::Store& store) {
      return std::tuple(store.users().check(call().caller, options.keys, keyspace::Access::read),
                        store.history().revision(), store.history().compacted());
    });
    const std::string refusal =
        denied != keyspace::Failure::none ? reason_of(denied)
        : !lies_within(options.keys, call().task_prefix)
            ? reason_of(keyspace::Failure::permission_denied)
        : options.start < 0 ? std::string(etcdwire::error_of(keyspace::Failure::compacted).text)
        : context_.watches.size() >= watches_max ? "too many watches"
        : !context_.budgets.may_watch(call().task_namespace())
            ? "too many watches in this namespace (synod quota)"
        : options.keys.is_empty() ? "mvcc: watcher range is empty"
        : options.id != 0 && watches_.contains(options.id)
            ? "mvcc: duplicate watch ID provided on the WatchStream"
            : "";
    if (!refusal.empty()) {
      etcdwire::Writer out = begin(revision, no_watch_id);
      out.flag(created_field, true).flag(canceled_field, true).bytes(cancel_reason_field, refusal);
      return send(out.take());
    }
    if (options.id == 0) {
      while (watches_.contains(next_watch_id_)) {
        ++next_watch_id_;
      }
      options.id = next_watch_id_++;
    }
    send(begin(revision, options.id).flag(created_field, true).take());
    if (options.start != 0 && options.start < compacted) {
      return cancel_compacted(options.id, compacted);
    }
    const bool repeats = context_.edge.planted() == PlantedKeyBug::watch_repeats_at_start;
    const keyspace::Revision start =
        (options.start == 0 ? revision + 1 : options.start) - (repeats ? 1 : 0);
    auto watch = std::make_unique<Watch>(*this, std::move(options));
    watch->counted = context_.budgets.count_watch(call().task_namespace());
    watch->registered = context_.watches.add(*watch, watch->options.keys, start);
    const std::int64_t watch_id = watch->options.id;
    watches_.emplace(watch_id, std::move(watch));
  }

  bool remove(std::int64_t watch_id) {
    const auto removed = watches_.extract(watch_id);
    if (removed) {
      context_.watches.remove(removed.mapped()->registered);
    }
    return !removed.empty();
  }

  void cancel_compacted(std::int64_t watch_id, keyspace::Revision revision) {
    remove(watch_id);
    send(begin(0, watch_id)
             .flag(canceled_field, true)
             .number(compact_revision_field, revision)
             .take());
  }

  WatchOutbox::Response begin_events(const Watch& watch, keyspace::Revision through) const {
    const etcdwire::WatchCreate& options = watch.options;
    return {.head = begin(through, options.id).take(),
            .with_previous = options.wants_previous,
            .fragment_size = options.wants_fragments ? context_.options.request_bytes_max : 0};
  }

  void send_events(Watch& watch, const std::vector<keyspace::Event>& events,
                   keyspace::Revision through) {
    WatchOutbox::Response response = begin_events(watch, through);
    response.events.reserve(events.size());
    std::ranges::copy_if(events, std::back_inserter(response.events),
                         [&](const auto& event) { return passes_filters(watch.options, event); });
    if (!response.events.empty()) {
      watch.was_busy = true;
      outbox_.send(std::move(response));
    }
  }

  void send_large_revision(Watch& watch, keyspace::Revision revision) {
    WatchOutbox::Response response = begin_events(watch, revision);
    response.large = std::make_unique<WatchOutbox::LargeRevision>(
        WatchOutbox::LargeRevision{revision, watch.options});
    watch.was_busy = true;
    outbox_.send(std::move(response));
  }

  void send(Bytes message) { outbox_.send({.head = std::move(message)}); }

  Context& context_;
  std::map<std::int64_t, std::unique_ptr<Watch>> watches_;
  std::int64_t next_watch_id_ = 0;
  Instant notify_at_;
  bool was_full_ = false;
  WatchOutbox outbox_;
};

}  // namespace

std::unique_ptr<OpenCall> open_watch_stream(Context& context, const CallPtr& call) {
  return std::make_unique<WatchStream>(context, call);
}

}  // namespace synod::coordinator::etcd
