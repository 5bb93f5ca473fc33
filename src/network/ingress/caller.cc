#include "network/ingress/caller.h"

#include <algorithm>

namespace synod::ingress {
namespace {

constexpr std::size_t untaken_max = 256 << 10;
// Of further requests, while one is answered.
constexpr std::size_t ahead_max = 64 << 10;

}  // namespace

Caller::Caller(Means& means, const Routes& routes, const Limits& limits,
               std::unique_ptr<ports::Stream> stream, std::function<void()> ended)
    : means_(means),
      routes_(routes),
      limits_(limits),
      stream_(std::move(stream)),
      ended_(std::move(ended)),
      touched_(means.lane.now()),
      head_began_(touched_) {
  stream_->attach(means_.lane, *this);
}

Caller::~Caller() = default;

void Caller::look(Instant now) {
  // A slow client that still takes bytes is not silent.
  if (stream_->buffered() < std::exchange(unsent_at_look_, stream_->buffered())) {
    touched_ = now;
  }
  const Duration silence = now - touched_;
  if (exchange_ != nullptr) {
    if (silence > (is_upgraded_ ? limits_.upgraded_silence_max : limits_.silence_max)) {
      exchange_->give_up(body_ended_ ? 504 : 408, body_ended_
                                                      ? "The app did not respond in time."
                                                      : "The request was not received in time.");
    }
  } else if (reader_ != nullptr && now - head_began_ > limits_.head_time && !is_closing_) {
    refuse(408, "The request was not received in time.");
  } else if (silence > limits_.idle_max) {
    stream_->close();
  }
}

void Caller::drain() {
  is_draining_ = true;
  if (exchange_ == nullptr && reader_ == nullptr) {
    close_when_sent();
  }
}

// Stream::close() alone would drop what a slow client has not taken within a few seconds.
void Caller::close_when_sent() {
  is_closing_ = true;
  if (stream_->buffered() == 0) {
    stream_->close();
  }
}

void Caller::on_bytes(ByteView bytes) {
  if (is_closing_) {
    return;
  }
  touched_ = means_.lane.now();
  if (is_upgraded_ && exchange_ != nullptr) {
    exchange_->write(bytes);
    if (exchange_->untaken() > untaken_max) {
      stream_->pause_reading();
    }
    return;
  }
  input_.append(bytes);
  advance();
}

void Caller::advance() {
  while (!is_closing_ && (exchange_ == nullptr ? read_head() : read_body())) {
  }
  if (input_.size() > ahead_max) {
    stream_->pause_reading();
  }
}

bool Caller::read_head() {
  if (reader_ == nullptr) {
    // Some clients send an empty line after a body (RFC 9112, section 2.2).
    input_.erase(0, input_.find_first_not_of("\r\n"));
  }
  // A client that does not read its responses gets no more of them.
  if (input_.empty() || (reader_ == nullptr && stream_->buffered() > untaken_max)) {
    return false;
  }
  if (reader_ == nullptr) {
    reader_ = std::make_unique<http::RequestReader>(
        http::ReadBounds{limits_.header_size_max, SIZE_MAX, true});
    head_began_ = means_.lane.now();
    body_ended_ = false;
  }
  const auto used = reader_->feed(input_);
  if (!used.ok()) {
    refuse(used.error().status, used.error().why);
    return false;
  }
  input_.erase(0, *used);
  if (!reader_->has_head()) {
    return false;
  }
  begin();
  return true;
}

void Caller::begin() {
  auto request =
      http::proxied_request(reader_->look_at_head(), {.address = stream_->peer().address.host,
                                                      .by_tls = stream_->by_tls(),
                                                      .is_trusted_proxy = limits_.is_behind_proxy,
                                                      .is_old_version = reader_->is_old_version()});
  if (!request.ok()) {
    return refuse(400, request.error().message);
  }
  const std::string& host = request->host;
  const Route* route = routes_.find(host, request->target);
  if (route == nullptr) {
    return refuse(
        404, "No app is routed for " + (host.empty() ? "requests without a host" : host) + ".");
  }
  if (route->is_blocked) {
    return refuse(403, "This app restricts access in a way that the ingress cannot enforce.");
  }
  if (route->is_https_only && !request->is_https) {
    return refuse(308, "HTTPS is required.",
                  "Location: https://" + names::core::plain_host(host) + request->target + "\r\n");
  }
  if (reader_->awaits_continue()) {
    stream_->write("HTTP/1.1 100 Continue\r\n\r\n");
  }
  exchange_ = std::make_unique<Exchange>(
      means_, Asked{std::move(*request), *route, reader_->keep_alive() && !is_draining_}, *this);
}

bool Caller::read_body() {
  if (body_ended_) {
    return false;
  }
  if (exchange_->untaken() > untaken_max) {
    stream_->pause_reading();
    return false;
  }
  std::size_t taken = 0;
  if (!reader_->is_done() && !input_.empty()) {
    const auto used = reader_->feed(input_);
    if (!used.ok()) {
      exchange_->give_up(400, "The body of the request cannot be read.");
      return false;
    }
    taken = *used;
    input_.erase(0, taken);
  }
  exchange_->write(reader_->take_piece());
  if (reader_->is_done()) {
    body_ended_ = true;
    exchange_->end_body();
    return false;
  }
  if (taken == 0 && has_eof_) {
    exchange_->give_up(400, "The body of the request is incomplete.");
  }
  return taken != 0;
}

void Caller::refuse(int status, const std::string& why, const std::string& more_fields) {
  // Who writes what is wrong may take the rest for something else, too.
  const bool is_understood = status == 308 || status == 403 || status == 404;
  const bool goes_on = is_understood && reader_ != nullptr && reader_->has_head() &&
                       reader_->is_done() && reader_->keep_alive() && !is_draining_;
  const std::string method = reader_ == nullptr ? "" : reader_->look_at_head().method;
  stream_->write(plain_answer(method, status, why, goes_on, more_fields));
  reader_.reset();
  if (!goes_on) {
    close_when_sent();
  }
}

void Caller::on_answer(Bytes bytes) {
  touched_ = means_.lane.now();
  stream_->write(std::move(bytes));
  if (stream_->buffered() > untaken_max && exchange_ != nullptr) {
    exchange_->pause();
  }
}

void Caller::on_drained() {
  touched_ = means_.lane.now();
  if (is_closing_) {
    stream_->close();
  } else if (exchange_ != nullptr) {
    exchange_->resume();
  } else {
    stream_->resume_reading();
    advance();
  }
}

void Caller::on_taken() {
  touched_ = means_.lane.now();
  stream_->resume_reading();
  if (!is_upgraded_ && exchange_ != nullptr) {
    means_.lane.after(Duration(), scope_.wrap([this] { advance(); }));
  }
}

void Caller::on_upgraded() {
  is_upgraded_ = true;
  if (!input_.empty()) {
    exchange_->write(std::exchange(input_, {}));
  }
}

// On a later turn: the Exchange is still at work.
void Caller::on_answered(bool may_go_on) {
  means_.lane.after(Duration(), scope_.wrap([this, may_go_on] {
    exchange_.reset();
    reader_.reset();
    if (!may_go_on || is_draining_) {
      return close_when_sent();
    }
    stream_->resume_reading();
    advance();
  }));
}

void Caller::on_eof() {
  // Who only stops talking still hears the answer.
  has_eof_ = true;
  if (exchange_ == nullptr || is_upgraded_) {
    close_when_sent();
  } else {
    is_draining_ = true;
    advance();
  }
}

void Caller::on_closed(const Error&) {
  is_closing_ = true;
  ended_();
}

}  // namespace synod::ingress
