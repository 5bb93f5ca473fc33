#include "orchestration/executor/forwarder.h"

#include <algorithm>
#include <utility>

#include "platform/ports/sockets/tcp_controls.h"

namespace synod::executor {

namespace {

constexpr std::size_t connections_max = 4096;
// What one side has not taken, beyond which the other is not read.
constexpr std::size_t unread_max = 256 << 10;

}  // namespace

class Forwarder::Connection {
 public:
  Connection(ports::Lane& lane, ports::Network& network, std::unique_ptr<ports::Stream> client,
             const ports::Address& to, std::function<void()> over)
      : lane_(lane), over_(std::move(over)) {
    client_.stream = std::move(client);
    dial_ = network.dial(lane, to, {},
                         scope_.wrap([this](Result<std::unique_ptr<ports::Stream>> stream) {
                           if (!stream.ok()) {
                             client_.stream.reset();  // as if nobody listened
                             return over_();
                           }
                           server_.stream = std::move(stream).value();
                           client_.stream->attach(lane_, client_);
                           server_.stream->attach(lane_, server_);
                           ports::keep_alive(*client_.stream);  // the server's probes end here
                         }));
  }

 private:
  struct Side final : ports::StreamHandler {
    explicit Side(Connection& owner) : connection(owner) {}

    void on_bytes(ByteView bytes) override {
      if (other().closed) {
        return;
      }
      other().stream->write(Bytes(bytes));
      if (other().stream->buffered() > unread_max) {
        stream->pause_reading();
      }
    }
    void on_drained() override {
      if (!other().closed) {
        other().stream->resume_reading();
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

  ports::Lane& lane_;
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
      std::make_unique<Connection>(lane_, network_, std::move(stream), to, std::move(over)));
  *key = connections_.back().get();
}

}  // namespace synod::executor
