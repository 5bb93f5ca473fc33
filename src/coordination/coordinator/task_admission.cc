#include "coordination/coordinator/task_admission.h"

#include <algorithm>
#include <string>
#include <utility>

#include "coordination/coordinator/messages/task_peer.h"
#include "coordination/coordinator/zookeeper/rights.h"
#include "coordination/znode/acl.h"

namespace synod::coordinator {
namespace {

// As the length of a ZooKeeper frame this would be 1.9 GB.
constexpr std::string_view task_word = "task";
constexpr std::size_t task_line_size_max = 4096;
constexpr std::size_t arrivals_waiting_max = 1024;
constexpr std::size_t namespace_etcd_connections_max = 4096;  // a quarter of an edge's
constexpr std::uint32_t anonymous_per_second_max = 20;        // each may write a session to the log
constexpr Duration ticket_check_interval = Duration::seconds(1);
constexpr Duration admission_warning_interval = Duration::seconds(60);

}  // namespace

// Holds back a stream's first bytes until it is known whose they are.
class TaskAdmission::Arrival final : public ports::Stream, private ports::StreamHandler {
 public:
  // `ready`: there is enough to decide, or no more will come in time.
  Arrival(ports::Lane& lane, std::unique_ptr<ports::Stream> stream, Duration patience,
          std::function<void()> ready)
      : lane_(lane), stream_(std::move(stream)), peer_(stream_->peer()), ready_(std::move(ready)) {
    stream_->attach(lane_, *this);
    after(patience, [this] { ready_(); });
  }
  ~Arrival() override { lane_.cancel(timer_); }
  Arrival(const Arrival&) = delete;
  Arrival& operator=(const Arrival&) = delete;

  bool has_begun() const { return has_begun_ && !has_ended_; }
  // Removes the data plane's line; empty if there is none.
  std::string take_line() {
    const std::size_t end = held_.starts_with(task_word) ? held_.find('\n') : Bytes::npos;
    std::string line = end == Bytes::npos ? "" : held_.substr(0, end);
    held_.erase(0, line.empty() ? 0 : end + 1);
    return line;
  }
  // So that it counts neither as its node in ACLs, nor against the node's limit of connections.
  void name(std::string_view who) { peer_.address.host.insert(0, std::string(who) + "@"); }
  void keep(Holdings::Hold hold) { hold_ = std::move(hold); }
  void become(const RightsLogin& task) {
    name(std::string_view(task.task_of).substr(1));
    peer_.certificate_subject = task.task_of;
    peer_.certificate_expires_s = static_cast<std::uint32_t>(task.until_ms / 1000);
  }

  // Closes the connection once that is false.
  void require(std::function<bool()> is_valid) {
    lane_.after(ticket_check_interval, scope_.wrap([this, is_valid = std::move(is_valid)] {
      is_valid() ? require(is_valid) : stream_->close();
    }));
  }

  void attach(ports::Lane& /*lane*/, ports::StreamHandler& handler) override {
    handler_ = &handler;
    after(Duration(), [this] { release(); });
  }
  void write(Bytes bytes) override { stream_->write(std::move(bytes)); }
  std::size_t buffered() const override { return stream_->buffered(); }
  void pause_reading() override {
    is_paused_ = true;
    stream_->pause_reading();
  }
  void resume_reading() override {
    is_paused_ = false;
    is_released_ ? stream_->resume_reading() : after(Duration(), [this] { release(); });
  }
  void shutdown_write() override { stream_->shutdown_write(); }
  void close() override { stream_->close(); }
  const ports::Peer& peer() const override { return peer_; }
  bool by_tls() const override { return stream_->by_tls(); }

 private:
  void after(Duration delay, std::function<void()> task) {
    lane_.cancel(timer_);
    timer_ = lane_.after(delay, std::move(task));
  }

  void release() {
    if (is_paused_) {
      return;
    }
    is_released_ = true;
    if (peer_.certificate_expires_s != 0) {
      const std::int64_t until_ms = std::int64_t{peer_.certificate_expires_s} * 1000;
      after(Duration::millis(std::max<std::int64_t>(until_ms - lane_.wall().millis, 0)),
            [this] { stream_->close(); });
    }
    stream_->resume_reading();
    if (!held_.empty()) {
      handler_->on_bytes(std::exchange(held_, Bytes()));
    }
  }

  void on_bytes(ByteView bytes) override {
    if (is_released_) {
      return handler_->on_bytes(bytes);
    }
    held_ += bytes;
    has_begun_ = held_.starts_with(task_word)
                     ? held_.contains('\n') || held_.size() > task_line_size_max
                     : held_.size() >= task_word.size();
    if (has_begun_ && handler_ == nullptr) {
      stream_->pause_reading();
      after(Duration(), [this] { ready_(); });
    }
  }
  void on_eof() override { handler_ != nullptr ? handler_->on_eof() : end(); }
  void on_drained() override {
    if (handler_ != nullptr) {
      handler_->on_drained();
    }
  }
  void on_closed(const Error& reason) override {
    lane_.cancel(timer_);
    handler_ != nullptr ? handler_->on_closed(reason) : end();
  }
  void end() {
    has_ended_ = true;
    after(Duration(), [this] { ready_(); });
  }

  ports::Lane& lane_;
  const std::unique_ptr<ports::Stream> stream_;
  ports::Peer peer_;
  const std::function<void()> ready_;
  ports::StreamHandler* handler_ = nullptr;
  Bytes held_;
  Holdings::Hold hold_;
  ports::TimerId timer_;
  bool has_begun_ = false;
  bool has_ended_ = false;
  bool is_paused_ = false;
  bool is_released_ = false;
  ports::Scope scope_;
};

TaskAdmission::TaskAdmission(Edge& edge, Admitted admitted)
    : edge_(edge), admitted_(std::move(admitted)) {}

TaskAdmission::~TaskAdmission() = default;

void TaskAdmission::accept(std::unique_ptr<ports::Stream> stream) {
  if (waiting_.size() >= arrivals_waiting_max) {
    waiting_.erase(waiting_.begin());  // the oldest: a data plane speaks at once
  }
  const std::uint64_t number = ++last_number_;
  waiting_[number] = std::make_unique<Arrival>(
      edge_.lane(), std::move(stream), edge_.options().handshake_timeout, [this, number] {
        // Not from within the arrival, which may be destroyed.
        edge_.lane().after(Duration(), scope_.wrap([this, number] { decide(number); }));
      });
}

void TaskAdmission::decide(std::uint64_t number) {
  auto taken = waiting_.extract(number);
  if (taken.empty() || !taken.mapped()->has_begun()) {
    return;
  }
  Arrival& arrival = *taken.mapped();
  if (is_cluster_state_open()) {
    return warn(arrival.peer().address, "the cluster state has no password");
  }
  std::optional<Protocol> protocol;
  if (const std::string line = arrival.take_line(); !line.empty()) {
    protocol = identify(line, arrival);
  } else if (takes_anonymous()) {
    arrival.name("anonymous");
    protocol = Protocol::zookeeper;
  } else {
    warn(arrival.peer().address, "too many of them connect");
  }
  if (protocol) {
    admitted_(*protocol, std::move(taken.mapped()));
  }
}

// A task that could read the cluster's key could sign as anybody.
bool TaskAdmission::is_cluster_state_open() {
  bool is_open = false;
  edge_.with_state([&](const znode::State& state) {
    const znode::Node* key = state.tree().find(edge_.options().auth.rights + "/key");
    is_open = key != nullptr &&
              znode::permits(*state.tree().acl_of(*key), zkwire::perm::read, {}, edge_.switches());
  });
  return is_open;
}

std::optional<TaskAdmission::Protocol> TaskAdmission::identify(std::string_view line,
                                                               Arrival& arrival) {
  const std::size_t space = line.rfind(' ');
  const std::string_view words = line.substr(0, space);
  RightsLogin login;
  if (words == "task zookeeper" || words == "task etcd") {
    edge_.with_state([&](const znode::State& state) {
      login = rights_login(state.tree(), edge_.options().auth.rights, line.substr(space + 1),
                           edge_.lane().wall());
    });
  }
  if (login.task_of.empty()) {
    warn(arrival.peer().address, "its task's identity is not valid");
    return std::nullopt;
  }
  if (const std::string_view name = namespace_of(login.task_of); words == "task etcd") {
    if (etcd_connections_.of(name) >= namespace_etcd_connections_max &&
        edge_.quotas().key_bytes_max(name, true)) {
      warn(arrival.peer().address, std::string(name) + " has too many connections to etcd's API");
      return std::nullopt;
    }
    arrival.keep(etcd_connections_.add(name, 1));
  }
  arrival.become(login);
  if (login.issued_to) {
    arrival.require([this, alive = std::weak_ptr(alive_), login] {
      return !alive.expired() && is_valid(login);
    });
  }
  return words == "task etcd" ? Protocol::etcd : Protocol::zookeeper;
}

bool TaskAdmission::is_valid(const RightsLogin& login) {
  bool has_ids = false;
  edge_.with_state([&](const znode::State& state) {
    has_ids =
        rights_identities(state.tree(), edge_.options().auth.rights, login, edge_.lane().wall())
            .has_value();
  });
  return has_ids;
}

bool TaskAdmission::takes_anonymous() {
  if (const Instant now = edge_.lane().now(); now - second_began_ >= Duration::seconds(1)) {
    second_began_ = now;
    anonymous_in_second_ = 0;
  }
  return ++anonymous_in_second_ <= anonymous_per_second_max;
}

void TaskAdmission::warn(const ports::Address& from, std::string_view why) {
  const Instant now = edge_.lane().now();
  if (!warned_at_ || now - *warned_at_ >= admission_warning_interval) {
    warned_at_ = now;
    edge_.lane().log().warning("edge", "rejected a client without a certificate at {}: {}",
                               ports::to_string(from), why);
  }
}

}  // namespace synod::coordinator
