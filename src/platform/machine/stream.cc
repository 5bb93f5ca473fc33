#include "platform/machine/stream.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <atomic>

#include "platform/base/check.h"
#include "platform/base/fifo.h"
#include "platform/machine/lane.h"
#include "platform/machine/user_behind.h"
#include "platform/machine/watch.h"
#include "platform/ports/sockets/tcp_controls.h"

namespace synod::machine {
namespace {

// How long a closing Stream tries to send what is queued, and then listens for the peer's end.
constexpr Duration close_timeout = Duration::seconds(3);
constexpr Duration linger_timeout = Duration::seconds(1);
// Reads of one turn before other descriptors get theirs.
constexpr int turn_reads_max = 4;
constexpr std::size_t turn_pieces_max = 64;
constexpr Duration silence_check_interval = Duration::seconds(10);
constexpr std::uint32_t silence_max_ms = 20000;

std::atomic<bool> checks_silence = false;

// What outlives the Stream while its Lane still holds tasks for it, or while it lingers.
class Core final : public TurnEnd, private WatchOwner, public std::enable_shared_from_this<Core> {
 public:
  Core(std::unique_ptr<Transport> transport, ports::Peer peer)
      : transport_(std::move(transport)), peer_(std::move(peer)) {}

  ~Core() override { release_descriptor(); }

  void attach(ports::Lane& lane, ports::StreamHandler& handler) {
    SYNOD_CHECK(lane_ == nullptr);
    lane_ = static_cast<ThreadLane*>(&lane);
    handler_ = &handler;
    const bool pending = transport_->has_pending();
    if (!watch_.open(*lane_, transport_->descriptor(), !paused_ && !pending)) {
      finish(Error{ErrorCode::unsupported, "watch descriptor: an ordinary file"});
      return;
    }
    arm_read();
  }

  void write(Bytes bytes) {
    if (handler_ == nullptr || closing_ || write_ended_ || finished_ || bytes.empty()) {
      return;
    }
    if (output_ == nullptr) {
      output_ = std::make_unique<Output>();
    }
    output_->size_bytes += bytes.size();
    output_->pieces.push_back(std::move(bytes));
    schedule_flush();
  }

  std::size_t buffered() const { return output_ == nullptr ? 0 : output_->size_bytes; }

  void limit_reads(std::uint32_t bytes) {
    read_kib_max_ = std::clamp(bytes >> 10, 1U, 127U) & 127U;
  }
  void pause() { paused_ = true; }
  void resume() {
    if (closing_) {
      return;
    }
    paused_ = false;
    arm_read();
  }

  void deliver_now() {
    Bytes& scratch = lane_->scratch();
    // Others may write without end; a pipe holds no more than that.
    constexpr std::size_t pipe_bytes_max = 1 << 20;
    for (std::size_t had = 0; had < pipe_bytes_max && !read_ended_ && !finished_ && !closing_;) {
      IoResult got = transport_->read(scratch.data(), scratch.size());
      if (got.kind == IoResult::Kind::end_of_file) {
        return on_end_of_file();
      }
      if (got.kind != IoResult::Kind::done || handler_ == nullptr) {
        return;  // what failed is told when the loop finds it
      }
      had += got.size;
      handler_->on_bytes(ByteView(scratch.data(), got.size));
    }
  }

  void shutdown_write() {
    if (!write_ended_) {
      write_ended_ = true;
      schedule_flush();
    }
  }

  void close() {
    if (closing_ || finished_ || handler_ == nullptr) {
      return;
    }
    closing_ = true;
    paused_ = true;
    set_timer(close_timeout, &Core::on_close_timeout);
    schedule_flush();
  }

  void reset() {
    const ::linger at_once{1, 0};
    (void)::setsockopt(descriptor(), SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
    finish(Error{ErrorCode::unreachable, "reset"});
  }

  // The user is gone: no callback from here on.
  void abandon() {
    handler_ = nullptr;
    if (!lingering_) {
      shut();
    }
  }

  const ports::Peer& peer() const { return peer_; }
  int descriptor() const { return transport_ == nullptr ? -1 : transport_->descriptor(); }
  std::optional<ports::UnixUser> user() const { return user_behind(descriptor(), peer_.address); }
  bool by_tls() const { return transport_ != nullptr && transport_->by_tls(); }
  bool has_outdated_certificates() const {
    return transport_ != nullptr && transport_->has_outdated_certificates();
  }

 private:
  // --- reading

  void arm_read() {
    if (reading_ != Wait::none || paused_ || read_ended_ || finished_ || lane_ == nullptr) {
      return;
    }
    if (!transport_->has_pending()) {
      wait_to_read(Wait::readable);
      return;
    }
    reading_ = Wait::task;
    lane_->post([self = shared_from_this()] {
      self->reading_ = Wait::none;
      if (!self->finished_ && self->handler_ != nullptr) {
        self->on_readable();
      }
    });
  }

  void on_readable() {
    if (lingering_) {
      swallow();
      return;
    }
    Bytes& scratch = lane_->scratch();
    for (int i = 0; i < turn_reads_max && !paused_ && !finished_ && handler_ != nullptr; ++i) {
      const std::size_t wanted =
          std::min<std::size_t>(scratch.size(), std::size_t{read_kib_max_} << 10);
      IoResult got = transport_->read(scratch.data(), wanted);
      switch (got.kind) {
        case IoResult::Kind::done: handler_->on_bytes(ByteView(scratch.data(), got.size)); break;
        case IoResult::Kind::want_read: arm_read(); return;
        case IoResult::Kind::want_write: wait_to_read(Wait::writable); return;
        case IoResult::Kind::end_of_file: on_end_of_file(); return;
        case IoResult::Kind::failed: finish(got.error); return;
      }
      if (got.size < wanted) {
        break;  // drained; what came since shows when armed again
      }
    }
    arm_read();
  }

  void on_end_of_file() {
    read_ended_ = true;
    const bool both = write_ended_ && output_ == nullptr;
    handler_->on_eof();
    if (both && handler_ != nullptr && !finished_) {
      finish(Error{ErrorCode::closed, "closed in both directions"});
    }
  }

  // --- writing

  // All that one turn writes leaves at its end.
  void schedule_flush() {
    if (flush_scheduled_ || writing_ != Wait::none || lane_ == nullptr) {
      return;
    }
    flush_scheduled_ = true;
    lane_->at_turn_end(shared_from_this());
  }

  void on_turn_end() override {
    flush_scheduled_ = false;
    flush();
  }

  void flush() {
    if (finished_ || handler_ == nullptr) {
      return;
    }
    const bool had_bytes = output_ != nullptr;
    if (checks_silence.load(std::memory_order_relaxed) && timer_ == ports::TimerId()) {
      set_timer(silence_check_interval, &Core::check_silence);
    }
    while (output_ != nullptr) {
      IoResult sent = send_pieces();
      switch (sent.kind) {
        case IoResult::Kind::done: consume(sent.size); break;
        case IoResult::Kind::want_write: wait_to_write(Wait::writable); return;
        case IoResult::Kind::want_read: wait_to_write(Wait::readable); return;
        default: finish(sent.error); return;
      }
    }
    on_sent(had_bytes);
  }

  IoResult send_pieces() {
    std::array<iovec, turn_pieces_max> pieces;
    Fifo<Bytes>& queue = output_->pieces;
    const std::size_t count = std::min(queue.size(), pieces.size());
    for (std::size_t i = 0; i < count; ++i) {
      const std::size_t skip = i == 0 ? output_->front_sent : 0;
      pieces[i] = iovec{queue[i].data() + skip, queue[i].size() - skip};
    }
    return transport_->write({pieces.data(), count});
  }

  void consume(std::size_t sent) {
    Output& output = *output_;
    output.size_bytes -= sent;
    output.front_sent += sent;
    if (output.size_bytes == 0) {
      output_.reset();
      return;
    }
    while (output.front_sent >= output.pieces.front().size()) {
      output.front_sent -= output.pieces.front().size();
      output.pieces.pop_front();
    }
  }

  void on_sent(bool had_bytes) {
    if ((write_ended_ || closing_) && !shut_down_) {
      shut_down_ = true;
      transport_->shutdown_write();
    }
    if (closing_) {
      linger();
      return;
    }
    if (had_bytes) {
      handler_->on_drained();
    }
    if (handler_ != nullptr && !finished_ && write_ended_ &&
        (read_ended_ || transport_->write_only())) {
      finish(Error{ErrorCode::closed, "closed in both directions"});
    }
  }

  // --- ending

  void linger() {
    if (!read_ended_ && transport_->resets_on_close()) {
      lingering_ = true;
      set_timer(linger_timeout, &Core::shut);
    }
    finish(Error{ErrorCode::closed, "closed"});
    if (lingering_ && reading_ != Wait::task) {
      wait_to_read(Wait::readable);
    }
  }

  void swallow() {
    Bytes& scratch = lane_->scratch();
    IoResult got;
    for (int i = 0; i < turn_reads_max; ++i) {
      got = transport_->read(scratch.data(), scratch.size());
      if (got.kind != IoResult::Kind::done) {
        break;
      }
    }
    if (got.kind == IoResult::Kind::done || got.kind == IoResult::Kind::want_read) {
      wait_to_read(Wait::readable);
    } else {
      shut();
    }
  }

  // Twice in a row, because a connection that was idle has an old acknowledgement too.
  void check_silence() {
    tcp_info info{};
    socklen_t size = sizeof(info);
    if (finished_ ||
        ::getsockopt(transport_->descriptor(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0) {
      return;
    }
    const bool retransmits = info.tcpi_retransmits > 0;
    if (retransmits && retransmitted_ && info.tcpi_last_ack_recv >= silence_max_ms) {
      finish(Error{ErrorCode::timed_out, "the peer acknowledges nothing"});
      return;
    }
    retransmitted_ = retransmits;
    if (info.tcpi_unacked > 0) {
      set_timer(silence_check_interval, &Core::check_silence);
    }
  }

  void on_close_timeout() {
    if (!finished_) {
      finish(Error{ErrorCode::timed_out, "the peer does not read"});
    }
  }

  // The end as the handler sees it, always on a later turn than the call that caused it.
  void finish(const Error& reason) {
    if (finished_) {
      return;
    }
    finished_ = true;
    if (!lingering_) {
      shut();
    }
    lane_->post([self = shared_from_this(), reason] {
      if (self->handler_ != nullptr) {
        self->handler_->on_closed(reason);
      }
    });
  }

  void shut() {
    lingering_ = false;
    finished_ = true;
    if (lane_ != nullptr && timer_ != ports::TimerId()) {
      const auto keep = shared_from_this();  // the timer's task may hold the last reference
      lane_->cancel(std::exchange(timer_, ports::TimerId()));
      release_descriptor();
      return;
    }
    release_descriptor();
  }

  void release_descriptor() {
    watch_.close();  // the transport closes the descriptor, TLS after its farewell
    transport_.reset();
  }

  // --- waiting

  // What a step waits for. While it runs it waits for nothing, but interest stays registered until
  // it is known what it waits for next.
  enum class Wait : std::uint8_t { none, readable, writable, task };

  void wait_to_read(Wait what) {
    reading_ = what;
    tell_interest();
  }
  void wait_to_write(Wait what) {
    writing_ = what;
    tell_interest();
  }
  void tell_interest() {
    watch_.want(reading_ == Wait::readable || writing_ == Wait::readable,
                reading_ == Wait::writable || writing_ == Wait::writable);
  }

  void on_ready(bool readable, bool writable) override {
    const auto keep = shared_from_this();  // the user may drop the Stream in a callback
    const auto due = [&](Wait wait) {
      return (wait == Wait::readable && readable) || (wait == Wait::writable && writable);
    };
    const bool read_due = due(reading_);
    const bool write_due = due(writing_);
    if (write_due) {
      writing_ = Wait::none;
      flush();
    }
    if (read_due) {
      reading_ = Wait::none;
      if (!finished_ || lingering_) {
        on_readable();
      }
    }
    tell_interest();
  }

  // What was written and has not left: never empty.
  struct Output {
    Fifo<Bytes> pieces;
    std::size_t front_sent = 0;  // bytes of pieces.front() that have left
    std::size_t size_bytes = 0;  // that have not
  };

  using Step = void (Core::*)();

  void set_timer(Duration delay, Step then) {
    if (timer_ != ports::TimerId()) {
      lane_->cancel(timer_);
    }
    timer_ = lane_->after(delay, [self = shared_from_this(), then] {
      self->timer_ = ports::TimerId();
      ((*self).*then)();
    });
  }

  std::unique_ptr<Transport> transport_;
  ThreadLane* lane_ = nullptr;
  ports::StreamHandler* handler_ = nullptr;
  Watch watch_{*this};
  ports::TimerId timer_;
  std::unique_ptr<Output> output_;  // nullptr: all has left

  [[no_unique_address]] ports::Peer peer_;  // what follows fits into its padding
  Wait reading_ = Wait::none;
  Wait writing_ = Wait::none;
  // Bits: there may be ten thousand idle connections.
  bool flush_scheduled_ : 1 = false;
  bool paused_ : 1 = false;
  bool read_ended_ : 1 = false;
  bool write_ended_ : 1 = false;  // shutdown_write() was called
  bool shut_down_ : 1 = false;    // and carried out
  bool closing_ : 1 = false;
  bool lingering_ : 1 = false;  // closed for the handler, swallowing what still comes
  bool finished_ : 1 = false;
  bool retransmitted_ : 1 = false;  // at the last check_silence()
  std::uint8_t read_kib_max_ : 7 = 127;
};

// There may be ten thousand idle ones; 16 bytes more stand before each (std::make_shared).
static_assert(sizeof(Core) <= 184);

class CoreStream final : public ports::Stream, public ports::TcpControls {
 public:
  explicit CoreStream(std::shared_ptr<Core> core) : core_(std::move(core)) {}
  ~CoreStream() override { core_->abandon(); }

  void attach(ports::Lane& lane, ports::StreamHandler& handler) override {
    core_->attach(lane, handler);
  }
  void write(Bytes bytes) override { core_->write(std::move(bytes)); }
  std::size_t buffered() const override { return core_->buffered(); }
  void pause_reading() override { core_->pause(); }
  void resume_reading() override { core_->resume(); }
  void deliver_now() override { core_->deliver_now(); }
  void shutdown_write() override { core_->shutdown_write(); }
  void close() override { core_->close(); }
  const ports::Peer& peer() const override { return core_->peer(); }
  std::optional<ports::UnixUser> user() const override { return core_->user(); }
  bool by_tls() const override { return core_->by_tls(); }

  void reset() override { core_->reset(); }
  void limit_reads(std::uint32_t bytes) override { core_->limit_reads(bytes); }
  void keep_alive(Duration idle, Duration interval, int probes) override {
    set_option(IPPROTO_TCP, TCP_KEEPIDLE, static_cast<int>(idle.seconds()));
    set_option(IPPROTO_TCP, TCP_KEEPINTVL, static_cast<int>(interval.seconds()));
    set_option(IPPROTO_TCP, TCP_KEEPCNT, probes);
    set_option(SOL_SOCKET, SO_KEEPALIVE, 1);
  }
  void limit_stalls(Duration limit) override {
    set_option(IPPROTO_TCP, TCP_USER_TIMEOUT, static_cast<int>(limit.millis()));
  }
  std::size_t unacknowledged() const override {
    int in_kernel = 0;
    const bool is_known = !by_tls() && ::ioctl(core_->descriptor(), SIOCOUTQ, &in_kernel) == 0;
    return is_known ? buffered() + static_cast<std::size_t>(in_kernel) : 0;
  }
  std::optional<Duration> silence() const override {
    tcp_info info{};
    socklen_t size = sizeof(info);
    if (::getsockopt(core_->descriptor(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0 ||
        info.tcpi_state == TCP_CLOSE) {
      return std::nullopt;
    }
    return Duration::millis(std::min(info.tcpi_last_ack_recv, info.tcpi_last_data_recv));
  }
  bool has_outdated_certificates() const override { return core_->has_outdated_certificates(); }

 private:
  void set_option(int level, int name, int value) {
    (void)::setsockopt(core_->descriptor(), level, name, &value, sizeof(value));
  }

  std::shared_ptr<Core> core_;
};

}  // namespace

void end_streams_to_silent_peers() { checks_silence = true; }

std::unique_ptr<ports::Stream> make_stream(std::unique_ptr<Transport> transport, ports::Peer peer) {
  return std::make_unique<CoreStream>(
      std::make_shared<Core>(std::move(transport), std::move(peer)));
}

}  // namespace synod::machine
