#include "coordination/coordinator/peer/outgoing.h"

#include <algorithm>
#include <utility>

#include "platform/base/backoff.h"
#include "platform/ports/entropy.h"
#include "platform/ports/period.h"

namespace synod::coordinator::peer {
namespace {

constexpr Duration resolve_interval = Duration::seconds(1);
// A connection that ends sooner is not opened again at once: two servers with one number would cut
// each other's for ever.
constexpr Duration young_until = Duration::seconds(1);
// A dying process closes its sockets one by one: its listener may still accept the first redial.
// Only a refusal starts an election at once, so the next attempts do not back off.
constexpr int quick_redials_max = 4;
constexpr Duration quick_redial_delay = Duration::millis(1);

}  // namespace

Links::Outgoing::Outgoing(ports::Lane& lane, ports::Network& network, const LinksOptions& options,
                          NodeId peer, ports::HostPort endpoint, OutgoingOwner owner)
    : lane_(lane),
      network_(network),
      options_(options),
      peer_(peer),
      endpoint_(std::move(endpoint)),
      owner_(std::move(owner)),
      backoff_(options.redial_delay_min, options.redial_delay_max) {
  redial(Duration());
  ping();
}

Links::Outgoing::~Outgoing() {
  lane_.cancel(ping_timer_);
  lane_.cancel(redial_timer_);
}

bool Links::Outgoing::send(const PeerMessage& message) {
  if (!up_) {
    return false;
  }
  stream_->write(encode_frame(message));
  if (stream_->buffered() > options_.unsent_bytes_max) {
    drop("the peer is not reading");
    return false;
  }
  return true;
}

void Links::Outgoing::redial(Duration delay) {
  lane_.cancel(redial_timer_);
  redial_timer_ = lane_.after(delay, scope_.wrap([this] {
    redial_timer_ = ports::TimerId();
    dial();
  }));
}

// Of a connection that was up: only one that lasted resets the backoff.
bool Links::Outgoing::has_lived() {
  const bool lived = lane_.now() - up_since_ >= young_until;
  if (lived) {
    backoff_.reset();
  }
  return lived;
}

void Links::Outgoing::redial_later() {
  if (quick_redials_ > 0) {
    --quick_redials_;
    return redial(quick_redial_delay);
  }
  redial(backoff_.next(lane_.entropy().next()));
}

void Links::Outgoing::peer_is_there() {
  if (dial_timeouts_ > 0) {
    dial_.reset();  // it may wait for seconds before the kernel repeats its SYN
  }
  if (stream_ == nullptr && dial_ == nullptr) {
    backoff_.reset();
    redial(Duration());
  }
}

void Links::Outgoing::dial() {
  if (stream_ != nullptr || dial_ != nullptr || resolving_) {
    return;
  }
  if (!addresses_.empty() && lane_.now() - resolved_ < resolve_interval) {
    dial_next();
    return;
  }
  resolving_ = true;
  network_.resolve(lane_, endpoint_, scope_.wrap([this](auto&& addresses) {
    resolving_ = false;
    if (addresses) {
      addresses_ = *addresses;
      resolved_ = lane_.now();
    } else if (addresses_.empty()) {
      failed(addresses.error());
      return;
    }
    dial_next();
  }));
}

void Links::Outgoing::dial_next() { dial_at(addresses_[attempt_ % addresses_.size()]); }

void Links::Outgoing::dial_at(const ports::Address& address) {
  ports::DialOptions dial_options;
  dial_options.timeout = grown_timeout(options_.dial_timeout, dial_timeouts_,
                                       dial_timeout_limit(options_.tls.dial.enabled()));
  dial_options.tls = options_.tls.dial;
  if (options_.tls.checks_dialled) {
    dial_options.tls.peer_host = endpoint_.host;
  }
  dialled_ = address;
  dial_ = network_.dial(lane_, address, dial_options, [this](auto&& stream) {
    // The Dial must outlive its own callback.
    std::shared_ptr<ports::Dial> done = std::move(dial_);
    lane_.after(Duration(), [done] {});
    if (stream) {
      connected(std::move(stream).value());
    } else {
      failed(stream.error());
    }
  });
}

void Links::Outgoing::connected(std::unique_ptr<ports::Stream> stream) {
  reader_ = FrameReader();
  pings_.clear();
  stream_ = std::move(stream);
  stream_->attach(lane_, *this);
  stream_->write(encode_frame(owner_.hello()));
  heard_ = greeted_ = lane_.now();
}

void Links::Outgoing::failed(const Error& error) {
  // Of one that has several addresses another may still answer.
  const bool refused =
      error.code == ErrorCode::refused && (addresses_.size() < 2 || reached_ == dialled_);
  ++attempt_;
  dial_timeouts_ += error.code == ErrorCode::timed_out ? 1 : 0;
  quick_redials_ = refused ? 0 : quick_redials_;
  if (said_.insert(error.message).second) {
    lane_.log().info("peer", "node {} at {}: {}", peer_.value(), ports::to_string(endpoint_),
                     error.message);
  }
  redial_later();
  owner_.on_down(refused);
}

void Links::Outgoing::on_bytes(ByteView bytes) {
  heard_ = lane_.now();
  reader_.feed(bytes);
  while (stream_ != nullptr) {
    Result<ByteView> payload = reader_.next();
    if (payload && payload->empty()) {
      return;
    }
    Result<Frame> frame = payload ? decode_payload(*payload) : Result<Frame>(payload.error());
    if (!frame) {
      drop(frame.error().message);
      return;
    }
    take(*frame);
  }
}

void Links::Outgoing::take(const Frame& frame) {
  const auto* hello = std::get_if<Hello>(&frame);
  if (hello == nullptr) {
    dial_timeouts_ = silences_ = 0;
    if (!pings_.empty()) {
      owner_.on_round_trip(lane_.now() - pings_.front());
      pings_.pop_front();
    }
    return;  // a pong: on_bytes has noted the time
  }
  if (!hello->refusal.empty() || hello->from != peer_) {
    drop(hello->refusal.empty() ? "a different server responds at that address" : hello->refusal);
    return;
  }
  if (const std::string objection = owner_.objection(*hello); !objection.empty()) {
    drop(objection);
    return;
  }
  if (!up_) {
    up_ = true;
    if (lane_.now() - greeted_ < options_.silence_max / 2) {
      dial_timeouts_ = silences_ = 0;  // the first pong will be in time, too
    }
    quick_redials_ = 0;
    reached_ = dialled_;
    up_since_ = lane_.now();
    said_.clear();
    stream_->write(encode_frame(PeerMessage(Introduction{options_.introduction})));
    lane_.log().info("peer", "connected to node {}", peer_.value());
    owner_.on_up();
  }
}

void Links::Outgoing::on_eof() {
  if (stream_ != nullptr) {
    stream_->close();
  }
}

void Links::Outgoing::on_closed(const Error& reason) {
  if (stream_ == nullptr) {
    return;  // of the one that drop() has ended
  }
  const bool was_up = up_;
  up_ = false;
  ended_ = std::move(stream_);  // it is calling just now
  lane_.after(Duration(), scope_.wrap([this] { ended_.reset(); }));
  if (was_up) {
    lane_.log().info("peer", "connection to node {} ended: {}", peer_.value(), reason.message);
    if (has_lived()) {
      quick_redials_ = quick_redials_max;
      redial(Duration());
    } else {
      redial_later();
    }
    owner_.on_down(false);
  } else {
    ++attempt_;
    redial_later();
  }
}

// At once: what was queued is lost. May be called from inside the stream's own callback, or from a
// send: so the stream dies, and the owner hears of it, on the next turn.
void Links::Outgoing::drop(const std::string& why) {
  if (said_.insert(why).second) {
    lane_.log().warning("peer", "connection to node {} dropped: {}", peer_.value(), why);
  }
  const bool was_up = std::exchange(up_, false);
  if (was_up) {
    has_lived();
  }
  attempt_ += was_up ? 0 : 1;
  ended_ = std::move(stream_);
  lane_.after(Duration(), scope_.wrap([this, was_up] {
    ended_.reset();
    redial_later();
    if (was_up) {
      owner_.on_down(false);
    }
  }));
}

void Links::Outgoing::ping() {
  ping_timer_ = lane_.after(ports::until_next(lane_, options_.ping_interval), scope_.wrap([this] {
    const Duration silence_max =
        grown_timeout(options_.silence_max, silences_, options_.greeting_timeout_max);
    if (stream_ != nullptr && lane_.now() - heard_ > silence_max) {
      ++silences_;
      drop("unresponsive for too long");
    } else if (up_) {
      pings_.push_back(lane_.now());
      stream_->write(encode_frame(Ping{}));
    }
    ping();
  }));
}

}  // namespace synod::coordinator::peer
