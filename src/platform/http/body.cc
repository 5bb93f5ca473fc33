// The part of Connection that hands on a request's body piece by piece.
#include "platform/http/connection.h"
#include "platform/http/reader.h"
#include "platform/http/target.h"

namespace synod::http {

// Once for each request, when its head is there.
bool Http1Connection::comes_in_pieces() {
  if (head_seen_ || owner_.options.in_pieces == nullptr || !reader_->has_head()) {
    return false;
  }
  head_seen_ = true;
  Request head = reader_->look_at_head();
  if (settle_target(head) && owner_.options.in_pieces(head)) {
    body_ = std::make_shared<Body>();
  }
  return body_ != nullptr;
}

bool Http1Connection::body_is_whole() const { return body_ == nullptr || reader_->is_done(); }

void Http1Connection::read_body(std::uint64_t exchange, std::function<void(ByteView)> piece,
                                std::function<void()> end) {
  if (!serves(exchange)) {
    return;
  }
  if (body_ == nullptr) {  // there is none
    owner_.lane.after(Duration(), scope_.wrap([this, exchange, end = std::move(end)] {
      if (serves(exchange)) {
        end();
      }
    }));
    return;
  }
  body_->piece = std::move(piece);
  body_->end = std::move(end);
  owner_.lane.after(Duration(), scope_.wrap([this, exchange] {
    if (serves(exchange)) {
      hand_on_body();
    }
  }));
}

void Http1Connection::hold_body(std::uint64_t exchange, bool held) {
  if (!serves(exchange) || body_ == nullptr || body_->held == held) {
    return;
  }
  body_->held = held;
  if (!held) {
    owner_.lane.after(Duration(), scope_.wrap([this, exchange] {
      if (serves(exchange)) {
        hand_on_body();
      }
    }));
  }
}

// As far as its reader lets it. What is called may answer the request, which ends its body.
void Http1Connection::hand_on_body() {
  const auto keep = shared_from_this();
  const std::shared_ptr<Body> body = body_;
  const auto flows = [&] { return body_ == body && body != nullptr && body->piece && !body->held; };
  while (flows() && !reader_->is_done() && input_.size() > taken_) {
    const auto used = reader_->feed(ByteView(input_).substr(taken_));
    if (!used) {
      return vanish();
    }
    take_input(*used);
    if (const Bytes piece = reader_->take_piece(); !piece.empty()) {
      body->piece(piece);
    } else if (*used == 0) {
      break;
    }
  }
  if (flows() && reader_->is_done() && body->end) {
    std::exchange(body->end, nullptr)();
  } else if (flows() && eof_ && !reader_->is_done()) {
    return vanish();  // it went away in the middle
  }
  if (paused_ && body_ == body && input_.size() - taken_ <= input_size_bytes_max / 2) {
    paused_ = false;
    stream_->resume_reading();
  }
}

}  // namespace synod::http
