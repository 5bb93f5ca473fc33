#include "platform/http/connection.h"

#include <algorithm>
#include <charconv>

#include "platform/base/input_limits.h"
#include "platform/http/http2.h"
#include "platform/http/overload.h"
#include "platform/http/reader.h"
#include "platform/http/target.h"
#include "platform/ports/socket_path.h"

namespace synod::http {
namespace {

// An answer without much of a body is written in one allocation.
constexpr std::size_t head_size_usual = 256;
// What is longer is not copied behind its head: ten megabytes take some milliseconds.
constexpr std::size_t copied_size_max = 64 << 10;

std::string hex_of(std::size_t value) {
  char text[20];
  const auto end = std::to_chars(text, text + sizeof(text), value, 16).ptr;
  return std::string(text, end);
}

constexpr Duration head_wait = Duration::seconds(1);

// A field must not end its line.
void append_value(std::string& out, const std::string& value) {
  for (const char c : value) {
    out.push_back(static_cast<unsigned char>(c) < 0x20 ? ' ' : c);
  }
}

}  // namespace

LateHeads::~LateHeads() { lane_.cancel(timer_); }

void LateHeads::add(std::weak_ptr<Connection> connection, std::uint64_t exchange) {
  late_.push_back({lane_.now() + head_wait, std::move(connection), exchange});
  if (timer_ == ports::TimerId()) {
    watch();
  }
}

void LateHeads::watch() {
  timer_ = lane_.after(late_.front().due - lane_.now(), scope_.wrap([this] {
    timer_ = ports::TimerId();
    while (!late_.empty() && late_.front().due <= lane_.now()) {
      if (const auto connection = late_.front().connection.lock()) {
        connection->send_head(late_.front().exchange);
      }
      late_.pop_front();
    }
    if (!late_.empty()) {
      watch();
    }
  }));
}

Http1Connection::Http1Connection(std::uint64_t id, const Owner& owner,
                                 std::unique_ptr<ports::Stream> stream)
    : id_(id), owner_(owner), stream_(std::move(stream)) {}

Http1Connection::~Http1Connection() {
  if (timer_ != ports::TimerId()) {
    owner_.lane.cancel(timer_);
  }
}

void Http1Connection::start() {
  stream_->attach(owner_.lane, *this);
  set_deadline(owner_.options.idle_timeout);
}

void Http1Connection::drain() {
  if (next_ != nullptr) {
    return next_->drain();
  }
  keep_alive_ = false;
  if (state_ == State::waiting) {
    finish();
  }
}

void Http1Connection::abandon() {
  if (next_ != nullptr) {
    return next_->abandon();
  }
  state_ = State::closed;
  ++exchange_;
  gone_ = nullptr;
  drained_ = nullptr;
  body_.reset();
  stream_.reset();
}

bool Http1Connection::is_idle_for(Duration time) const {
  return state_ == State::waiting && exchange_ != 0 && stream_->buffered() == 0 &&
         deadline_ - owner_.lane.now() < owner_.options.idle_timeout - time;
}

void Http1Connection::evict() {
  const auto keep = shared_from_this();
  next_ != nullptr ? next_->cut(whole_connection) : cut(whole_connection);
}

// --- input

// The first words of a client of HTTP/2 are no request: from then on it is served by that.
bool Http1Connection::is_of_http2() {
  if (exchange_ != 0 || state_ != State::waiting) {
    return false;
  }
  if (!input_.starts_with(http2_preface)) {
    return http2_preface.starts_with(input_);  // some of it: the rest will tell
  }
  state_ = State::closed;
  deadline_ = Instant::max();
  MeteredStream& meter = MeteredStream::of(*stream_);
  next_ = std::make_shared<Http2Connection>(id_, owner_, std::move(stream_));
  meter.belongs_to(next_);
  next_->on_bytes(std::exchange(input_, Bytes()));
  return true;
}

void Http1Connection::on_bytes(ByteView bytes) {
  const auto keep = shared_from_this();
  if (next_ != nullptr) {
    return next_->on_bytes(bytes);
  }
  input_.append(bytes);
  if (is_of_http2()) {
    return;
  }
  if (state_ == State::handling && input_.size() - taken_ > input_size_bytes_max && !paused_) {
    paused_ = true;
    stream_->pause_reading();
  }
  if (body_ != nullptr) {
    hand_on_body();
  }
  advance();
}

// What was decoded goes when it is the larger part: many small requests lie in one input, and each
// would move all that follow it.
void Http1Connection::take_input(std::size_t size) {
  taken_ += size;
  if (taken_ * 2 >= input_.size()) {
    input_.erase(0, taken_);
    taken_ = 0;
  }
}

// Decodes until a request must be handled or bytes are wanted.
void Http1Connection::advance() {
  if (advancing_) {
    return;
  }
  advancing_ = true;
  while ((state_ == State::waiting || state_ == State::reading) && input_.size() > taken_ &&
         stream_->buffered() <= output_size_bytes_max) {
    if (state_ == State::waiting) {
      state_ = State::reading;
      continued_ = false;
      head_seen_ = false;
      reader_ = std::make_unique<RequestReader>(ReadBounds{owner_.options.header_size_bytes_max,
                                                           owner_.options.body_size_bytes_max,
                                                           owner_.options.in_pieces != nullptr});
      set_deadline(owner_.options.request_timeout);
    }
    const auto used = reader_->feed(ByteView(input_).substr(taken_));
    if (!used) {
      refuse(used.error().status, used.error().why);
      break;
    }
    take_input(*used);
    MeteredStream& meter = MeteredStream::of(*stream_);
    meter.set_unfinished(meter.unfinished() + *used);
    if (!reader_->is_done() && !continued_ && reader_->awaits_continue()) {
      continued_ = true;
      stream_->write("HTTP/1.1 100 Continue\r\n\r\n");
    }
    const bool head_only = !head_seen_ && reader_->has_head();
    if (reader_->is_done() || comes_in_pieces()) {
      handle();
    } else if (!head_only || owner_.options.in_pieces == nullptr) {
      break;
    } else if (!reader_->bound_body()) {  // it has stopped before the body
      refuse(413, limits::past(limits::http_body_size, owner_.options.body_size_bytes_max));
    }
  }
  advancing_ = false;
  if (state_ == State::closed || stream_ == nullptr) {
    return;
  }
  if (eof_ && state_ != State::handling && stream_->buffered() <= output_size_bytes_max) {
    finish();
    return;
  }
  if (paused_ && state_ != State::handling && stream_->buffered() <= output_size_bytes_max) {
    paused_ = false;
    stream_->resume_reading();
  }
}

void Http1Connection::handle() {
  MeteredStream::of(*stream_).set_unfinished(0);
  state_ = State::handling;
  deadline_ = Instant::max();
  const std::uint64_t exchange = ++exchange_;
  keep_alive_ = keep_alive_ && reader_->keep_alive();
  old_version_ = reader_->is_old_version();
  Request request = body_ != nullptr ? reader_->look_at_head() : reader_->take();
  if (body_ == nullptr) {
    reader_.reset();
  }
  head_only_ = request.method == "HEAD";
  request.peer = stream_->peer();
  request.by_tls = stream_->by_tls();
  if (owner_.options.asks_users || ports::is_socket_path(request.peer.address.host)) {
    if (!user_asked_) {  // the first request is there: nobody else has the other end yet
      user_asked_ = true;
      user_ = stream_->user();
    }
    request.user = user_;
  }
  request.in_pieces = body_ != nullptr;
  if (!settle_target(request)) {
    keep_alive_ = false;
    respond(exchange, error_response(400, "malformed path"));
    return;
  }
  if (const auto refused = settle(owner_, request)) {
    respond(exchange, *refused);
    return;
  }
  owner_.handler(std::move(request), responder(exchange));
}

void Http1Connection::on_eof() {
  const auto keep = shared_from_this();
  if (next_ != nullptr) {
    return next_->on_eof();
  }
  eof_ = true;
  if (state_ == State::handling && streaming_) {
    vanish();  // a subscriber that sends no more has gone: half-closed ones are not known
    return;
  }
  if (body_ != nullptr) {
    hand_on_body();
  }
  if (state_ != State::handling) {
    advance();
    if (state_ != State::handling && state_ != State::closed) {
      finish();
    }
  }
}

void Http1Connection::on_drained() {
  const auto keep = shared_from_this();
  if (next_ != nullptr) {
    return next_->on_drained();
  }
  if (state_ == State::handling && drained_) {
    const auto drained = drained_;  // which may end the exchange, and itself with it
    drained();
  } else if (state_ != State::handling && state_ != State::closed) {
    advance();
  }
}

void Http1Connection::on_closed(const Error& reason) {
  const auto keep = shared_from_this();
  if (next_ != nullptr) {
    return next_->on_closed(reason);
  }
  vanish();
}

// --- output

bool Http1Connection::serves(std::uint64_t exchange) const {
  return state_ == State::handling && exchange_ == exchange;
}

std::string Http1Connection::head_of(const Response& response, const std::string& framing) const {
  std::string head;
  head.reserve(head_size_usual +
               (response.body.size() > copied_size_max ? 0 : response.body.size()));
  head.append("HTTP/1.1 ").append(std::to_string(response.status)).append(1, ' ');
  head.append(reason_of(response.status)).append("\r\n");
  for (const auto& [name, value] : response.headers) {
    if (!is_framing(name)) {
      append_value(head, name);
      head += ": ";
      append_value(head, value);
      head += "\r\n";
    }
  }
  head.append("Date: ").append(owner_.date.at(owner_.lane.wall())).append("\r\n").append(framing);
  if (!keep_alive_) {
    head += "Connection: close\r\n";
  } else if (old_version_) {
    head += "Connection: keep-alive\r\n";
  }
  head += "\r\n";
  return head;
}

void Http1Connection::respond(std::uint64_t exchange, Response response) {
  if (!serves(exchange) || streaming_) {
    return;
  }
  const auto keep = shared_from_this();
  tell_watcher(&response);
  keep_alive_ = keep_alive_ && !eof_ && body_is_whole();
  const bool bodiless = is_bodiless(response.status);
  std::string bytes = head_of(
      response, bodiless ? "" : "Content-Length: " + std::to_string(response.body.size()) + "\r\n");
  const bool has_body = !bodiless && !head_only_;
  if (has_body && response.body.size() > copied_size_max) {
    stream_->write(std::exchange(bytes, std::move(response.body)));
  } else if (has_body) {
    bytes += response.body;
  }
  stream_->write(std::move(bytes));
  answered();
}

bool Http1Connection::begin_stream(std::uint64_t exchange, Response head, StreamHead leaves) {
  if (!serves(exchange) || streaming_) {
    return false;
  }
  if (eof_) {  // as in on_eof; on a later turn, so that the user can ask to be told first
    owner_.lane.after(Duration(), scope_.wrap([this, exchange] { cut(exchange); }));
  }
  streaming_ = true;
  tell_watcher(&head);
  chunked_ = !old_version_;
  // For the client a HEAD ends with the head. Its next request would wait for this stream to end.
  keep_alive_ = keep_alive_ && chunked_ && !head_only_;
  head_ = head_of(head, chunked_ ? "Transfer-Encoding: chunked\r\n" : "");
  if (leaves == StreamHead::at_once) {
    send_head(exchange);
  } else {
    owner_.late_heads.add(weak_from_this(), exchange);
  }
  return true;
}

void Http1Connection::send_head(std::uint64_t exchange) {
  if (serves(exchange) && !head_.empty()) {
    stream_->write(std::exchange(head_, Bytes()));
  }
}

bool Http1Connection::write_record(std::uint64_t exchange, ByteView record) {
  if (!serves(exchange)) {
    return false;
  }
  if (record.empty() || head_only_) {
    return true;
  }
  if (stream_->buffered() + record.size() > owner_.options.stream_unread_bytes_max) {
    owner_.lane.log().warning("http", "subscriber {} disconnected: {} bytes unread",
                              ports::to_string(stream_->peer().address), stream_->buffered());
    cut(exchange);
    return false;
  }
  send_head(exchange);
  if (!chunked_) {
    stream_->write(Bytes(record));
    return true;
  }
  Bytes chunk = hex_of(record.size());
  chunk.reserve(chunk.size() + record.size() + 4);
  chunk.append("\r\n").append(record).append("\r\n");
  stream_->write(std::move(chunk));
  return true;
}

void Http1Connection::end_stream(std::uint64_t exchange) {
  if (!serves(exchange) || !streaming_) {
    return;
  }
  const auto keep = shared_from_this();
  send_head(exchange);
  if (chunked_ && !head_only_) {
    stream_->write("0\r\n\r\n");
  }
  tell_watcher(nullptr);
  answered();
}

void Http1Connection::cut(std::uint64_t exchange) {
  if (exchange == whole_connection ? stream_ != nullptr : serves(exchange)) {
    const auto keep = shared_from_this();
    vanish();
  }
}

std::size_t Http1Connection::buffered(std::uint64_t exchange) const {
  const bool is_there = exchange == whole_connection ? stream_ != nullptr : serves(exchange);
  return is_there ? stream_->buffered() : 0;
}

void Http1Connection::on_gone(std::uint64_t exchange, std::function<void()> callback) {
  if (serves(exchange)) {
    gone_ = std::move(callback);
  }
}

void Http1Connection::on_drained(std::uint64_t exchange, std::function<void()> callback) {
  if (serves(exchange)) {
    drained_ = std::move(callback);
  }
}

void Http1Connection::answered() {
  keep_alive_ = keep_alive_ && body_is_whole();
  body_.reset();
  streaming_ = false;
  gone_ = nullptr;
  drained_ = nullptr;
  state_ = State::waiting;
  if (!keep_alive_) {
    finish();
    return;
  }
  set_deadline(owner_.options.idle_timeout);
  // Deeper than one request only through the loop of advance(), never by recursion; a handler that
  // answers later is not inside of it.
  advance();
}

// --- endings

void Http1Connection::refuse(int status, const std::string& why) {
  keep_alive_ = false;
  head_only_ = false;
  state_ = State::handling;
  streaming_ = false;
  respond(++exchange_, error_response(status, why));
}

// Sends what is queued, then closes.
void Http1Connection::finish() {
  state_ = State::closed;
  deadline_ = Instant::max();
  stream_->close();
}

// Closes at once; the exchange at hand hears that its client has gone.
void Http1Connection::vanish() {
  tell_watcher(nullptr);
  state_ = State::closed;
  body_.reset();
  drained_ = nullptr;
  if (gone_) {
    // On a later turn: this may happen inside a call of the very user who is to be told.
    owner_.lane.after(Duration(), [gone = std::exchange(gone_, nullptr)]() mutable { gone(); });
  }
  stream_.reset();
  owner_.ended(id_);
}

void Http1Connection::set_deadline(Duration timeout) {
  deadline_ = owner_.lane.now() + timeout;
  if (timer_ == ports::TimerId()) {
    watch_deadline();
  }
}

// One timer a connection, looked at when it fires: requests are more frequent than timeouts.
void Http1Connection::watch_deadline() {
  const Duration most = std::min(owner_.options.idle_timeout, owner_.options.request_timeout);
  Duration wait = most;
  if (deadline_ != Instant::max()) {
    wait = std::clamp(deadline_ - owner_.lane.now(), std::min(Duration::millis(1), most), most);
  }
  timer_ = owner_.lane.after(wait, scope_.wrap([this] {
    timer_ = ports::TimerId();
    if (state_ != State::closed) {
      on_timer();
    }
  }));
}

void Http1Connection::on_timer() {
  const auto keep = shared_from_this();
  if (owner_.lane.now() < deadline_) {
    watch_deadline();
  } else if (state_ == State::reading) {
    refuse(408, limits::past(limits::http_request_time,
                             static_cast<std::uint64_t>(owner_.options.request_timeout.seconds())));
  } else {
    finish();
  }
}

}  // namespace synod::http
