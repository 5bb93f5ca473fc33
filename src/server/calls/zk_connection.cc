#include "server/calls/zk_connection.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "coordination/zkclient/adaptive_timeout.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

// Longer than this to get a connection is worth a word.
constexpr Duration told_after = Duration::millis(40);

// For how long a session is asked to live between commands.
constexpr Duration kept_for = Duration::seconds(30);

// The high half of a zxid names the leader's time in office.
std::int64_t epoch_of(Zxid zxid) {
  constexpr int epoch_shift = 32;
  return zxid.value() >> epoch_shift;
}

}  // namespace

bool ZkConnection::turn_until(const std::function<bool()>& done, Duration timeout) {
  Deadline deadline = session_.deadline(timeout);
  while (!done()) {
    if (deadline.has_passed() || !session_.wait(Duration::millis(2))) {
      return done();
    }
  }
  return true;
}

std::optional<Error> ZkConnection::connect() {
  zkclient::ClientOptions options;
  std::string servers = fmt::to_string(fmt::join(target_.coordinators, ","));
  const auto connect = zkclient::parse_connect_string(servers);
  if (!connect) {
    return Error{ErrorCode::invalid_argument,
                 "no coordinators are known; give them with --zk zk://host:port,..."};
  }
  options.connect = *connect;
  if (const auto named = zkclient::parse_connect_string(target_.zk); named) {
    options.connect.tls = named->tls;
    options.connect.checks_hosts = named->checks_hosts;
  }
  if (!options_.auth.empty()) {
    const std::size_t colon = std::min(options_.auth.find(':'), options_.auth.size());
    options.auth.push_back({options_.auth.substr(0, colon),
                            options_.auth.substr(std::min(colon + 1, options_.auth.size()))});
  }
  options.dialling = zkclient::Dialling::all_at_once;
  if (!options_.keep) {
    options.adaptive_timeout = std::make_shared<zkclient::AdaptiveTimeout>(options.session_timeout);
  }
  if (options_.keep) {
    options.session_timeout = kept_for;
    kept_ = take_session(target_.directory, session_.lane().wall());
  }
  return open(servers, std::move(options));
}

std::optional<Error> ZkConnection::open(const std::string& servers,
                                        zkclient::ClientOptions options) {
  if (kept_) {
    options.attach = kept_->credentials;
  }
  const Instant started = session_.lane().now();
  const auto settled = [&] {
    const zkclient::State state = client_->state();
    return state == zkclient::State::connected || state == zkclient::State::expired;
  };
  const auto begin = [&] {
    client_ = std::make_unique<zkclient::Client>(session_.lane(), network(), options,
                                                 [](zkclient::State) {});
    return turn_until(settled, options_.timeout);
  };
  bool done = begin();
  if (done && client_->state() == zkclient::State::expired) {
    kept_.reset();
    options.attach.reset();
    done = begin();
  }
  if (!done || client_->state() != zkclient::State::connected) {
    return Error{ErrorCode::unreachable, fmt::format("no coordinator of {} responds within {} ms",
                                                     servers, options_.timeout.millis())};
  }
  took_ = session_.lane().now() - started;
  session_.slowness().note(took_);
  const bool server_gone = kept_ && !session_.machine().processes().alive(kept_->process);
  if (took_ >= told_after || server_gone) {
    tell();
  }
  return std::nullopt;
}

// Worth a word: what took long, and a session that outlived its server or the leader.
void ZkConnection::tell() {
  if (options_.quiet) {
    return;
  }
  const std::string server = name_of(target_, client_->server());
  const auto took = static_cast<long long>(took_.millis());
  if (kept_) {
    stdio::println(stderr, "reconnected to {} after {} ms; session kept", server, took);
  } else {
    stdio::println(stderr, "connected to {} after {} ms", server, took);
  }
  told_ = true;
}

void ZkConnection::leave() {
  if (kept_ && !told_ && epoch_of(client_->last_zxid()) > epoch_of(kept_->zxid)) {
    tell();
  }
  if (!options_.keep || client_->state() != zkclient::State::connected) {
    bool closed = false;
    client_->close([&](const zkclient::Answer<void>&) { closed = true; });
    turn_until([&] { return closed; }, Duration::seconds(1));
    return;
  }
  KeptSession next;
  next.credentials = client_->credentials();
  next.server = client_->server();
  next.zxid = std::max(client_->last_zxid(), kept_ ? kept_->zxid : Zxid());
  if (const ClusterProcess* process = target_.file->find(next.server)) {
    next.process = process->process;
  }
  next.timeout = client_->session_timeout();
  next.used_at = session_.lane().wall();
  keep_session(target_.directory, next);
}

}  // namespace synod::cli
