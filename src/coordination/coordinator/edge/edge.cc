#include "coordination/coordinator/edge/edge.h"

#include <algorithm>
#include <utility>

#include "coordination/coordinator/config/workloads.h"
#include "coordination/zkwire/frame.h"
#include "platform/ports/entropy.h"
#include "platform/ports/period.h"

namespace synod::coordinator {
namespace {

constexpr Duration tick_period = Duration::millis(100);
constexpr Duration sweep_period = Duration::millis(500);
// A replica without an ensemble keeps its clients this long: a change of leader takes less, also
// where each of its four flushes takes 300 ms. What is longer is a server that is cut off, and
// others serve.
constexpr Duration serving_grace = Duration::millis(1500);
// What is in flight when the process is told to stop is answered within this, or not here.
constexpr Duration drain_max = Duration::seconds(1);

// Connections that are told of an event in one turn: a quarter of a millisecond's work.
constexpr std::size_t told_in_a_turn = 64;

// Lines a second about slow requests; all are counted.
constexpr std::uint64_t slow_said_max = 10;

// Session ids: the server in the top byte, the edge in the next four bits, then a number that
// rises.
constexpr int server_shift = 56;
constexpr int edge_shift = 52;
constexpr int clock_shift = 8;
constexpr std::uint64_t number_mask = (std::uint64_t{1} << edge_shift) - 1;

}  // namespace

Edge::Edge(ports::Lane& lane, Shared& shared, ports::Sender<EdgeMessage> engine,
           EdgeOptions options)
    : lane_(lane),
      shared_(shared),
      engine_(std::move(engine)),
      options_(std::move(options)),
      quotas_(options_.auth.rights, {options_.state_limit_bytes, options_.etcd_quota_bytes},
              admits_workloads(options_.auth)),
      shares_(options_.shares),
      write_turns_(lane, engine_, options_.index, options_.shares),
      started_(lane.now()),
      looked_at_(started_),
      touched_at_(started_),
      swept_at_(started_) {
  lane_.after(tick_period, scope_.wrap([this] { tick(); }));
}

Edge::~Edge() = default;

void Edge::accept(std::unique_ptr<ports::Stream> stream, const MakeClient& make) {
  if (draining_) {
    return;  // the stream closes
  }
  const std::string host = stream->peer().address.host;
  const auto known = per_address_.find(host);
  const std::size_t of_address = known == per_address_.end() ? 0 : known->second;
  const bool too_many =
      (options_.connections_max != 0 && connections_.size() >= options_.connections_max) ||
      (options_.connections_per_address_max != 0 &&
       of_address >= options_.connections_per_address_max);
  if (too_many) {
    ++stats_.connections_refused;
    lane_.log().warning("edge", "too many connections from {}: rejected", host);
    return;  // the stream closes
  }
  ++stats_.connections_accepted;
  ++per_address_[host];
  Client& connection =
      connections_.add([&](ConnectionId id) { return make(id, std::move(stream)); });
  connection.start();
}

void Edge::remove(ConnectionId id) {
  Client* connection = find(id);
  if (connection == nullptr) {
    return;
  }
  watches_.drop(id);
  watches_held_.erase(id);
  unbind(connection->session(), id);
  close_nonce(connection->nonce());
  challenges_.erase(id);
  kerberos_logins_.erase(id);
  for (auto it = tickets_of_.lower_bound({id, 0}); it != tickets_of_.end() && it->first == id;) {
    tickets_.erase(it->second);
    it = tickets_of_.erase(it);
  }
  const auto address = per_address_.find(connection->address().host);
  if (address != per_address_.end() && --address->second == 0) {
    per_address_.erase(address);
  }
  ++stats_.connections_closed;
  // Its stream is calling just now.
  ended_.push_back(connections_.remove(id));
  lane_.after(Duration(), scope_.wrap([this] { ended_.clear(); }));
  if (draining_ && connections_.empty()) {
    end_drain();
  }
}

std::uint64_t Edge::count_watches(ConnectionId id, std::string_view name) {
  if (const std::size_t count = watches_.count_of(id); count != 0) {
    watches_held_[id] = task_watches_.add(name, count);
  } else {
    watches_held_.erase(id);
  }
  return task_watches_.of(name);
}

void Edge::drain(std::function<void()> drained) {
  draining_ = true;
  drained_ = std::move(drained);
  if (connections_.empty()) {
    end_drain();
    return;
  }
  connections_.each([&](ConnectionId id, Client&) { make_ready(id); });
  lane_.after(drain_max, scope_.wrap([this] {
    if (drained_) {
      lane_.log().warning("edge", "closing {} connections: no response within {} ms",
                          connections_.size(), drain_max.millis());
      end_drain();
    }
  }));
  pump();
}

void Edge::end_drain() {
  if (drained_) {
    lane_.after(Duration(), scope_.wrap(std::exchange(drained_, nullptr)));
  }
}

Client* Edge::find_session(SessionId session) {
  const auto found = sessions_.find(session);
  return found == sessions_.end() ? nullptr : find(found->second);
}

void Edge::bind(SessionId session, ConnectionId connection) {
  Client* other = find_session(session);
  sessions_[session] = connection;
  if (other != nullptr) {
    other->close("the session was reattached");
  }
}

void Edge::unbind(SessionId session, ConnectionId connection) {
  const auto found = sessions_.find(session);
  if (found != sessions_.end() && found->second == connection) {
    sessions_.erase(found);
  }
}

std::uint32_t Edge::minter() const { return (options_.self.value() << 8) | options_.index; }

SessionId Edge::mint_session() {
  std::uint64_t highest = 0;
  {
    const ports::ReadHold hold(shared_.gate, options_.index);
    highest = static_cast<std::uint64_t>(shared_.state.highest_session_of(minter()));
  }
  const std::uint64_t base =
      (static_cast<std::uint64_t>(options_.self.value()) << server_shift) |
      (static_cast<std::uint64_t>(options_.index & 0xf) << edge_shift) |
      ((static_cast<std::uint64_t>(lane_.wall().millis) << clock_shift) & number_mask);
  // The clock keeps ids of different runs apart; what rises is what the log has seen.
  last_session_ = std::max({last_session_ + 1, highest + 1, base});
  return SessionId(static_cast<std::int64_t>(last_session_));
}

std::uint64_t Edge::open_nonce(ConnectionId connection) {
  std::uint64_t nonce = lane_.entropy().next();
  while (nonce == 0 || openings_.contains(nonce)) {
    nonce = lane_.entropy().next();
  }
  openings_.emplace(nonce, connection);
  return nonce;
}

std::string Edge::open_challenge(ConnectionId connection) {
  Bytes random;
  for (int i = 0; i < 2; ++i) {
    const std::uint64_t word = lane_.entropy().next();
    random.append(reinterpret_cast<const char*>(&word), sizeof(word));
  }
  return challenges_[connection] = to_hex(random);
}

std::string Edge::close_challenge(ConnectionId connection) {
  const auto found = challenges_.find(connection);
  return found == challenges_.end() ? "" : challenges_.extract(found).mapped();
}

ports::KerberosLogin& Edge::kerberos_login(ConnectionId connection) {
  std::unique_ptr<ports::KerberosLogin>& login = kerberos_logins_[connection];
  if (login == nullptr) {
    login = options_.kerberos->begin(lane_);
  }
  return *login;
}

std::unique_ptr<ports::KerberosLogin> Edge::end_kerberos_login(ConnectionId connection) {
  const auto found = kerberos_logins_.find(connection);
  if (found == kerberos_logins_.end()) {
    return nullptr;
  }
  std::unique_ptr<ports::KerberosLogin> ended = std::move(found->second);
  kerberos_logins_.erase(found);
  return ended;
}

std::uint64_t Edge::open_ticket(ConnectionId connection) {
  tickets_.emplace(++last_ticket_, connection);
  tickets_of_.emplace(connection, last_ticket_);
  return last_ticket_;
}

void Edge::forget_ticket(std::uint64_t ticket) {
  const auto found = tickets_.find(ticket);
  if (found != tickets_.end()) {
    tickets_of_.erase({found->second, ticket});
    tickets_.erase(found);
  }
}

// --- the pump

void Edge::wake() { pump(); }

void Edge::pump() {
  if (pumping_) {
    return;
  }
  pumping_ = true;
  turn_ = lane_.now();
  with_state([this](const znode::State& state) {
    state_bytes_ = size_bytes(state.counts());
    quotas_.refresh(state.tree());
  });
  do {
    while (!ready_.empty()) {
      std::vector<ConnectionId> ready;
      ready.swap(ready_);
      for (const ConnectionId id : ready) {
        if (Client* connection = find(id)) {
          const std::size_t before = connection->unread_bytes();
          if (before == 0) {
            unread_at_sweep_.erase(id);
          }
          connection->run();
          count_output(std::max(connection->unread_bytes(), before) - before);
        }
      }
    }
    take_turns();
    wake_those_who_waited();
  } while (!ready_.empty());
  const std::vector<ConnectionId> dirty = std::exchange(dirty_, {});
  for (const ConnectionId id : dirty) {
    if (Client* connection = find(id)) {
      connection->flush();
    }
  }
  flush_told();
  pumping_ = false;
}

std::size_t Edge::at_work() const {
  std::size_t count = 0;
  connections_.each(
      [&](ConnectionId, Client& connection) { count += connection.at_work() ? 1 : 0; });
  return count;
}

void Edge::run_later(ConnectionId id) {
  lane_.after(Duration(), scope_.wrap([this, id] {
    if (Client* connection = find(id)) {
      connection->go_on();
    }
    pump();
  }));
}

// A watch of ten thousand sessions fires: nobody else waits until all of them have been told.
void Edge::flush_told() {
  for (std::size_t i = 0; i < told_in_a_turn && !told_.empty(); ++i) {
    const ConnectionId id = told_.front();
    told_.pop_front();
    if (Client* connection = find(id)) {
      connection->flush_events();
    }
  }
  if (!told_.empty() && !std::exchange(telling_later_, true)) {
    lane_.after(Duration(), scope_.wrap([this] {
      telling_later_ = false;
      pump();
    }));
  }
}

// Items that come in while one is dealt with wait behind the others.
void Edge::process_inbox(std::vector<InboxItem>& items) {
  if (processing_) {
    for (InboxItem& item : items) {
      deferred_.push_back(std::move(item));
    }
    return;
  }
  processing_ = true;
  for (InboxItem& item : items) {
    std::visit([this](auto& i) { process(i); }, item);
  }
  while (!deferred_.empty()) {
    InboxItem item = std::move(deferred_.front());
    deferred_.pop_front();
    std::visit([this](auto& i) { process(i); }, item);
  }
  processing_ = false;
}

void Edge::process(const Applied& item) {
  if (item.sequence == Sequence()) {
    const auto opening = openings_.find(item.nonce);
    if (opening != openings_.end()) {
      if (Client* connection = find(opening->second)) {
        connection->opened(item.outcome);
      }
    }
    return;
  }
  if (Client* connection = find_session(item.session)) {
    connection->decided(item);
  }
}

void Edge::process(ReadsAnswered& item) {
  if (Client* connection = find_session(item.session)) {
    connection->answered(item);
  }
}

void Edge::process(const Fired& item) {
  if (watches_.empty()) {
    return;
  }
  const std::vector<znode::Watcher> receivers = watches_.fire(item.trigger.type, item.trigger.path);
  if (receivers.empty()) {
    return;
  }
  const Bytes frame = zkwire::frame(zkwire::encode_event(
      item.zxid.value(),
      {item.trigger.type, zkwire::KeeperState::sync_connected, item.trigger.path}));
  for (const znode::Watcher watcher : receivers) {
    if (Client* connection = find(watcher)) {
      connection->deliver(item.trigger, frame);
      if (options_.planted == PlantedBug::watch_fires_twice) {
        connection->deliver(item.trigger, frame);
      }
      count_output(frame.size());
    }
  }
}

void Edge::process(const SessionChanged& item) {
  if (Client* connection = find_session(item.effect.session)) {
    connection->changed(item.effect);
  }
}

void Edge::process(const PathRenewed&) {
  connections_.each([&](ConnectionId, Client& connection) { connection.path_renewed(); });
}

void Edge::process(const Synced& item) {
  const auto found = tickets_.find(item.ticket);
  if (found != tickets_.end()) {
    if (Client* connection = find(found->second)) {
      connection->synced(item);
    }
  }
}

void Edge::process(const StateReplaced&) {
  // Which changes lie between is unknown. Whoever watches or waits is closed: clients come back and
  // restore their watches relative to what they have seen, which is exact. The others stay if their
  // session is still theirs.
  std::vector<Client*> doomed;
  {
    const ports::ReadHold hold(shared_.gate, options_.index);
    connections_.each([&](ConnectionId id, Client& connection) {
      if (!connection.is_open()) {
        return;
      }
      const znode::Session* session = shared_.state.find_session(connection.session());
      if (session == nullptr || session->generation != connection.generation() ||
          connection.has_unanswered_writes() || watches_.is_watching(id)) {
        doomed.push_back(&connection);
      }
    });
  }
  for (Client* connection : doomed) {
    connection->close("the state was replaced by a snapshot");
  }
}

// --- time

ClusterView Edge::view() {
  const ports::ReadHold hold(shared_.gate, options_.index);
  return shared_.view;
}

void Edge::tick() {
  const Instant now = lane_.now();
  lane_.after(ports::until_next(lane_, tick_period), scope_.wrap([this] { tick(); }));
  if (write_turns_.resume()) {
    resubmit();
  }
  if (now - touched_at_ >= Duration::millis(options_.session_timeout_ms_min) / 3) {
    touched_at_ = now;
    send_touches();
  }
  const bool was_lost = serving_lost_;
  look_at_service(now);
  if (now - swept_at_ >= sweep_period || serving_lost_ != was_lost) {
    swept_at_ = now;
    sweep(now);
  }
  pump();
}

void Edge::resubmit() {
  connections_.each([&](ConnectionId, Client& connection) { connection.submit_more(); });
}

void Edge::send_touches_early() {
  const Instant now = lane_.now();
  if (now - touched_at_ >= tick_period / 2) {
    touched_at_ = now;
    send_touches();
  }
}

void Edge::send_touches() {
  if (touched_.empty()) {
    return;
  }
  if (submit(Touch{options_.index, touched_})) {
    touched_.clear();
    ++touch_number_;
  }
}

void Edge::look_at_service(Instant now) {
  const ClusterView cluster = view();
  // A machine that stood still heard nobody meanwhile; that says nothing about the others.
  const Duration seen = std::min(now - looked_at_, tick_period * 2);
  looked_at_ = now;
  not_serving_for_ = cluster.serving ? Duration() : not_serving_for_ + seen;
  serving_lost_ = not_serving_for_ > serving_grace;
  const bool may = options_.read_only_after > Duration() && !cluster.failed &&
                   cluster.applied > Slot();  // an empty disk has nothing to show
  const bool did = std::exchange(reads_only_, may && not_serving_for_ >= options_.read_only_after);
  if (reads_only_ && !did) {
    lane_.log().warning("edge", "no quorum: serving read-only clients only");
  } else if (did && !reads_only_) {
    end_read_only();
  }
}

// Its clients come back as those of the ensemble.
void Edge::end_read_only() {
  connections_.each([](ConnectionId, Client& connection) {
    if (connection.reads_only()) {
      connection.close("the quorum is restored");
    }
  });
}

void Edge::sweep(Instant now) {
  connections_.each([&](ConnectionId, Client& connection) {
    connection.sweep(now, serving_lost_ && !reads_only_);
  });
  sweep_output();
}

void Edge::say_slow(Instant since, const std::string& request) {
  ++stats_.slow_requests;
  if (turn_ - slow_second_ >= Duration::seconds(1)) {
    slow_second_ = turn_;
    slow_said_ = 0;
  }
  if (++slow_said_ <= slow_said_max) {
    lane_.log().warning("edge", "slow: {} took {} ms", request, (turn_ - since).millis());
  }
}

EdgeFacts Edge::facts(const FactsWanted& wanted) {
  EdgeFacts facts;
  facts.now = lane_.now();
  facts.started = started_;
  {
    const ports::ReadHold hold(shared_.gate, options_.index);
    facts.cluster = shared_.view;
    facts.counts = shared_.state.counts();
    facts.zxid = shared_.state.last_zxid();
    facts.digest = shared_.state.digest();
    facts.enforces_quota = shared_.enforces_quota();
    if (wanted.namespaces) {
      facts.namespaces = quotas_.report(shared_.state, options_.has_etcd_port);
    }
    const auto members = shared_.state.settings().find("config");
    facts.members = members == shared_.state.settings().end() ? "" : members->second;
  }
  // In turns: whoever applies writes waits for one of them, not for a walk through all sessions.
  for (bool more = wanted.ephemerals; more;) {
    const ports::ReadHold hold(shared_.gate, options_.index);
    more = list_more(shared_.state.sessions(), &facts.sessions);
  }
  facts.stats = stats_;
  facts.reads_only = reads_only_;
  facts.connections = connections_.size();
  facts.held_bytes = shares_.held_bytes();
  facts.held_back = shares_.crowds();
  facts.watches = watches_.count();
  facts.data_watches = watches_.data_count();
  facts.watching = watches_.watchers();
  facts.paths_watched = watches_.paths_watched();
  connections_.each([&](ConnectionId, Client& connection) {
    facts.outstanding += connection.outstanding();
    if (wanted.clients) {
      facts.clients.push_back(connection.facts(facts.now, lane_.wall()));
    }
  });
  if (wanted.watches) {
    watches_.each_data_watch([&](const std::string& path, znode::Watcher watcher) {
      if (Client* connection = find(watcher)) {
        facts.watch_pairs.emplace_back(connection->session(), path);
      }
    });
  }
  return facts;
}

std::size_t Edge::shed(unsigned percent) {
  std::size_t count = 0;
  connections_.each([&](ConnectionId, Client& connection) {
    if (connection.is_open() && lane_.entropy().next() % 100 < percent) {
      connection.close("the admin server was asked to shed connections");
      ++count;
    }
  });
  return count;
}

void Edge::reset_connection_stats() {
  connections_.each([](ConnectionId, Client& connection) { connection.reset_facts(); });
}

}  // namespace synod::coordinator
