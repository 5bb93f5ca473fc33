// What an Edge does with each kind of request.
#include <algorithm>
#include <limits>

#include "coordination/coordinator/config/workloads.h"
#include "coordination/coordinator/messages/state_limit.h"
#include "coordination/coordinator/quotas/certificate_grants.h"
#include "coordination/coordinator/zookeeper/acl_names.h"
#include "coordination/coordinator/zookeeper/authentication.h"
#include "coordination/coordinator/zookeeper/connection.h"
#include "coordination/coordinator/zookeeper/long_reads.h"
#include "coordination/coordinator/zookeeper/task_limits.h"
#include "coordination/znode/quotas.h"
#include "coordination/znode/reads.h"
#include "platform/base/check.h"

namespace synod::coordinator {
namespace {

using zkwire::Code;
using zkwire::OpCode;
using znode::ReadResult;
using znode::WatchTable;

// A quarter of a millisecond's work: then others have their turn.
constexpr std::size_t restored_in_a_turn = 256;
constexpr std::size_t long_multi_parts = 1000;
constexpr std::uint64_t quota_bytes_per_watch = 256;
constexpr std::uint64_t namespace_watches_min = 16384;

// What shows the tree, so that its age matters.
bool reads_tree(OpCode op) {
  switch (op) {
    case OpCode::exists:
    case OpCode::get_data:
    case OpCode::get_acl:
    case OpCode::get_children:
    case OpCode::get_children2:
    case OpCode::get_all_children_number:
    case OpCode::get_ephemerals:
    case OpCode::multi_read: return true;
    default: return false;
  }
}

bool is_write(OpCode op) {
  switch (op) {
    case OpCode::create:
    case OpCode::create2:
    case OpCode::create_container:
    case OpCode::create_ttl:
    case OpCode::remove:
    case OpCode::set_data:
    case OpCode::set_acl:
    case OpCode::multi:
    case OpCode::reconfig:
    case OpCode::close_session: return true;
    default: return false;
  }
}

// A read under way: everything it may look at and change.
struct ReadContext {
  const znode::State& state;
  znode::Reader reader;
  WatchTable& watches;
  Edge::ConnectionId connection;
  SessionId session;
  const std::vector<zkwire::Id>& identities;
};

// Watches of an earlier connection, set again here.
struct Restoration {
  const znode::Tree& tree;
  WatchTable& watches;
  Edge::ConnectionId connection;
  znode::Reader reader;
  std::int64_t relative_zxid;      // what the client has seen
  Bytes events;                    // frames of what has happened since: they come before the reply
  const TaskView* task = nullptr;  // nullptr: it has no such limits
};

ReadResult failed(Code code) { return {code, zkwire::EmptyReply{}}; }

void watch(ReadContext& context, WatchTable::Kind kind, const std::string& path) {
  context.watches.add(kind, path, context.connection);
}

ReadResult read_path_watch(ReadContext& context, OpCode op,
                           const zkwire::PathWatchRequest& request) {
  ReadResult result = read_path(context.state, op, request.path, context.reader);
  const bool of_data = op == OpCode::exists || op == OpCode::get_data;
  const bool missing_counts = op == OpCode::exists && result.code == Code::no_node;
  if (request.watch && (result.code == Code::ok || missing_counts)) {
    watch(context, of_data ? WatchTable::Kind::data : WatchTable::Kind::child, request.path);
  }
  return result;
}

void catch_up(Restoration& r, zkwire::EventType type, const std::string& path) {
  if (r.task != nullptr && !task_may_read(path, *r.task)) {
    return;
  }
  constexpr std::int64_t no_zxid = -1;
  r.events += zkwire::frame(
      zkwire::encode_event(no_zxid, {type, zkwire::KeeperState::sync_connected, path}));
}

// Only who may read the node is told of it; the watch is used up all the same.
void catch_up(Restoration& r, zkwire::EventType type, const std::string& path,
              const znode::Node& node) {
  if (znode::permits(*r.tree.acl_of(node), zkwire::perm::read, r.reader.identities,
                     r.reader.switches)) {
    catch_up(r, type, path);
  }
}

void restore_data_watch(Restoration& r, const std::string& path) {
  const znode::Node* node = r.tree.find(path);
  if (node == nullptr) {
    catch_up(r, zkwire::EventType::node_deleted, path);
  } else if (node->mzxid > r.relative_zxid) {
    catch_up(r, zkwire::EventType::node_data_changed, path, *node);
  } else {
    r.watches.add(WatchTable::Kind::data, path, r.connection);
  }
}

void restore_exist_watch(Restoration& r, const std::string& path) {
  if (const znode::Node* node = r.tree.find(path)) {
    catch_up(r, zkwire::EventType::node_created, path, *node);
  } else {
    r.watches.add(WatchTable::Kind::data, path, r.connection);
  }
}

void restore_child_watch(Restoration& r, const std::string& path) {
  const znode::Node* node = r.tree.find(path);
  if (node == nullptr) {
    catch_up(r, zkwire::EventType::node_deleted, path);
  } else if (node->pzxid() > r.relative_zxid) {
    catch_up(r, zkwire::EventType::node_children_changed, path, *node);
  } else {
    r.watches.add(WatchTable::Kind::child, path, r.connection);
  }
}

std::size_t watches_in(const zkwire::SetWatchesRequest& q) {
  return q.data_watches.size() + q.exist_watches.size() + q.child_watches.size() +
         q.persistent_watches.size() + q.persistent_recursive_watches.size();
}

// The watch that is number `at` of all lists: set, or told at once if what it waits for has
// happened.
void restore_watch(Restoration& r, const zkwire::SetWatchesRequest& q, std::size_t at) {
  if (at < q.data_watches.size()) {
    return restore_data_watch(r, q.data_watches[at]);
  }
  at -= q.data_watches.size();
  if (at < q.exist_watches.size()) {
    return restore_exist_watch(r, q.exist_watches[at]);
  }
  at -= q.exist_watches.size();
  if (at < q.child_watches.size()) {
    return restore_child_watch(r, q.child_watches[at]);
  }
  at -= q.child_watches.size();
  if (at < q.persistent_watches.size()) {
    return r.watches.add(WatchTable::Kind::persistent, q.persistent_watches[at], r.connection);
  }
  at -= q.persistent_watches.size();
  r.watches.add(WatchTable::Kind::persistent_recursive, q.persistent_recursive_watches[at],
                r.connection);
}

ReadResult change_watches(ReadContext& context, OpCode op,
                          const zkwire::PathNumberRequest& request) {
  if (op == OpCode::add_watch) {
    if (request.number != 0 && request.number != 1) {
      return failed(Code::marshalling_error);
    }
    watch(
        context,
        request.number == 0 ? WatchTable::Kind::persistent : WatchTable::Kind::persistent_recursive,
        request.path);
    return {Code::ok, zkwire::NumberReply{0}};
  }
  if (request.number < static_cast<std::int32_t>(WatchTable::Type::children) ||
      request.number > static_cast<std::int32_t>(WatchTable::Type::persistent_recursive)) {
    return failed(Code::marshalling_error);
  }
  const auto type = static_cast<WatchTable::Type>(request.number);
  const bool found = op == OpCode::remove_watches
                         ? context.watches.remove(type, request.path, context.connection)
                         : context.watches.contains(type, request.path, context.connection);
  return found ? ReadResult{} : failed(Code::no_watcher);
}

ReadResult who_am_i(const ReadContext& context) {
  zkwire::WhoAmIReply reply;
  for (const zkwire::Id& id : context.identities) {
    reply.clients.push_back({id.scheme, user_of(id)});
  }
  return {Code::ok, std::move(reply)};
}

ReadResult read(ReadContext& context, OpCode op, const zkwire::Request& request) {
  switch (op) {
    case OpCode::ping: return {};
    case OpCode::who_am_i: return who_am_i(context);
    case OpCode::exists:
    case OpCode::get_data:
    case OpCode::get_children:
    case OpCode::get_children2:
      return read_path_watch(context, op, std::get<zkwire::PathWatchRequest>(request));
    case OpCode::get_acl:
      return read_acl(context.state, std::get<zkwire::PathRequest>(request).path, context.reader);
    case OpCode::get_all_children_number:
      return read_all_children_number(context.state, std::get<zkwire::PathRequest>(request).path,
                                      context.reader);
    case OpCode::get_ephemerals:
      return read_ephemerals(context.state, context.session,
                             std::get<zkwire::PathRequest>(request).path);
    case OpCode::multi_read:
      return read_multi(context.state, std::get<zkwire::MultiReadRequest>(request), context.reader);
    case OpCode::add_watch:
    case OpCode::check_watches:
    case OpCode::remove_watches:
      return change_watches(context, op, std::get<zkwire::PathNumberRequest>(request));
    default: SYNOD_UNREACHABLE("a request that is no read");
  }
}

}  // namespace

void EdgeConnection::take_request(const zkwire::RequestHeader& header, ByteView body) {
  const auto op = static_cast<OpCode>(header.type);
  if (op == OpCode::auth) {
    take_auth(header, body);
  } else if (op == OpCode::sasl) {
    take_sasl(header, body);
  } else if (!is_proved(identities_, edge().options().auth)) {
    push_ready(header, 0, Code::session_closed_require_sasl_auth, zkwire::EmptyReply{}, true);
  } else if (!zkwire::is_known_request(header.type)) {
    constexpr std::int64_t no_zxid = -1;
    push_ready(header, no_zxid, Code::unimplemented, zkwire::EmptyReply{}, true);
  } else if (reads_only() && (is_write(op) || op == OpCode::sync)) {
    refuse_change(header);
  } else if (is_write(op)) {
    take_write(header, body);
  } else if (op == OpCode::sync) {
    take_sync(header, body);
  } else if (reads_tree(op) && !may_read(op, body)) {
    push_ready(header, last_zxid_, Code::no_auth, zkwire::EmptyReply{}, false);
  } else if (edge().options().linearizable_reads && reads_tree(op) && !reads_only()) {
    take_barred(header, body);
  } else if (work_->pending.empty() && !is_long_read(edge(), header, body)) {
    run_read(header, body);  // it is the head
    sent_reply(heard_);
    edge().stats().read.add(edge().turn() - heard_);
  } else if (edge().options().planted == PlantedBug::read_before_own_write) {
    Bytes before;
    std::swap(before, out_);
    run_read(header, body);
    std::swap(before, out_);
    Pending pending;
    pending.header = header;
    pending.payload = std::move(before);
    pending.since = heard_;
    push(std::move(pending), 0);
  } else {
    defer_read(header, body);
  }
}

// The end of a session that only this connection has is no change.
void EdgeConnection::refuse_change(const zkwire::RequestHeader& header) {
  std::int64_t zxid = 0;
  edge().with_state([&](const znode::State& state) { zxid = state.last_zxid().value(); });
  if (phase_ != Phase::open) {
    return;
  }
  const bool closes = static_cast<OpCode>(header.type) == OpCode::close_session;
  push_ready(header, zxid, closes ? Code::ok : Code::not_read_only, zkwire::EmptyReply{}, closes);
}

// Behind something that is not answered.
void EdgeConnection::defer_read(const zkwire::RequestHeader& header, ByteView body) {
  std::size_t answer_size_bytes = 0;
  edge().with_state([&](const znode::State& state) {
    answer_size_bytes = early_answer_size(state, header, body);
  });
  if (phase_ != Phase::open) {
    return;
  }
  Pending pending;
  pending.header = header;
  pending.payload = Bytes(body);
  pending.since = heard_;
  if (answer_size_bytes == 0 ||
      answer_size_bytes + work_->share.held_bytes > early_answer_size_bytes_max) {
    pending.kind = Pending::Kind::deferred;
    push_blocking(std::move(pending), body.size());
    return;
  }
  pending.kind = Pending::Kind::early;
  pending.number = ++work_->last_early;
  if (work_->gathered.reads.empty()) {
    work_->gathered.first = pending.number;
  }
  work_->gathered.reads.push_back({header, pending.payload});
  push(std::move(pending), body.size() + answer_size_bytes);
}

void EdgeConnection::take_write(const zkwire::RequestHeader& header, ByteView body) {
  const auto op = static_cast<OpCode>(header.type);
  Result<zkwire::Request> request = zkwire::decode_request_body(op, body);
  if (!request) {
    push_write(header, op, znode::FailWrite{Code::marshalling_error});
  } else if (op == OpCode::close_session) {
    push_write(header, op, znode::CloseSession{});
  } else if (exceeds_task_limits(*request)) {
    if (phase_ == Phase::open) {
      push_write(header, op, znode::FailWrite{Code::no_auth});
    }
  } else if (op == OpCode::reconfig) {
    if (const Code code = edge().options().reconfig; code != Code::ok) {
      push_write(header, op, znode::FailWrite{code});
    } else {
      push_write(header, op,
                 znode::Reconfigure{std::get<zkwire::ReconfigRequest>(std::move(request).value())});
    }
  } else {
    if (const auto* multi = std::get_if<zkwire::MultiRequest>(&*request);
        multi != nullptr && multi->parts.size() > long_multi_parts) {
      edge().note_long_write();
    }
    empty_impossible_names(*request);
    take_client_write(header, {op, std::move(request).value()}, body.size());
  }
}

// All but the cluster's own servers and the super user, where tasks are admitted.
bool EdgeConnection::is_limited() const {
  const ClientAuth& auth = edge().options().auth;
  const ports::Peer& peer = stream_->peer();
  return has_task_limits(identities_, auth) ||
         (admits_workloads(auth) && !peer.certificate_subject.empty() &&
          !peer.has_node_certificate &&
          !std::ranges::contains(identities_, std::string_view("super"), &zkwire::Id::scheme));
}

TaskView EdgeConnection::limits_in(const znode::State& state) const {
  TaskView view{
      state.tree(), {identities_, edge().switches()}, edge().options().auth, edge().quotas()};
  if (!has_task_limits(identities_, view.auth)) {
    view.has_grant = [this, &state](std::string_view top) {
      std::string& granted = door_.granted_namespaces()[id_];
      if (granted != top &&
          certificate_has_grant(state.tree(), edge().options().auth.rights,
                                stream_->peer().certificate_subject, top, edge().lane().wall())) {
        granted = top;
      }
      return granted == top;
    };
  }
  return view;
}

// Also true if the connection has closed meanwhile.
bool EdgeConnection::exceeds_task_limits(const zkwire::Request& request) {
  if (!is_limited()) {
    return false;
  }
  bool may = false;
  edge().with_state(
      [&](const znode::State& state) { may = task_may_write(request, limits_in(state)); });
  return !may || phase_ != Phase::open;
}

bool EdgeConnection::may_read(OpCode op, ByteView body) const {
  return !is_limited() || edge().peek_at_state([&](const znode::State& state) {
    return task_may_read(op, body, limits_in(state));
  });
}

bool EdgeConnection::may_hear_of(const znode::Trigger& trigger) const {
  return !is_limited() || edge().peek_at_state([&](const znode::State& state) {
    return task_may_read(trigger.path, limits_in(state), *trigger.acl);
  });
}

// Watches that a client restores after a reconnection are counted, but never rejected.
bool EdgeConnection::exceeds_watches(OpCode op, const zkwire::Request& request) {
  const auto* one = std::get_if<zkwire::PathWatchRequest>(&request);
  if ((op != OpCode::add_watch && (one == nullptr || !one->watch)) ||
      !has_task_limits(identities_, edge().options().auth)) {
    return false;
  }
  const std::string_view name = namespace_of_task(identities_);
  const auto quota = edge().quotas().znode_bytes_max(name, true);
  return quota && edge().count_watches(id_, name) >=
                      std::max(*quota / quota_bytes_per_watch, namespace_watches_min);
}

bool EdgeConnection::fits_quotas(const GrowthByTop& growth, const znode::Tree& tree,
                                 std::vector<Holdings::Hold>* holds) const {
  const bool of_task = has_task_limits(identities_, edge().options().auth);
  for (const auto& [top, change] : growth) {
    if (const auto limit = edge().quotas().znode_bytes_max(top, of_task); limit && change > 0) {
      const auto bytes = static_cast<std::uint64_t>(change);
      if (znode_bytes_of(tree, top) + edge().growth().of(top) + bytes > *limit) {
        return false;
      }
      holds->push_back(edge().growth().add(top, bytes));
    }
  }
  return true;
}

void EdgeConnection::take_client_write(const zkwire::RequestHeader& header,
                                       znode::ClientWrite write, std::size_t size_bytes) {
  bool is_refused = false;
  std::vector<Holdings::Hold> growth;
  const bool is_near_limit = edge().near_state_limit(size_bytes);
  const bool has_quotas =
      edge().quotas().binds(has_task_limits(identities_, edge().options().auth));
  if (is_near_limit || has_quotas) {
    edge().with_state([&](const znode::State& state) {
      const StateLimit limit{edge().options().state_limit_bytes, edge().shares().held_bytes(),
                             edge().options().auth.rights, has_unanswered_writes()};
      is_refused =
          (is_near_limit && exceeds(limit, state, write, size_bytes)) ||
          (has_quotas && !fits_quotas(growth_by_top(limit, state, write), state.tree(), &growth));
    });
    if (phase_ != Phase::open) {
      return;
    }
  }
  if (is_refused) {
    ++edge().stats().writes_refused;
    push_write(header, write.op, znode::FailWrite{state_limit_code});
  } else {
    const OpCode op = write.op;
    push_write(header, op, std::move(write), std::move(growth));
  }
}

void EdgeConnection::take_sync(const zkwire::RequestHeader& header, ByteView body) {
  Result<zkwire::Request> request = zkwire::decode_request_body(OpCode::sync, body);
  if (!request) {
    push_ready(header, last_zxid_, Code::marshalling_error, zkwire::EmptyReply{}, false);
    return;
  }
  Pending pending;
  pending.kind = Pending::Kind::sync;
  pending.header = header;
  pending.payload = std::move(std::get<zkwire::PathRequest>(request.value()).path);
  pending.number = edge().open_ticket(id_);
  pending.since = heard_;
  const std::uint64_t ticket = pending.number;
  push_blocking(std::move(pending), body.size());
  send_sync(ticket);
}

// A read that must show all that was answered anywhere before it was asked.
void EdgeConnection::take_barred(const zkwire::RequestHeader& header, ByteView body) {
  const bool asks = work_->shared_ticket == 0;
  if (asks) {
    work_->shared_ticket = edge().open_ticket(id_);
  }
  Pending pending;
  pending.kind = Pending::Kind::barred;
  pending.header = header;
  pending.payload = Bytes(body);
  pending.number = work_->shared_ticket;
  pending.since = heard_;
  push_blocking(std::move(pending), body.size());
  if (asks) {
    send_sync(work_->shared_ticket);
  }
}

void EdgeConnection::send_sync(std::uint64_t ticket) {
  if (phase_ == Phase::open && !edge().submit(SyncRequest{edge().options().index, ticket})) {
    synced({ticket, false});  // asks again a little later
  }
}

bool EdgeConnection::run_plain_read(const zkwire::RequestHeader& header, ByteView body) {
  const std::optional<ByteView> path = zkwire::plain_get_data_path(header, body);
  if (!path.has_value() || znode::says_usage(*path)) {
    return false;
  }
  edge().with_state([&](const znode::State& state) {
    if (phase_ == Phase::open) {
      last_zxid_ = state.last_zxid().value();
      mark_dirty();
      append_plain_read(out_, state, header, body, {identities_, edge().switches()});
    }
  });
  return true;
}

void EdgeConnection::run_read(const zkwire::RequestHeader& header, ByteView body) {
  if (run_plain_read(header, body)) {
    return;
  }
  const auto op = static_cast<OpCode>(header.type);
  Result<zkwire::Request> request = zkwire::decode_request_body(op, body);
  if (request && (op == OpCode::set_watches || op == OpCode::set_watches2)) {
    work_->restore = std::make_unique<Restore>();
    work_->restore->xid = header.xid;
    work_->restore->request = std::move(std::get<zkwire::SetWatchesRequest>(request.value()));
    restore_some();
    return;
  }
  ReadResult result = failed(Code::marshalling_error);
  std::int64_t zxid = 0;
  edge().with_state([&](const znode::State& state) {
    if (phase_ != Phase::open) {
      return;
    }
    zxid = state.last_zxid().value();
    if (request && exceeds_watches(op, *request)) {
      result = failed(state_limit_code);
    } else if (request) {
      ReadContext context{
          state, {identities_, edge().switches()}, edge().watches(), id_, session_, identities_};
      result = read(context, op, request.value());
    }
  });
  if (phase_ == Phase::open) {
    // Clients find pings by this number, whatever they sent.
    reply_now(op == OpCode::ping ? zkwire::xid_ping : header.xid, zxid, result.code, result.reply);
  }
}

void EdgeConnection::reply_now(std::int32_t xid, std::int64_t zxid, Code code,
                               const zkwire::Reply& reply) {
  last_zxid_ = zxid;
  mark_dirty();
  zkwire::append_reply(out_, {xid, zxid, static_cast<std::int32_t>(code)}, reply);
}

// Each watch by itself is set, or found to have happened, in one state. Between two turns the state
// may change: what is set already fires as usual.
void EdgeConnection::restore_some() {
  const zkwire::SetWatchesRequest& request = work_->restore->request;
  const std::size_t total = watches_in(request);
  const std::int64_t seen = edge().options().planted == PlantedBug::watch_lost_on_reconnect
                                ? std::numeric_limits<std::int64_t>::max()
                                : request.relative_zxid;
  Bytes events;
  std::int64_t zxid = 0;
  edge().with_state([&](const znode::State& state) {
    if (phase_ != Phase::open) {
      return;
    }
    zxid = state.last_zxid().value();
    Restoration restoration{
        state.tree(), edge().watches(), id_, {identities_, edge().switches()}, seen, {}};
    const TaskView task = limits_in(state);
    restoration.task = is_limited() ? &task : nullptr;
    const std::size_t end = std::min(work_->restore->done + restored_in_a_turn, total);
    for (; work_->restore->done < end; ++work_->restore->done) {
      restore_watch(restoration, request, work_->restore->done);
    }
    events = std::move(restoration.events);
  });
  if (phase_ != Phase::open) {
    work_->restore.reset();
    return;
  }
  put(events);
  if (work_->restore->done < total) {
    edge().run_later(id_);
    return;
  }
  const std::int32_t xid = work_->restore->xid;
  work_->restore.reset();
  reply_now(xid, zxid, Code::ok, zkwire::EmptyReply{});
}

}  // namespace synod::coordinator
