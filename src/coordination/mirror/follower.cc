#include "coordination/mirror/follower.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "platform/base/backoff.h"

namespace synod::mirror {
namespace {

constexpr Duration round_pause = Duration::millis(200);
// After a connection that came to nothing: another at once would fare no better.
constexpr Duration futile_pause = Duration::seconds(1);
constexpr Duration dial_timeout = Duration::seconds(2);
// The leader pings twice a tick; a tick is seldom more than a few seconds.
constexpr Duration silence_max = Duration::seconds(20);
constexpr Duration silence_interval = Duration::seconds(1);
constexpr std::size_t waiting_size_bytes_max = 512 << 20;
constexpr char part_name[] = "mirror";
constexpr char not_answered[] =
    "it closes the connection without a response. If its servers use TLS with each other "
    "(sslQuorum), pass the zoo.cfg of one of them; SASL between them (quorum.auth) is not "
    "supported";

}  // namespace

Follower::Follower(ports::Lane& lane, ports::Network& network, FollowerOptions options, Zxid held,
                   ports::Sender<Heard> to)
    : lane_(lane),
      network_(network),
      options_(std::move(options)),
      held_(held),
      to_(lane, std::move(to)) {
  knock();
  listen_for_silence();
}

Follower::~Follower() = default;

// --- finding the leader

void Follower::knock() {
  const ports::HostPort& server = options_.servers[next_];
  network_.resolve(lane_, server, scope_.wrap([this, server](auto&& found) {
    found ? dial(server, found->front()) : refused(found.error());
  }));
}

void Follower::dial(const ports::HostPort& server, const ports::Address& address) {
  ports::DialOptions options;
  options.timeout =
      grown_timeout(dial_timeout, dial_timeouts_ / static_cast<int>(options_.servers.size()),
                    dial_timeout_limit(options_.tls.enabled()));
  options.tls = options_.tls;
  if (options.tls.enabled() && options_.checks_hosts) {
    options.tls.peer_host = server.host;
  }
  dial_ = network_.dial(lane_, address, options, scope_.wrap([this, server](auto&& made) {
    made ? begin(server, std::move(made).value()) : refused(made.error());
  }));
}

void Follower::refused(const Error& error) {
  const std::string server = to_string(options_.servers[next_]);
  next_ = (next_ + 1) % options_.servers.size();
  dial_timeouts_ += error.code == ErrorCode::timed_out ? 1 : 0;
  if (error.code != ErrorCode::refused && error.message != last_refusal_) {
    last_refusal_ = error.message;
    lane_.log().warning(part_name, "{}: {}", server, error.message);
  }
  lane_.after(next_ == 0 ? round_pause : Duration(), scope_.wrap([this] { knock(); }));
}

void Follower::begin(const ports::HostPort& server, std::unique_ptr<ports::Stream> stream) {
  ++connection_;
  dial_timeouts_ = 0;
  leader_ = to_string(server);
  heard_at_ = lane_.now();
  answered_ = joined_ = false;
  asked_behind_ = held_;
  observer_.emplace(options_.id, held_);
  stream_ = std::move(stream);
  stream_->attach(lane_, *this);
  stream_->write(observer_->greeting());
}

// --- hearing it

void Follower::on_bytes(ByteView bytes) {
  if (!observer_.has_value()) {
    return;  // the connection is about to go
  }
  heard_at_ = lane_.now();
  answered_ = true;
  Heard heard;
  heard.connection = connection_;
  heard.asked_behind = asked_behind_;
  heard.size_bytes = bytes.size();
  const Status stepped = observer_->step(bytes, heard.effects);
  for (const zkdata::ObserverEffect& effect : heard.effects) {
    if (const auto* send = std::get_if<zkdata::Send>(&effect)) {
      stream_->write(send->bytes);
    }
    hold(effect);
  }
  waiting_size_bytes_ += heard.size_bytes;
  to_.send(std::move(heard));
  if (!stepped) {
    part(stepped.error().message);
  } else if (waiting_size_bytes_ > waiting_size_bytes_max && !paused_) {
    paused_ = true;
    stream_->pause_reading();
  }
}

// What the Store will have, once it has taken this.
void Follower::hold(const zkdata::ObserverEffect& effect) {
  if (const auto* transaction = std::get_if<zkdata::Transaction>(&effect)) {
    held_ = std::max(held_, transaction->zxid);
  } else if (const auto* tree = std::get_if<zkdata::TreeBegins>(&effect)) {
    held_ = Zxid();
    tree_zxid_ = tree->zxid;
  } else if (std::holds_alternative<zkdata::TreeEnd>(effect)) {
    held_ = tree_zxid_;
  } else if (std::holds_alternative<zkdata::Joined>(effect)) {
    joined_ = true;
    last_refusal_.clear();
    lane_.log().info(part_name, "following the leader {}", leader_);
  }
}

void Follower::on_taken(const Taken& taken) {
  waiting_size_bytes_ -= taken.size_bytes;
  if (taken.start_over && taken.connection == connection_) {
    held_ = Zxid();
    part("requesting a full snapshot");
  } else if (paused_ && waiting_size_bytes_ < waiting_size_bytes_max / 2) {
    paused_ = false;
    stream_->resume_reading();
  }
}

// --- losing it

void Follower::on_eof() { stream_->close(); }

void Follower::on_closed(const Error& reason) { part(reason.message); }

// May run within a callback of the stream, which therefore goes in the next turn.
void Follower::part(const std::string& why) {
  if (!observer_.has_value()) {
    return;
  }
  const std::string reason = answered_ ? why : not_answered;
  if (joined_ || reason != last_refusal_) {
    lane_.log().warning(part_name, "lost the connection to {}: {}", leader_, reason);
    last_refusal_ = reason;
  }
  observer_.reset();
  paused_ = false;
  to_.send(Heard{connection_, asked_behind_, 0, {}, true});
  lane_.after(Duration(), scope_.wrap([this] { stream_.reset(); }));
  lane_.after(joined_ ? Duration() : futile_pause, scope_.wrap([this] {
    next_ = 0;
    knock();
  }));
}

void Follower::listen_for_silence() {
  if (observer_.has_value() && !paused_ && lane_.now() - heard_at_ > silence_max) {
    part("it is unresponsive");
  }
  lane_.after(silence_interval, scope_.wrap([this] { listen_for_silence(); }));
}

}  // namespace synod::mirror
