#include "orchestration/master/predecessor.h"

#include <utility>

namespace synod::master {
namespace {

constexpr Duration predecessor_patience = Duration::millis(200);

}  // namespace

PredecessorQuestion::PredecessorQuestion(ports::Lane& lane, ports::Network& network,
                                         const ports::Address& address,
                                         std::function<void(bool ended)> told)
    : lane_(lane), told_(std::move(told)) {
  ports::DialOptions options;
  options.timeout = predecessor_patience;
  dial_ = network.dial(
      lane, address, options, scope_.wrap([this](Result<std::unique_ptr<ports::Stream>> made) {
        if (!made) {
          tell(made.error().code == ErrorCode::refused);
          return;
        }
        stream_ = std::move(*made);
        stream_->attach(lane_, *this);
        stream_->write("GET /health HTTP/1.1\r\nHost: master\r\n\r\n");
        patience_ = lane_.after(predecessor_patience, scope_.wrap([this] { tell(false); }));
      }));
}

PredecessorQuestion::~PredecessorQuestion() { lane_.cancel(patience_); }

void PredecessorQuestion::on_bytes(ByteView) { tell(true); }
void PredecessorQuestion::on_eof() { tell(true); }
void PredecessorQuestion::on_closed(const Error&) { tell(true); }

void PredecessorQuestion::tell(bool ended) {
  lane_.cancel(patience_);
  if (const auto told = std::exchange(told_, nullptr)) {
    told(ended);
  }
}

}  // namespace synod::master
