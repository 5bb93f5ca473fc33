// Maintenance.Snapshot: the keyspace alone, as a file that etcd restores. It has nothing of the
// tree of znodes, which holds the masters' keys.
#include "coordination/coordinator/etcd/calls.h"
#include "coordination/etcdwire/snapshot_file.h"
#include "coordination/keyspace/range_scan.h"
#include "platform/ports/submit.h"

namespace synod::coordinator::etcd {
namespace {

constexpr std::size_t snapshot_keys_in_a_hold = 1024;
constexpr std::size_t snapshot_piece_size = 128 << 10;

class SnapshotStream final : public OpenCall {
 public:
  SnapshotStream(Context& context, const CallPtr& call) : OpenCall(call), context_(context) {}

  void start() {
    context_.edge.barrier(scope_.wrap([this](keyspace::Failure failure) {
      if (failure == keyspace::Failure::none) {
        return await_room();
      }
      // Runbooks save the survivor of a lost quorum. An empty member's file must not pass for that.
      if (context_.edge.read(
              [](const keyspace::Store& store) { return store.history().revision(); }) <= 1) {
        return call().fail(failure);
      }
      context_.edge.lane().log().warning("etcd",
                                         "a snapshot without a quorum may lack the last writes");
      await_room();
    }));
  }

  void tick(Instant /*now*/) override { send_soon(); }

 private:
  void await_room() {
    constexpr std::size_t bytes_per_item = 200;  // in SnapshotWriter
    const std::size_t items = context_.edge.read([](const keyspace::Store& store) {
      return static_cast<std::size_t>(store.history().index().live()) + store.leases().size();
    });
    call().when_may_list(items * bytes_per_item, scope_.wrap([this] { collect(); }));
  }

  // What is small is copied in the hold in which the scan begins.
  keyspace::Failure begin(const keyspace::Store& store) {
    content_.revision = store.history().revision();
    content_.users = store.users();
    for (const auto& [lease_id, lease] : store.leases()) {
      content_.lease_ttls.emplace_hint(content_.lease_ttls.end(), lease_id, lease.ttl_seconds);
    }
    scan_.emplace(
        keyspace::Range{.keys = keyspace::KeyRange::prefix(""), .revision = content_.revision});
    return store.users().check_root(call().caller);
  }

  void collect() {
    keyspace::Failure failure = keyspace::Failure::none;
    const bool finished = context_.edge.read([&](const keyspace::Store& store) {
      failure = scan_.has_value() ? failure : begin(store);
      return failure != keyspace::Failure::none ||
             scan_->step(store.history(), snapshot_keys_in_a_hold);
    });
    if (!finished) {
      context_.edge.lane().after(Duration(), scope_.wrap([this] { collect(); }));
      return;
    }
    if (failure != keyspace::Failure::none || scan_->failure() != keyspace::Failure::none) {
      return call().fail(failure != keyspace::Failure::none ? failure : scan_->failure());
    }
    content_.records = scan_->take().records;
    revision_ = content_.revision;
    ports::submit(
        context_.edge.lane(), context_.slow,
        [content = std::move(content_)]() mutable {
          return std::make_unique<etcdwire::SnapshotWriter>(std::move(content));
        },
        scope_.wrap([this](std::unique_ptr<etcdwire::SnapshotWriter> writer) {
          writer_ = std::move(writer);
          call().begin_stream();
          call().on_drained(scope_.wrap([this] { send_soon(); }));
          send_soon();
        }));
  }

  void send_soon() {
    if (writer_ == nullptr || std::exchange(is_sending_, true)) {
      return;
    }
    context_.edge.lane().after(Duration(), scope_.wrap([this] {
      is_sending_ = false;
      if (call().is_open() && call().has_room()) {
        send();
      }
    }));
  }

  void send() {
    const Bytes piece = writer_->next(snapshot_piece_size);
    etcdwire::Writer out = etcdwire::respond(context_.edge.header(revision_));
    out.number(2, static_cast<std::int64_t>(writer_->remaining_bytes())).bytes(3, piece);
    call().send(out.bytes(4, "3.6.0").take());
    writer_->remaining_bytes() == 0 ? call().finish() : send_soon();
  }

  Context& context_;
  etcdwire::SnapshotContent content_;
  keyspace::Revision revision_ = 0;
  std::optional<keyspace::RangeScan> scan_;
  std::unique_ptr<etcdwire::SnapshotWriter> writer_;
  bool is_sending_ = false;
  ports::Scope scope_;
};

}  // namespace

void serve_snapshot(Context& context, const CallPtr& call) {
  auto made = std::make_unique<SnapshotStream>(context, call);
  SnapshotStream& stream = *made;
  context.keep(std::move(made));
  stream.start();
}

}  // namespace synod::coordinator::etcd
