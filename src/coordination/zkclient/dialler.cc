#include "coordination/zkclient/dialler.h"

#include <algorithm>
#include <utility>

#include "platform/base/backoff.h"
#include "platform/ports/entropy.h"

namespace synod::zkclient {
namespace {

constexpr Duration pause_least = Duration::millis(10);
constexpr Duration pause_most = Duration::millis(500);
// A change of leader or a restart takes less, and concerns nobody.
constexpr Duration told_after = Duration::seconds(2);
// A machine that is gone answers nothing: whoever waits long for it loses the session meanwhile.
constexpr Duration alone_for = Duration::millis(100);

// A server without a leader closes each connection after its TLS handshake. Clients that keep
// returning at once would take the CPU that the election needs. A new leader grants each session
// its whole timeout, of which this pause uses little.
Duration pause_in_outage(Duration searched, Duration session_timeout) {
  return std::min(searched / 4, session_timeout / 8);
}

}  // namespace

Dialler::Dialler(ports::Lane& lane, ports::Network& network, const ClientOptions& options,
                 Connected connected)
    : lane_(lane), network_(network), options_(options), connected_(std::move(connected)) {}

Dialler::~Dialler() = default;

void Dialler::settle() {
  rounds_ = 0;
  round_.clear();
}

void Dialler::served() {
  timeouts_ = 0;
  if (std::exchange(told_, false)) {
    lane_.log().info("zkclient", "the coordination service is reachable");
  }
}

void Dialler::stop() {
  scope_.reset();
  dials_.clear();
  under_way_ = 0;
}

void Dialler::next(Duration timeout) {
  stop();
  timeout_ = timeout;
  begin();
}

void Dialler::begin() {
  if (!round_.empty()) {
    try_next();
    return;
  }
  Duration pause;
  if (rounds_ == 0) {
    searching_since_ = lane_.now();
  } else {
    tell_of_a_long_search();
    const Duration most =
        std::max(std::min(pause_most, pause_least * (std::int64_t{1} << std::min(rounds_, 7))),
                 pause_in_outage(lane_.now() - searching_since_, options_.session_timeout));
    pause = Duration::nanos(
        most.nanos() / 2 + static_cast<std::int64_t>(lane_.entropy().next() %
                                                     static_cast<std::uint64_t>(most.nanos() / 2)));
  }
  ++rounds_;
  lane_.after(pause, scope_.wrap([this] { fill_round(); }));
}

void Dialler::tell_of_a_long_search() {
  if (!told_ && lane_.now() - searching_since_ > told_after) {
    told_ = true;
    lane_.log().warning("zkclient", "none of {} is serving{}; retrying",
                        servers_text(options_.connect), last_.empty() ? "" : " (" + last_ + ")");
  }
}

std::size_t Dialler::server_count() const {
  const auto& roster = options_.connect.roster;
  return std::max(
      {options_.connect.servers.size(), roster ? roster->servers().size() : 0, std::size_t{1}});
}

int Dialler::doublings_after(int expiries) const {
  return expiries / static_cast<int>(server_count());
}

void Dialler::fill_round() {
  round_ = all_servers(options_.connect);
  if (round_.empty()) {
    return begin();  // the roster may get some
  }
  for (std::size_t i = round_.size(); i > 1; --i) {
    std::swap(round_[i - 1], round_[lane_.entropy().next() % i]);
  }
  std::stable_partition(round_.begin(), round_.end(),
                        [this](const auto& server) { return failed_.contains(server); });
  // In a hurry, the servers of the first round are asked together. If the first that connects is of
  // no use after all, the rest is tried in later rounds, one by one.
  const bool together = options_.dialling == Dialling::all_at_once && rounds_ % 2 == 1;
  do {
    try_next();
  } while (together && !round_.empty());
}

void Dialler::try_next() {
  const ports::HostPort server = round_.back();
  round_.pop_back();
  const std::uint64_t tried = ++tried_last_;
  if (options_.dialling == Dialling::one_by_one) {
    lane_.after(alone_for, scope_.wrap([this, tried] {
      if (tried == tried_last_ && under_way_ > 0 && !round_.empty()) {
        try_next();
      }
    }));
  }
  resolve(server);
}

void Dialler::resolve(const ports::HostPort& server) {
  ++under_way_;
  network_.resolve(lane_, server,
                   scope_.wrap([this, server](Result<std::vector<ports::Address>> found) {
                     if (found) {
                       dial(server, std::move(found).value());
                     } else {
                       last_ = found.error().message;
                       lane_.log().debug("zkclient", "{}", to_string(found.error()));
                       on_failure(server);
                     }
                   }));
}

// The addresses of one name, one after the other.
void Dialler::dial(const ports::HostPort& server, std::vector<ports::Address> addresses) {
  const ports::Address to = addresses.front();
  addresses.erase(addresses.begin());
  const std::uint64_t attempt = ++attempt_last_;
  ports::DialOptions dial_options;
  dial_options.timeout = grown_timeout(timeout_, doublings_after(timeouts_),
                                       dial_timeout_limit(options_.connect.tls.enabled()));
  dial_options.tls = tls_towards(options_.connect, server);
  auto done = scope_.wrap([this, attempt, server, rest = std::move(addresses)](
                              Result<std::unique_ptr<ports::Stream>> stream) {
    if (stream) {
      // The winner: the other attempts end with the Scope.
      failed_.erase(server);
      const Connected connected = connected_;
      auto taken = std::move(stream).value();
      // This very Dial is in its own callback: it goes on a later turn.
      lane_.after(Duration(), [own = std::move(dials_[attempt])]() mutable { own.reset(); });
      stop();
      connected(std::move(taken));
      return;
    }
    say(stream.error());
    timeouts_ += stream.error().code == ErrorCode::timed_out ? 1 : 0;
    if (rest.empty()) {
      on_failure(server);
    } else {
      dial(server, rest);
    }
  });
  dials_[attempt] = network_.dial(lane_, to, dial_options, std::move(done));
}

// A server that is away comes back; certificates that do not fit stay so.
void Dialler::say(const Error& error) {
  last_ = error.message;
  const bool lasts = options_.connect.tls.enabled() && error.code != ErrorCode::refused &&
                     error.code != ErrorCode::timed_out && error.code != ErrorCode::unreachable &&
                     error.code != ErrorCode::closed;
  if (lasts && said_ != error.message) {
    said_ = error.message;
    lane_.log().error("zkclient", "{}", error.message);
  } else {
    lane_.log().debug("zkclient", "{}", to_string(error));
  }
}

void Dialler::on_failure(const ports::HostPort& server) {
  failed_.insert(server);
  if (--under_way_ == 0) {
    lane_.after(Duration(), scope_.wrap([this] {
      dials_.clear();
      begin();
    }));
  }
}

}  // namespace synod::zkclient
