#include "coordination/coordinator/zookeeper/connection.h"

#include <fmt/format.h>

#include <algorithm>

#include "coordination/coordinator/config/workloads.h"
#include "coordination/coordinator/messages/task_peer.h"
#include "coordination/coordinator/zookeeper/authentication.h"
#include "coordination/coordinator/zookeeper/long_reads.h"
#include "coordination/coordinator/zookeeper/slow_request.h"
#include "coordination/coordinator/zookeeper/task_limits.h"
#include "platform/base/check.h"

namespace synod::coordinator {
namespace {

// Room for the output of a turn from the first: most replies are smaller.
constexpr std::size_t out_begun_bytes = 512;
constexpr std::size_t large_input_bytes = 16 << 10;

// Most of many thousand connections are idle. What only some need now has its place in EdgeWork.
static_assert(sizeof(EdgeConnection) <= 224);

// With its length, which stands before it: ours, so that it is whole.
std::size_t size_of_frame(ByteView bytes) {
  constexpr std::size_t length_size = 4;
  std::size_t size = 0;
  for (const char byte : bytes.substr(0, length_size)) {
    size = size << 8 | static_cast<unsigned char>(byte);
  }
  return length_size + size;
}

}  // namespace

EdgeConnection::EdgeConnection(ZooKeeperDoor& door, Id id, std::unique_ptr<ports::Stream> stream)
    : door_(door),
      id_(id),
      stream_(std::move(stream)),
      taken_at_(door.edge().lane().now()),
      established_(taken_at_),
      heard_(established_) {
  identities_ = first_identities(stream_->peer(), edge().options().auth);
  if (!task_of(stream_->peer()).empty()) {
    log_in_as_task();
  }
}

void EdgeConnection::start() { stream_->attach(edge().lane(), *this); }

void EdgeConnection::on_bytes(ByteView bytes) {
  if (phase_ == Phase::closing) {
    return;
  }
  heard_ = edge().lane().now();
  edge().stats().received_bytes += bytes.size();
  begin_work();
  work_->frames.feed(bytes);
  edge().make_ready(id_);
  edge().wake();
}

void EdgeConnection::on_eof() { close("the client disconnected"); }

void EdgeConnection::on_drained() {
  if (paused_) {
    edge().make_ready(id_);
    edge().wake();
  }
}

void EdgeConnection::on_closed(const Error&) {
  phase_ = Phase::closing;
  leave_shares();
  door_.rights_logins().erase(id_);
  door_.granted_namespaces().erase(id_);
  edge().remove(id_);
}

void EdgeConnection::close(const char* why) {
  if (phase_ == Phase::closing) {
    return;
  }
  edge().lane().log().debug("edge", "closing {} session=0x{:x}: {}", ports::to_string(address()),
                            static_cast<std::uint64_t>(session_.value()), why);
  if (!out_.empty()) {
    write_out();
  }
  phase_ = Phase::closing;
  edge().watches().drop(id_);
  edge().unbind(session_, id_);
  leave_shares();
  stream_->close();
}

void EdgeConnection::leave_shares() {
  if (work_ != nullptr) {
    edge().shares().leave(work_->share);
    work_->writes.leave(edge().write_turns());
  }
}

void EdgeConnection::begin_work() {
  if (work_ == nullptr) {
    work_ = door_.lend_work();
  }
}

void EdgeConnection::end_work() {
  if (work_ != nullptr && phase_ == Phase::open && work_->is_done()) {
    door_.take_back(std::move(work_));
  }
}

void EdgeConnection::put(ByteView frame) {
  out_.append(frame);
  mark_dirty();
}

void EdgeConnection::mark_dirty() {
  if (!std::exchange(dirty_, true)) {
    out_.reserve(out_begun_bytes);
    edge().mark_dirty(id_);
  }
}

void EdgeConnection::put_event(ByteView frame) {
  out_.append(frame);
  if (!dirty_ && !std::exchange(told_, true)) {
    edge().mark_told(id_);
  }
}

void EdgeConnection::touch() {
  if (reads_only()) {
    return;
  }
  if (touched_ != edge().touch_number()) {
    touched_ = edge().touch_number();
    edge().touch(session_);
  }
}

void EdgeConnection::flush_events() {
  told_ = false;
  if (!dirty_) {
    flush();
  }
}

// All at once; by TLS frame by frame (ports::Stream::by_tls).
void EdgeConnection::write_out() {
  edge().stats().sent_bytes += out_.size();
  if (stream_->by_tls() && phase_ == Phase::open) {
    for (ByteView rest = out_; !rest.empty();) {
      const std::size_t size = std::min(size_of_frame(rest), rest.size());
      stream_->write(Bytes(rest.substr(0, size)));
      rest.remove_prefix(size);
    }
    out_ = Bytes();
  } else {
    stream_->write(std::exchange(out_, Bytes()));
  }
}

void EdgeConnection::flush() {
  dirty_ = false;
  if (work_ != nullptr) {
    out_.append(work_->late);
    work_->late.clear();
  }
  if (!out_.empty() && phase_ != Phase::closing) {
    written_bytes_ += out_.size();
    write_out();
  }
}

bool EdgeConnection::must_wait() const {
  const EdgeOptions& options = edge().options();
  return phase_ == Phase::opening || work_->logs_in ||
         work_->pending.size() >= options.requests_outstanding_max ||
         work_->share.held_bytes >= options.connection_buffer_bytes_max ||
         unread_bytes() >= edge().unread_bytes_max() || edge().shares().must_wait(work_->share);
}

void EdgeConnection::run() {
  if (phase_ != Phase::closing) {
    begin_work();
    run_requests();
    end_work();
  }
}

void EdgeConnection::run_requests() {
  work_->shared_ticket = 0;
  while (phase_ != Phase::closing) {
    if (work_->restore != nullptr) {
      return;  // run_later() is called for the rest
    }
    advance();
    if (phase_ == Phase::closing || (phase_ == Phase::fresh && answer_four_letter_word())) {
      return;
    }
    const bool waits = must_wait();
    if (waits || (edge().had_long_write() && work_->frames.buffered() > large_input_bytes)) {
      if (!waits) {
        edge().run_later(id_);
      }
      if (!paused_) {
        paused_ = true;
        stream_->pause_reading();
      }
      return;
    }
    const std::optional<ByteView> frame = work_->frames.next_view();
    if (!frame.has_value()) {
      if (work_->frames.bad()) {
        if (phase_ == Phase::fresh) {
          door_.warn_of_wrong_protocol(address(), "TLS, an unknown command or another protocol");
        }
        close("a frame has an impossible length");
      } else if (edge().draining()) {
        leave();
      } else if (paused_) {
        paused_ = false;
        stream_->resume_reading();
      }
      return;
    }
    take_frame(*frame);
  }
}

void EdgeConnection::go_on() {
  if (work_ != nullptr && work_->restore != nullptr) {
    restore_some();
  }
  run();
}

// The server stops, and everything that was read has been taken.
void EdgeConnection::leave() {
  if (work_->pending.empty()) {
    close("this server is shutting down");
  } else if (!std::exchange(paused_, true)) {
    stream_->pause_reading();
  }
}

void EdgeConnection::take_frame(ByteView frame) {
  ++received_;
  ++edge().stats().received;
  if (phase_ == Phase::fresh) {
    connect(frame);
    return;
  }
  ByteView body = frame;
  const Result<zkwire::RequestHeader> header = zkwire::decode_request_header(body);
  if (!header) {
    close("a request without a header");
    return;
  }
  touch();
  if (header->xid > 0) {
    last_xid_ = header->xid;
  }
  last_op_ = header->type;
  edge().stats().operations.add(header->type);
  take_request(header.value(), body);
}

// --- the FIFO

void EdgeConnection::push_ready(const zkwire::RequestHeader& header, std::int64_t zxid,
                                zkwire::Code code, const zkwire::Reply& reply, bool close_after) {
  Pending pending;
  pending.header = header;
  zkwire::append_reply(pending.payload, {header.xid, zxid, static_cast<std::int32_t>(code)}, reply);
  pending.since = heard_;
  pending.close_after = close_after;
  push(std::move(pending), 0);
}

void EdgeConnection::push(Pending pending, std::size_t held_bytes) {
  pending.held_bytes = held_bytes;
  if (phase_ != Phase::closing) {
    edge().shares().hold(work_->share, held_bytes);
  }
  work_->pending.push_back(std::move(pending));
}

void EdgeConnection::push_blocking(Pending pending, std::size_t held_bytes) {
  // The next write leaves when this one is answered, and so are those before it.
  work_->gathered.reads.clear();
  work_->writes.block(next_sequence_);
  push(std::move(pending), held_bytes);
}

EdgeConnection::Pending EdgeConnection::pop() {
  Pending done = std::move(work_->pending.front());
  work_->pending.pop_front();
  work_->ready_ahead -= work_->ready_ahead > 0 ? 1 : 0;
  if (phase_ != Phase::closing) {
    edge().shares().let_go(work_->share, done.held_bytes);
  }
  return done;
}

void EdgeConnection::advance() {
  while (!work_->pending.empty() && phase_ == Phase::open && work_->restore == nullptr) {
    Pending& head = work_->pending.front();
    if (head.kind == Pending::Kind::write || head.kind == Pending::Kind::sync ||
        head.kind == Pending::Kind::barred) {
      break;
    }
    const bool makes_reply =
        head.kind == Pending::Kind::early || head.kind == Pending::Kind::deferred;
    if (makes_reply && unread_bytes() >= edge().unread_bytes_max()) {
      break;  // on_drained goes on: replies are not made faster than they are taken
    }
    if (head.kind == Pending::Kind::early) {
      run_early();
      continue;
    }
    if (head.kind == Pending::Kind::deferred) {
      if (is_long_read(edge(), head.header, head.payload) && !edge().take_long_turn(id_)) {
        break;
      }
      run_read(head.header, head.payload);  // in its place: the writes behind it still wait
    }
    const Pending done = pop();
    if (done.kind != Pending::Kind::ready) {
      work_->writes.unblock();
    }
    if (done.kind == Pending::Kind::synced) {
      answer_sync(done);
    } else if (done.kind == Pending::Kind::ready) {
      put(done.payload);
    }
    sent_reply(done.since);
    if (done.kind == Pending::Kind::deferred) {
      edge().stats().read.add(edge().turn() - done.since);
      if (edge().is_slow(done.since)) {
        edge().say_slow(done.since, slow_read_text(session_, done.header, done.payload));
      }
    }
    if (done.close_after) {
      close("the last reply was sent");
    }
  }
  submit_more();
}

// At the head, where everything before it is answered; then it is ready.
void EdgeConnection::run_early() {
  bool overtaken = false;
  edge().with_state([&](const znode::State& state) {
    // The inbox may have answered it.
    if (phase_ != Phase::open || work_->pending.front().kind != Pending::Kind::early) {
      return;
    }
    if (has_unanswered_writes()) {
      const znode::Session* session = state.find_session(session_);
      overtaken = session == nullptr || session->next_sequence > work_->writes.first().sequence;
    }
    if (!overtaken) {
      Pending& read = work_->pending.front();
      settle_early(
          read, answer_early(state, read.header, read.payload, {identities_, edge().switches()}));
    }
  });
  if (overtaken) {
    close("a write was applied before the read before it, and its outcome is lost");
  }
}

void EdgeConnection::settle_early(Pending& read, Bytes answer) {
  edge().stats().read.add(edge().turn() - read.since);
  if (edge().is_slow(read.since)) {
    edge().say_slow(read.since, slow_read_text(session_, read.header, read.payload));
  }
  work_->last_early_answered = read.number;
  read.kind = Pending::Kind::ready;
  read.payload = std::move(answer);
}

void EdgeConnection::answered(ReadsAnswered& item) {
  if (phase_ != Phase::open || item.generation != generation_ || work_ == nullptr) {
    return;
  }
  std::uint64_t number = item.first;
  std::size_t at = work_->first_open();
  for (Bytes& answer : item.answers) {
    // Some may have been answered here meanwhile.
    for (; number > work_->last_early_answered && !answer.empty() && at < work_->pending.size();
         ++at) {
      Pending& read = work_->pending[at];
      if (read.kind == Pending::Kind::early && read.number == number) {
        settle_early(read, std::move(answer));
        break;
      }
    }
    ++number;
  }
  edge().make_ready(id_);
}

// With the state as it is now, at the head: earlier replies cannot show more.
void EdgeConnection::answer_sync(const Pending& done) {
  std::int64_t zxid = 0;
  edge().with_state([&](const znode::State& state) { zxid = state.last_zxid().value(); });
  if (phase_ == Phase::open) {
    last_zxid_ = zxid;
    zkwire::append_reply(out_, {done.header.xid, zxid, 0}, zkwire::PathReply{done.payload});
    mark_dirty();
  }
}

void EdgeConnection::sent_reply(Instant since) {
  EdgeStats& stats = edge().stats();
  const auto us =
      static_cast<std::uint64_t>(std::max<std::int64_t>(0, (edge().turn() - since).micros()));
  stats.latency_min_us = stats.latency_count == 0 ? us : std::min(stats.latency_min_us, us);
  stats.latency_max_us = std::max(stats.latency_max_us, us);
  stats.latency_sum_us += us;
  ++stats.latency_count;
  ++stats.sent;
  ++sent_;
  latency_.add(static_cast<std::uint32_t>(std::min<std::uint64_t>(us / 1000, UINT32_MAX)));
}

// --- from the engine

void EdgeConnection::synced(const Synced& item) {
  using Kind = Pending::Kind;
  const auto waits = [&item](const Pending& p) {
    return (p.kind == Kind::sync || p.kind == Kind::barred) && p.number == item.ticket;
  };
  if (phase_ != Phase::open || work_ == nullptr ||
      std::none_of(work_->pending.begin(), work_->pending.end(), waits)) {
    return;
  }
  // Only now, so that it covers the reads that were sent behind the sync.
  edge().send_touches_early();
  if (!item.ok) {
    // The number is kept: whichever answer comes first counts.
    edge().lane().after(Duration::millis(50),
                        edge().scope().wrap([this, &edge = edge(), id = id_, ticket = item.ticket] {
                          if (edge.has(id)) {
                            send_sync(ticket);
                          }
                        }));
    return;
  }
  for (Pending& pending : work_->pending) {
    if (waits(pending)) {
      pending.kind = pending.kind == Kind::sync ? Kind::synced : Kind::deferred;
    }
  }
  edge().forget_ticket(item.ticket);
  edge().make_ready(id_);
}

void EdgeConnection::changed(const znode::SessionEffect& effect) {
  using Kind = znode::SessionEffect::Kind;
  if (phase_ != Phase::open) {
    return;
  }
  if (effect.kind == Kind::attached && generation_ < effect.generation) {
    close("the session was attached elsewhere");
  } else if (effect.kind == Kind::expired) {
    close("the session has expired");
  }
}

void EdgeConnection::deliver(const znode::Trigger& trigger, const Bytes& frame) {
  if (phase_ != Phase::open ||
      !znode::permits(*trigger.acl, zkwire::perm::read, identities_, edge().switches()) ||
      !may_hear_of(trigger)) {
    return;
  }
  if (edge().options().planted == PlantedBug::watch_after_reply) {
    begin_work();
    work_->late.append(frame);
    mark_dirty();
  } else {
    put_event(frame);
  }
  ++sent_;
  ++edge().stats().sent;
  if (stream_->buffered() + out_.size() > edge().options().events_unread_bytes_max) {
    cut("the client does not read its events");
  }
}

void EdgeConnection::sweep(Instant now, bool serving_lost) {
  door_.granted_namespaces().erase(id_);
  if (phase_ == Phase::open && door_.rights_logins().contains(id_)) {
    drop_revoked_identities();
    edge().count_watches(id_, namespace_of_task(identities_));
  }
  // Without an error, so that the session of a task survives the expiry of its token.
  if (admits_workloads(edge().options().auth) && !is_proved(identities_, edge().options().auth) &&
      (!task_of(stream_->peer()).empty() ||
       now - established_ > edge().options().handshake_timeout)) {
    close("the client has no valid identity");
  }
  if (phase_ == Phase::closing) {
    return;
  }
  if (phase_ != Phase::open) {
    // A fresh connection may bring a four-letter word, which needs no quorum.
    if (now - established_ > edge().options().handshake_timeout ||
        (serving_lost && phase_ != Phase::fresh)) {
      close("no session was established in time");
    } else {
      sweep_opening(now);
    }
    return;
  }
  // It waits for us, not we for it.
  const bool waits = outstanding() > 0 || paused_;
  if (waits) {
    touch();
  }
  if (serving_lost) {
    close("this replica lost contact with the ensemble");
  } else if (!waits && now - heard_ > Duration::millis(timeout_ms_)) {
    close("the client was idle for the session timeout");
  } else if (!takes_output(now)) {
    cut("the client does not read its responses");
  } else {
    sweep_writes(now);
  }
}

// False: something waits for the client, and it has taken nothing for its session's timeout.
bool EdgeConnection::takes_output(Instant now) {
  const std::uint64_t taken = written_bytes_ - stream_->buffered();
  if (taken != taken_bytes_ || stream_->buffered() == 0) {
    taken_at_ = now;
  }
  taken_bytes_ = taken;
  return now - taken_at_ <= Duration::millis(timeout_ms_);
}

void EdgeConnection::cut(const char* why) {
  edge().lane().log().warning("edge", "disconnecting {} session=0x{:x}: {}, {} bytes queued",
                              ports::to_string(address()),
                              static_cast<std::uint64_t>(session_.value()), why, unread_bytes());
  ++edge().stats().clients_cut;
  close(why);
}

ClientFacts EdgeConnection::facts(Instant now, WallTime wall) const {
  ClientFacts facts;
  facts.address = address();
  facts.outstanding = outstanding();
  facts.received = received_;
  facts.sent = sent_;
  if (phase_ == Phase::open) {
    facts.session = session_;
    facts.last_op = last_op_;
    facts.established_at_ms = wall.millis - (now - established_).millis();
    facts.timeout_ms = timeout_ms_;
    facts.last_xid = last_xid_;
    facts.last_zxid = last_zxid_;
    facts.last_response_ms = (heard_ - Instant()).millis();
    facts.latency = latency_;
  }
  return facts;
}

void EdgeConnection::reset_facts() {
  received_ = sent_ = 0;
  latency_ = {};
}

}  // namespace synod::coordinator
