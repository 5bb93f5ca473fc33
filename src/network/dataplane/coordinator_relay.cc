#include "network/dataplane/coordinator_relay.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "coordination/zkwire/frame.h"
#include "network/names/dns/answers.h"
#include "platform/ports/entropy.h"
#include "platform/ports/sockets/tcp_controls.h"

namespace synod::dataplane {
namespace {

constexpr char relay_name[] = "local.coordinators.synod";
constexpr char relay_rules[] = " coordinators";  // no app has such a name
constexpr std::pair<std::uint16_t, const char*> relayed_protocols[] = {{2181, "zookeeper"},
                                                                       {2379, "etcd"}};
constexpr std::ptrdiff_t relayed_per_task_max = 128;
constexpr std::size_t relay_high_water_bytes = 256 << 10;
// A coordinator whose machine is off must not use up the client's own timeout.
constexpr Duration next_coordinator_after = Duration::millis(300);
constexpr Duration coordinator_dial_timeout = Duration::seconds(10);
constexpr Duration coordinator_silence_min = Duration::seconds(2);
constexpr Duration coordinator_silence_max = Duration::seconds(11);
constexpr Duration relay_check_interval = Duration::millis(250);
// A node whose tasks do not use the coordinators costs them no sessions.
constexpr Duration health_kept_for = Duration::seconds(60);
constexpr Duration relay_drain_delay = Duration::seconds(3);  // the successor has its rules by then
constexpr std::size_t relay_drain_share = 50;                 // of the connections, at each check
constexpr Duration relay_warning_interval = Duration::seconds(60);

}  // namespace

class CoordinatorRelay::Connection {
 public:
  Connection(CoordinatorRelay& relay, std::uint64_t number, std::unique_ptr<ports::Stream> caller)
      : relay_(relay), number_(number) {
    task_.stream = std::move(caller);
  }

  const std::string& container() const { return container_; }
  // Empty until it is connected.
  const ports::HostPort& server() const { return server_; }

  void begin(const CoordinatorRelayOptions::Task& task, std::string_view protocol) {
    // The task was found by the connection's addresses. After a reset they may be another task's,
    // while what the first one sent can still be read.
    if (ports::is_disconnected(*task_.stream)) {
      return end();
    }
    container_ = task.container;
    greeting_ = fmt::format("task {} {}\n", protocol, task.token);
    has_session_ = protocol == "zookeeper";
    untried_ = usable_coordinators(relay_.health_.poll());
    try_next();
  }

 private:
  struct Side final : ports::StreamHandler {
    explicit Side(Connection& connection) : owner(connection) {}
    Side& other() { return this == &owner.task_ ? owner.coordinator_ : owner.task_; }

    void on_bytes(ByteView bytes) override {
      if (!std::exchange(has_spoken, true) && this == &owner.coordinator_ && owner.has_session_) {
        owner.follow_session_timeout(bytes);
      }
      if (!other().is_closed) {
        other().stream->write(Bytes(bytes));
        if (other().stream->buffered() > relay_high_water_bytes) {
          stream->pause_reading();
        }
      }
    }
    void on_drained() override {
      if (!other().is_closed) {
        other().stream->resume_reading();
      }
    }
    // Clients of four-letter words close their half before they read.
    void on_eof() override {
      this == &owner.task_ && !other().is_closed ? other().stream->shutdown_write()
                                                 : stream->close();
    }
    void on_closed(const Error& reason) override {
      is_closed = true;
      if (this == &owner.coordinator_ && !has_spoken && reason.code == ErrorCode::io) {
        owner.relay_.warn(reason.message + "; is `workload` among its enforce.auth.schemes?");
      }
      other().is_closed ? owner.end() : other().stream->close();
    }

    Connection& owner;
    std::unique_ptr<ports::Stream> stream;
    bool has_spoken = false;
    bool is_closed = false;
  };

  void try_next() {
    if (untried_.empty()) {
      return attempts_ == 0 ? end() : void();
    }
    std::swap(untried_[relay_.lane_.entropy().next() % untried_.size()], untried_.back());
    const ports::HostPort server = untried_.back();
    untried_.pop_back();
    ++attempts_;
    relay_.network_.resolve(
        relay_.lane_, server,
        dialing_.wrap([this, server](const Result<std::vector<ports::Address>>& found) {
          found ? dial(found->front(), server) : failed(found.error());
        }));
    relay_.lane_.after(next_coordinator_after, dialing_.wrap([this] { try_next(); }));
  }

  void dial(const ports::Address& address, const ports::HostPort& server) {
    ports::Tls tls = zkclient::tls_towards(relay_.options_.coordinators, server);
    tls.certificate_path.clear();
    tls.key_path.clear();
    dials_.push_back(relay_.network_.dial(
        relay_.lane_, address, {coordinator_dial_timeout, tls},
        dialing_.wrap([this, server](Result<std::unique_ptr<ports::Stream>> stream) {
          stream ? connected(std::move(*stream), server) : failed(stream.error());
        })));
  }

  void failed(const Error& error) {
    if (--attempts_ == 0 && untried_.empty()) {
      relay_.warn(error.message);
    }
    try_next();
  }

  void connected(std::unique_ptr<ports::Stream> stream, const ports::HostPort& server) {
    server_ = server;
    dialing_.reset();
    relay_.lane_.after(Duration(), dialing_.wrap([this] { dials_.clear(); }));
    coordinator_.stream = std::move(stream);
    coordinator_.stream->attach(relay_.lane_, coordinator_);
    coordinator_.stream->write(std::exchange(greeting_, ""));
    // We answer the task's own probes, so we must notice a lost machine, and a lost container.
    limit_silence(coordinator_silence_max);
    task_.stream->attach(relay_.lane_, task_);
    ports::keep_alive(*task_.stream);
  }

  // Of the coordinator's kernel: a slow coordinator still acknowledges.
  void limit_silence(Duration limit) {
    const Duration second = Duration::seconds(1);
    ports::keep_alive(*coordinator_.stream, std::max(limit / 2, second), second);
    ports::limit_stalls(*coordinator_.stream, limit);
  }

  // A client gives up after two thirds of its timeout. With one address, Java's then pauses for up
  // to two seconds, which can cost it the session.
  void follow_session_timeout(ByteView first_bytes) {
    first_bytes.remove_prefix(std::min(first_bytes.size(), sizeof(std::int32_t)));
    if (const auto response = zkwire::decode_connect_response(first_bytes); response) {
      limit_silence(std::clamp(Duration::millis(response->timeout_ms) * 3 / 10,
                               coordinator_silence_min, coordinator_silence_max));
    }
  }

  void end() {
    dialing_.reset();
    relay_.lane_.after(Duration(), relay_.scope_.wrap([&relay = relay_, number = number_] {
      relay.connections_.erase(number);
    }));
  }

  CoordinatorRelay& relay_;
  const std::uint64_t number_;
  std::string container_;
  ports::HostPort server_;
  std::string greeting_;
  bool has_session_ = false;
  std::vector<ports::HostPort> untried_;
  std::vector<std::unique_ptr<ports::Dial>> dials_;
  std::size_t attempts_ = 0;  // under way
  Side task_{*this};
  Side coordinator_{*this};
  ports::Scope dialing_;
};

// No app has the range's last address.
CoordinatorRelay::CoordinatorRelay(ports::Lane& lane, ports::Network& network,
                                   names::Directory& directory, Steering& steering,
                                   CoordinatorRelayOptions options)
    : lane_(lane),
      network_(network),
      directory_(directory),
      steering_(steering),
      options_(std::move(options)),
      address_(steering.range().at(steering.range().size() - 1)),
      health_(lane, network, options_.coordinators) {
  directory_.add(*this);
  listen();
  move_connections();
}

CoordinatorRelay::~CoordinatorRelay() { directory_.remove(*this); }

// Before the table is known, our rules would replace a predecessor's for all apps.
void CoordinatorRelay::listen() {
  if (!listeners_.empty() || !directory_.is_known() || !steering_.is_available()) {
    return;
  }
  Translations translations;
  for (const auto& relayed : relayed_protocols) {
    const ports::Address at{address_, steering_.slot(listeners_.size())};
    auto listener =
        at.port == 0
            ? Error{ErrorCode::io, "no port is free"}
            : network_.listen(lane_, at, {}, [this, relayed](std::unique_ptr<ports::Stream> one) {
                accept(std::move(one), relayed.first, relayed.second);
              });
    if (!listener) {
      warn(listener.error().message);
      listeners_.clear();
      lane_.after(Duration::seconds(5), scope_.wrap([this] { listen(); }));
      return;
    }
    listeners_.push_back(std::move(*listener));
    translations[{{address_, relayed.first}, Protocol::tcp}] = at;
  }
  steering_.set(relay_rules, translations);
}

std::optional<names::dns::Answer> CoordinatorRelay::answer(
    const names::dns::Question& question) const {
  if (question.name != relay_name || !steering_.is_available()) {
    return std::nullopt;
  }
  names::dns::Answer told{.zone = names::dns::zone};
  if (listeners_.empty() || steering_.is_pending(relay_rules)) {
    told.code = names::dns::Code::failed;
  } else if (question.type == names::dns::Type::a) {
    told.records.push_back({question.name, names::dns::Type::a, address_});
  }
  return told;
}

void CoordinatorRelay::accept(std::unique_ptr<ports::Stream> stream, std::uint16_t port,
                              const char* protocol) {
  if (connections_.size() >= options_.connections_max) {
    return warn("too many connections");
  }
  const ports::Address from = stream->peer().address;
  const std::uint64_t number = ++last_number_;
  used_at_ = lane_.now();
  connections_[number] = std::make_unique<Connection>(*this, number, std::move(stream));
  options_.find_task(
      from, {address_, port},
      scope_.wrap([this, number, protocol](const CoordinatorRelayOptions::Task& task) {
        carry(number, task, protocol);
      }));
}

void CoordinatorRelay::carry(std::uint64_t number, const CoordinatorRelayOptions::Task& task,
                             const char* protocol) {
  const auto is_of_task = [&task](const auto& one) {
    return one.second->container() == task.container;
  };
  if (task.token.empty()) {
    warn("the caller is not a task with an identity");
  } else if (std::ranges::count_if(connections_, is_of_task) >= relayed_per_task_max) {
    warn("too many connections of the container " + task.container);
  } else if (const auto it = connections_.find(number); it != connections_.end()) {
    return it->second->begin(task, protocol);
  }
  connections_.erase(number);
}

void CoordinatorRelay::move_connections() {
  lane_.after(relay_check_interval, scope_.wrap([this] { move_connections(); }));
  if (connections_.empty()) {
    return lane_.now() - used_at_ < health_kept_for ? void() : health_.stop();
  }
  for (const ports::HostPort& failed : failed_coordinators(health_.poll(), lane_.now())) {
    const std::size_t ended = std::erase_if(
        connections_, [&failed](const auto& one) { return one.second->server() == failed; });
    if (ended > 0) {
      lane_.log().warning("dataplane", "{}: closed {} connections to {}, which does not serve",
                          relay_name, ended, ports::to_string(failed));
    }
  }
  if (draining_since_ && lane_.now() - *draining_since_ >= relay_drain_delay) {
    for (std::size_t due = 1 + connections_.size() / relay_drain_share;
         due > 0 && !connections_.empty(); --due) {
      connections_.erase(connections_.begin());
    }
  }
}

void CoordinatorRelay::warn(const std::string& text) {
  if (!warned_at_ || lane_.now() - *warned_at_ >= relay_warning_interval) {
    warned_at_ = lane_.now();
    lane_.log().warning("dataplane", "{}: {}", relay_name, text);
  }
}

}  // namespace synod::dataplane
