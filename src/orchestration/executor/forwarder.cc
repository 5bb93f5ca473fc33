#include "orchestration/executor/forwarder.h"

#include <algorithm>
#include <utility>

#include "platform/ports/sockets/tcp_controls.h"

namespace synod::executor {

namespace {

constexpr std::size_t connections_max = 4096;

// What one side has not taken, beyond which the other is not read. It counts against the task's
// memory, so the connections share a budget. One that stalled early keeps its larger share: all
// together hold less than 20 MiB in a direction.
std::uint32_t unread_max(std::size_t connections) {
  constexpr std::size_t budget = 1 << 20;
  return static_cast<std::uint32_t>(
      std::clamp<std::size_t>(budget / std::max<std::size_t>(connections, 1), 2 << 10, 256 << 10));
}

}  // namespace

class Forwarder::Connection {
 public:
  Connection(const Forwarder& owner, std::unique_ptr<ports::Stream> client,
             const ports::Address& to, std::function<void()> over)
      : owner_(owner), over_(std::move(over)) {
    client_.stream = std::move(client);
    dial_ = owner.network_.dial(
        owner.lane_, to, {}, scope_.wrap([this](Result<std::unique_ptr<ports::Stream>> stream) {
          if (!stream) {
            client_.stream.reset();  // as if nobody listened
            return over_();
          }
          server_.stream = std::move(stream).value();
          client_.attach();
          server_.attach();
          ports::keep_alive(*client_.stream);  // the server's probes end here
        }));
  }

 private:
  struct Side final : ports::StreamHandler {
    explicit Side(Connection& owner) : connection(owner) {}

    void attach() {
      stream->attach(connection.owner_.lane_, *this);
      read_what_fits();
    }
    void read_what_fits() {
      const std::size_t most = unread_max(connection.owner_.connections_.size());
      const std::size_t unread = other().stream->buffered();
      if (unread >= most) {
        return stream->pause_reading();
      }
      ports::limit_reads(*stream, static_cast<std::uint32_t>(most - unread));
    }
    void on_bytes(ByteView bytes) override {
      if (other().closed) {
        return;
      }
      other().stream->write(Bytes(bytes));
      read_what_fits();
    }
    void on_drained() override {
      if (!other().closed) {
        other().stream->resume_reading();
        other().read_what_fits();
      }
    }
    // Once both have said so, each ends by itself when the last bytes have left.
    void on_eof() override {
      ended = true;
      if (!other().closed) {
        other().stream->shutdown_write();
      }
    }
    void on_closed(const Error&) override {
      closed = true;
      if (other().closed) {
        connection.over_();
      } else if (!ended || !other().ended) {
        other().stream->close();
      }
    }
    Side& other() { return this == &connection.client_ ? connection.server_ : connection.client_; }

    Connection& connection;
    std::unique_ptr<ports::Stream> stream;
    bool ended = false;  // it sends no more
    bool closed = false;
  };

  const Forwarder& owner_;
  std::function<void()> over_;
  Side client_{*this};
  Side server_{*this};
  std::unique_ptr<ports::Dial> dial_;
  ports::Scope scope_;
};

Forwarder::Forwarder(ports::Lane& lane, ports::Network& network) : lane_(lane), network_(network) {}

Forwarder::~Forwarder() = default;

Status Forwarder::forward(const ports::Address& at, const ports::Address& to) {
  SYNOD_TRY_ASSIGN(
      auto listener,
      network_.listen(lane_, at, {}, [this, to](std::unique_ptr<ports::Stream> stream) {
        accept(std::move(stream), to);
      }));
  listeners_.push_back(std::move(listener));
  return {};
}

std::vector<ports::Address> Forwarder::listening() const {
  std::vector<ports::Address> addresses;
  for (const auto& listener : listeners_) {
    addresses.push_back(listener->address());
  }
  return addresses;
}

void Forwarder::accept(std::unique_ptr<ports::Stream> stream, const ports::Address& to) {
  if (connections_.size() >= connections_max) {
    return;
  }
  const auto key = std::make_shared<Connection*>(nullptr);  // known once it is made
  auto over = scope_.wrap([this, key] {
    // On a later turn: it is still speaking.
    lane_.after(Duration(), scope_.wrap([this, gone = *key] {
      std::erase_if(connections_, [gone](const auto& one) { return one.get() == gone; });
    }));
  });
  connections_.push_back(
      std::make_unique<Connection>(*this, std::move(stream), to, std::move(over)));
  *key = connections_.back().get();
}

}  // namespace synod::executor
