#include "platform/http/server.h"

#include <algorithm>
#include <map>
#include <set>

#include "platform/base/check.h"
#include "platform/base/input_limits.h"
#include "platform/http/connection.h"
#include "platform/http/overload.h"
#include "platform/ports/lane.h"
#include "platform/ports/socket_path.h"

namespace synod::http {

// --- what handlers hold

Responder& Responder::operator=(Responder&& other) noexcept {
  if (this != &other) {
    connection_.swap(other.connection_);
    std::swap(exchange_, other.exchange_);
  }
  return *this;
}

Responder::~Responder() {
  if (const auto connection = connection_.lock()) {
    connection->respond(exchange_, error_response(500, "the request was dropped"));
  }
}

void Responder::respond(Response response) {
  if (const auto connection = std::exchange(connection_, {}).lock()) {
    connection->respond(exchange_, std::move(response));
  }
}

std::unique_ptr<ResponseStream> Responder::stream(Response head, StreamHead leaves) {
  SYNOD_CHECK(head.body.empty());
  auto weak = std::exchange(connection_, {});
  std::uint64_t exchange = exchange_;
  if (const auto connection = weak.lock()) {
    if (!connection->begin_stream(exchange_, std::move(head), leaves)) {
      connection->cut(exchange_);
    }
  }
  return std::unique_ptr<ResponseStream>(new ResponseStream(std::move(weak), exchange));
}

bool Responder::is_open() const {
  const auto connection = connection_.lock();
  return connection != nullptr && connection->serves(exchange_);
}

void Responder::on_closed(std::function<void()> callback) {
  if (const auto connection = connection_.lock()) {
    connection->on_gone(exchange_, std::move(callback));
  }
}

void Responder::watch(Watcher watcher) {
  if (const auto connection = connection_.lock()) {
    connection->watch(exchange_, std::move(watcher));
  }
}

void RequestBody::read(std::function<void(ByteView)> piece, std::function<void()> end) {
  if (const auto connection = connection_.lock()) {
    connection->read_body(exchange_, std::move(piece), std::move(end));
  }
}

void RequestBody::pause() {
  if (const auto connection = connection_.lock()) {
    connection->hold_body(exchange_, true);
  }
}

void RequestBody::resume() {
  if (const auto connection = connection_.lock()) {
    connection->hold_body(exchange_, false);
  }
}

ResponseStream::ResponseStream(std::weak_ptr<Connection> connection, std::uint64_t exchange)
    : connection_(std::move(connection)), exchange_(exchange) {}

ResponseStream::~ResponseStream() { end(); }

bool ResponseStream::write_record(ByteView record) {
  const auto connection = connection_.lock();
  return connection != nullptr && connection->write_record(exchange_, record);
}

void ResponseStream::end() {
  if (const auto connection = connection_.lock()) {
    connection->end_stream(exchange_);
  }
}

void ResponseStream::end(Headers trailers) {
  if (const auto connection = connection_.lock()) {
    connection->set_trailers(exchange_, trailers);
    connection->end_stream(exchange_);
  }
}

void ResponseStream::cut() {
  if (const auto connection = connection_.lock()) {
    connection->on_gone(exchange_, nullptr);
    connection->cut(exchange_);
  }
}

bool ResponseStream::is_open() const {
  const auto connection = connection_.lock();
  return connection != nullptr && connection->serves(exchange_);
}

std::size_t ResponseStream::buffered() const {
  const auto connection = connection_.lock();
  return connection == nullptr ? 0 : connection->buffered(exchange_);
}

void ResponseStream::on_drained(std::function<void()> callback) {
  if (const auto connection = connection_.lock()) {
    connection->on_drained(exchange_, std::move(callback));
  }
}

void ResponseStream::on_closed(std::function<void()> callback) {
  if (const auto connection = connection_.lock()) {
    connection->on_gone(exchange_, std::move(callback));
  }
}

// --- the server

namespace {
// Connections that wait to be accepted. When a master falls all its agents come to the next one at
// once, and one that finds no room asks again a second later.
constexpr int backlog = 4096;
// A client with no more than this part of the connections loses none that is in use.
constexpr std::size_t safe_share_divisor = 256;
constexpr Duration spare_after_idle = Duration::seconds(5);
}  // namespace

struct Server::Parts {
  using Clients = std::map<std::string, std::set<std::uint64_t>>;  // by certificate and address

  Parts(ports::Lane& on, ports::Network& by, ServerOptions with, Handler to)
      : lane(on),
        network(by),
        options(std::move(with)),
        overload(on, options, std::move(to)),
        handler(std::bind_front(&Overload::handle, &overload)),
        late_heads(on) {}

  // So that no client keeps the others out. Its newest connection goes: an agent's stream is old.
  bool make_room(const std::string& client) {
    const auto most =
        std::ranges::max_element(by_client, {}, [](const auto& one) { return one.second.size(); });
    const auto own = by_client.find(client);
    const std::size_t held = own == by_client.end() ? 0 : own->second.size();
    if (most != by_client.end() &&
        most->second.size() > std::max(held + 1, options.connections_max / safe_share_divisor)) {
      lane.log().warning("http", "closed a connection of {}, which has the most: {}", most->first,
                         limits::past(limits::http_connections, options.connections_max));
      connections.at(*most->second.rbegin())->evict();
      return true;
    }
    const auto spare = std::ranges::find_if(
        connections, [](const auto& one) { return one.second->is_idle_for(spare_after_idle); });
    if (spare == connections.end()) {
      return false;
    }
    spare->second->evict();
    return true;
  }

  void forget(Clients::iterator client, std::uint64_t id) {
    if (const auto ended = connections.extract(id)) {
      client->second.erase(id);
      if (client->second.empty()) {
        by_client.erase(client);
      }
    }
  }

  void adopt(std::unique_ptr<ports::Stream> stream, bool on_loopback) {
    const ports::Peer& peer = stream->peer();
    const std::string name = peer.certificate_subject.empty()
                                 ? peer.address.host
                                 : peer.certificate_subject + " at " + peer.address.host;
    if (connections.size() >= options.connections_max && !make_room(name)) {
      lane.log().warning("http", "connection from {} rejected: {}",
                         ports::to_string(stream->peer().address),
                         limits::past(limits::http_connections, options.connections_max));
      return;
    }
    const std::uint64_t id = ++connection_last;
    const auto client = by_client.try_emplace(name).first;
    client->second.insert(id);
    auto metered = std::make_unique<MeteredStream>(overload, std::move(stream));
    MeteredStream& meter = *metered;
    const auto connection = std::make_shared<Http1Connection>(
        id,
        Connection::Owner{lane, options, handler, date, late_heads,
                          [this, client](std::uint64_t ended) { forget(client, ended); },
                          on_loopback},
        std::move(metered));
    meter.belongs_to(connection);
    connections.emplace(id, connection);
    connection->start();
  }

  ports::Lane& lane;
  ports::Network& network;
  const ServerOptions options;
  Overload overload;
  const Handler handler;
  HttpDate date;
  LateHeads late_heads;
  std::vector<std::unique_ptr<ports::Listener>> listeners;
  Clients by_client;
  // Shared with calls under way inside a connection, which may end itself.
  std::map<std::uint64_t, std::shared_ptr<Http1Connection>> connections;
  std::uint64_t connection_last = 0;
};

Server::Server(ports::Lane& lane, ports::Network& network, ServerOptions options, Handler handler)
    : parts_(std::make_unique<Parts>(lane, network, std::move(options), std::move(handler))) {}

Server::~Server() {
  parts_->listeners.clear();
  for (const auto& [id, connection] : parts_->connections) {
    connection->abandon();
  }
}

namespace {

bool is_of_owner(const ports::Stream& stream) {
  const auto user = stream.user();
  return user && user->is_owner;
}

}  // namespace

Status Server::listen(const ports::Address& at) {
  ports::ListenOptions options;
  const bool is_file = ports::is_socket_path(at.host);
  options.tls = is_file ? ports::Tls() : parts_->options.tls;
  options.tls.protocols = {"h2", "http/1.1"};
  options.backlog = backlog;
  SYNOD_TRY_ASSIGN(auto listener,
                   parts_->network.listen(parts_->lane, at, options,
                                          [this, is_file, on_loopback = ports::is_loopback(at)](
                                              std::unique_ptr<ports::Stream> stream) {
                                            if (is_file && !is_of_owner(*stream)) {
                                              return;  // its file's mode was changed
                                            }
                                            parts_->adopt(std::move(stream), on_loopback);
                                          }));
  parts_->listeners.push_back(std::move(listener));
  return {};
}

ports::Address Server::address() const {
  SYNOD_CHECK(!parts_->listeners.empty());
  return parts_->listeners.front()->address();
}

void Server::adopt(std::unique_ptr<ports::Stream> stream, bool on_loopback) {
  parts_->adopt(std::move(stream), on_loopback);
}

std::size_t Server::connections() const { return parts_->connections.size(); }

void Server::drain() {
  parts_->listeners.clear();
  const auto connections = parts_->connections;
  for (const auto& [id, connection] : connections) {
    connection->drain();
  }
}

}  // namespace synod::http
