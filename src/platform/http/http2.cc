#include "platform/http/http2.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <vector>

#include "platform/base/check.h"
#include "platform/base/input_limits.h"
#include "platform/http/target.h"
#include "platform/ports/socket_path.h"

namespace synod::http {
namespace {

// Queued bodies each fill their first window: this many times the room of one body.
constexpr std::size_t queued_bodies_factor = 32;
constexpr std::int32_t stream_window = 256 << 10;
constexpr std::int32_t connection_window = 1 << 20;

std::int32_t stream_id(std::uint64_t exchange) { return static_cast<std::int32_t>(exchange); }

std::string_view view(const std::uint8_t* data, std::size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

bool accepts_any_authority(const ServerOptions& options) {
  return std::ranges::contains(options.names, any_authority);
}

// libnghttp2 checks all fields of a request or none: without its checks, these remain.
bool is_valid_http2_field(std::string_view name, std::string_view value) {
  const auto passes = [](auto check, std::string_view text) {
    return check(reinterpret_cast<const std::uint8_t*>(text.data()), text.size()) != 0;
  };
  return passes(nghttp2_check_header_name, name) && passes(nghttp2_check_header_value, value);
}

}  // namespace

// Called from within the session: they note what came, and call no handler.
struct Http2Connection::Callbacks {
  static Http2Connection& of(void* user) { return *static_cast<Http2Connection*>(user); }

  static int on_begin_headers(nghttp2_session*, const nghttp2_frame* frame, void* user) {
    if (frame->headers.cat == NGHTTP2_HCAT_REQUEST) {
      Http2Connection& self = of(user);
      Exchange& made = self.exchanges_[static_cast<std::uint64_t>(frame->hd.stream_id)];
      made.deadline = self.owner_.lane.now() + self.owner_.options.request_timeout;
      made.request.target.clear();
    }
    return 0;
  }

  static int on_header(nghttp2_session* session, const nghttp2_frame* frame,
                       const std::uint8_t* name, std::size_t name_size, const std::uint8_t* value,
                       std::size_t value_size, std::uint8_t, void* user) {
    if (accepts_any_authority(of(user).owner_.options) &&
        !is_valid_http2_field(view(name, name_size), view(value, value_size))) {
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id,
                                NGHTTP2_PROTOCOL_ERROR);
      return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    Exchange* const exchange = of(user).find(static_cast<std::uint64_t>(frame->hd.stream_id));
    if (exchange != nullptr && !exchange->has_head) {  // later ones are trailers: nobody reads them
      of(user).take_field(*exchange, view(name, name_size), view(value, value_size));
    }
    return 0;
  }

  static int on_data(nghttp2_session* session, std::uint8_t, std::int32_t id,
                     const std::uint8_t* data, std::size_t size, void* user) {
    Http2Connection& self = of(user);
    nghttp2_session_consume_connection(session, size);
    if (Exchange* const exchange = self.find(static_cast<std::uint64_t>(id))) {
      self.take_body(static_cast<std::uint64_t>(id), *exchange, view(data, size));
    }
    return 0;
  }

  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* user) {
    const auto id = static_cast<std::uint64_t>(frame->hd.stream_id);
    Exchange* const exchange = of(user).find(id);
    if (exchange == nullptr ||
        (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA)) {
      return 0;
    }
    if (!exchange->has_head) {
      exchange->has_head = true;
      exchange->in_pieces = of(user).comes_in_pieces(*exchange);
    }
    exchange->is_whole = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    of(user).touched_[id] = true;
    return 0;
  }

  // The whole answer has left: the rest of its request is not wanted any more.
  static int on_frame_sent(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    const bool is_last = (frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
                         (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    const Exchange* const exchange =
        is_last ? of(user).find(static_cast<std::uint64_t>(frame->hd.stream_id)) : nullptr;
    if (exchange != nullptr && !exchange->is_whole) {
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR);
    }
    return 0;
  }

  static int on_stream_close(nghttp2_session*, std::int32_t id, std::uint32_t, void* user) {
    of(user).forget(static_cast<std::uint64_t>(id));
    return 0;
  }
};

Http2Connection::Http2Connection(std::uint64_t id, const Owner& owner,
                                 std::unique_ptr<ports::Stream> stream)
    : id_(id), owner_(owner), stream_(std::move(stream)), heard_at_(owner.lane.now()) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_option* option = nullptr;
  SYNOD_CHECK(nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&option) == 0);
  nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, Callbacks::on_begin_headers);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, Callbacks::on_header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::on_data);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, Callbacks::on_frame);
  nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, Callbacks::on_frame_sent);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::on_stream_close);
  nghttp2_option_set_no_auto_window_update(option, 1);
  // Else as many closed streams are kept as may be open, only for their priorities.
  nghttp2_option_set_no_closed_streams(option, 1);
  nghttp2_option_set_no_http_messaging(option, accepts_any_authority(owner_.options) ? 1 : 0);
  SYNOD_CHECK(nghttp2_session_server_new2(&session_, callbacks, this, option) == 0);
  nghttp2_option_del(option);
  nghttp2_session_callbacks_del(callbacks);
  const std::array<nghttp2_settings_entry, 3> settings{
      {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, owner_.options.http2_streams_max},
       {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, static_cast<std::uint32_t>(stream_window)},
       {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE,
        static_cast<std::uint32_t>(owner_.options.header_size_bytes_max)}}};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, connection_window);
  look_later();
}

Http2Connection::~Http2Connection() {
  owner_.lane.cancel(timer_);
  nghttp2_session_del(session_);
}

Http2Connection::Exchange* Http2Connection::find(std::uint64_t exchange) {
  const auto it = exchanges_.find(exchange);
  return it == exchanges_.end() ? nullptr : &it->second;
}

// --- what comes

void Http2Connection::take_field(Exchange& exchange, std::string_view name,
                                 std::string_view value) const {
  exchange.head_size += name.size() + value.size() + 32;  // as RFC 9113 counts, section 6.5.2
  if (exchange.head_size > owner_.options.header_size_bytes_max) {
    return;
  }
  Request& request = exchange.request;
  if (name == ":method") {
    request.method = value;
  } else if (name == ":path") {
    request.target = value;
  } else if (name == ":authority") {
    request.headers.set("host", std::string(value));
  } else if (name.starts_with(':') || (name == "host" && request.headers.has("host"))) {
    return;
  } else if (name == "cookie" && request.headers.has("cookie")) {  // they may come in pieces
    request.headers.set("cookie",
                        std::string(request.headers.get("cookie")) + "; " + std::string(value));
  } else {
    request.headers.add(std::string(name), std::string(value));
  }
}

bool Http2Connection::comes_in_pieces(const Exchange& exchange) const {
  if (!owner_.options.in_pieces) {
    return false;
  }
  Request head = exchange.request;
  return settle_target(head) && owner_.options.in_pieces(head);
}

void Http2Connection::take_body(std::uint64_t id, Exchange& exchange, ByteView bytes) {
  if (exchange.in_pieces) {  // its window opens as its reader reads
    exchange.waiting.append(bytes);
    touched_[id] = true;
    return;
  }
  if (!exchange.is_answered) {
    bodies_size_ += bytes.size();
    exchange.request.body.append(bytes);
  }
  const bool is_crowded = bodies_size_ > owner_.options.body_size_bytes_max;
  if (is_crowded && owner_.options.http2_queues_bodies && id != favoured_) {
    withheld_[id] += bytes.size();
  } else {
    nghttp2_session_consume_stream(session_, stream_id(id), bytes.size());
  }
  if (is_crowded) {
    touched_[id] = true;  // look_at() may refuse it
  }
}

std::size_t Http2Connection::bodies_size_max() const {
  return owner_.options.body_size_bytes_max *
         (owner_.options.http2_queues_bodies ? queued_bodies_factor : 1);
}

// While the bodies exceed their room only one of them grows, so that one is always completed.
void Http2Connection::open_windows() {
  while (!withheld_.empty()) {
    const Exchange* const favoured = find(favoured_);
    if (bodies_size_ > owner_.options.body_size_bytes_max && favoured != nullptr &&
        !favoured->is_handed_on) {
      return;
    }
    const auto next = withheld_.extract(withheld_.begin());
    favoured_ = next.key();
    nghttp2_session_consume_stream(session_, stream_id(favoured_), next.mapped());
  }
}

void Http2Connection::on_bytes(ByteView bytes) {
  const auto keep = shared_from_this();
  heard_at_ = owner_.lane.now();
  is_asked_ = false;
  if (stream_ == nullptr) {
    return;
  }
  is_inside_ = true;
  const ssize_t read = nghttp2_session_mem_recv(
      session_, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  is_inside_ = false;
  if (read < 0) {  // what it says to that is queued, if it can say anything
    owner_.lane.log().info("http", "{} sent invalid HTTP/2: {}",
                           ports::to_string(stream_->peer().address),
                           nghttp2_strerror(static_cast<int>(read)));
    nghttp2_session_terminate_session(session_, NGHTTP2_PROTOCOL_ERROR);
  }
  for (const auto& [id, is_set] : std::exchange(touched_, {})) {
    look_at(id);
  }
  flush();
}

void Http2Connection::look_at(std::uint64_t id) {
  Exchange* const exchange = find(id);
  if (exchange == nullptr || stream_ == nullptr) {
    return;
  }
  if (exchange->is_handed_on) {
    return exchange->in_pieces ? hand_on_body(id) : void();
  }
  if (exchange->is_answered) {
    return;  // refused, and the rest of it comes
  }
  if (exchange->head_size > owner_.options.header_size_bytes_max) {
    return refuse(id, 431,
                  limits::past(limits::http_header_size, owner_.options.header_size_bytes_max));
  }
  if (bodies_size_ > bodies_size_max() ||
      exchange->request.body.size() > owner_.options.body_size_bytes_max) {
    return refuse(id, 413,
                  limits::past(limits::http_body_size, owner_.options.body_size_bytes_max));
  }
  if (exchange->is_whole || exchange->in_pieces) {
    hand_on(id);
  }
}

void Http2Connection::hand_on(std::uint64_t id) {
  Exchange& exchange = *find(id);
  exchange.is_handed_on = true;
  exchange.deadline = Instant::max();
  bodies_size_ -= std::min(bodies_size_, exchange.request.body.size());
  Request request = std::exchange(exchange.request, {});
  exchange.head_only = request.method == "HEAD";
  request.peer = stream_->peer();
  request.by_tls = stream_->by_tls();
  request.in_pieces = exchange.in_pieces;
  if (owner_.options.asks_users || ports::is_socket_path(request.peer.address.host)) {
    if (!std::exchange(user_asked_, true)) {
      user_ = stream_->user();
    }
    request.user = user_;
  }
  if (!settle_target(request)) {
    return respond(id, error_response(400, "malformed path"));
  }
  if (const auto refused = settle(owner_, request)) {
    return respond(id, *refused);
  }
  owner_.handler(std::move(request), responder(id));
}

void Http2Connection::refuse(std::uint64_t id, int status, const std::string& why) {
  Exchange& exchange = *find(id);
  exchange.is_handed_on = true;
  bodies_size_ -= std::min(bodies_size_, exchange.request.body.size());
  exchange.request = {};
  respond(id, error_response(status, why));
}

void Http2Connection::on_eof() { vanish(); }

void Http2Connection::on_drained() {
  const auto keep = shared_from_this();
  flush();
  std::vector<std::uint64_t> told;
  for (auto& [id, exchange] : exchanges_) {
    if (exchange.tells_drained && exchange.out.empty()) {
      told.push_back(id);
    }
  }
  for (const std::uint64_t id : told) {
    Exchange* const exchange = find(id);
    if (exchange != nullptr && exchange->drained && exchange->out.empty()) {
      exchange->tells_drained = false;
      const auto drained = exchange->drained;  // which may end the exchange, and itself with it
      drained();
    }
  }
}

void Http2Connection::on_closed(const Error& /*reason*/) { vanish(); }

// --- a body in pieces

void Http2Connection::read_body(std::uint64_t id, std::function<void(ByteView)> piece,
                                std::function<void()> end) {
  if (Exchange* const exchange = serves(id) ? find(id) : nullptr) {
    exchange->piece = std::move(piece);
    exchange->end = std::move(end);
    owner_.lane.after(Duration(), scope_.wrap([this, id] { hand_on_body(id); }));
  }
}

void Http2Connection::hold_body(std::uint64_t id, bool held) {
  Exchange* const exchange = serves(id) ? find(id) : nullptr;
  if (exchange != nullptr && exchange->is_held != held) {
    exchange->is_held = held;
    owner_.lane.after(Duration(), scope_.wrap([this, id] { hand_on_body(id); }));
  }
}

void Http2Connection::hand_on_body(std::uint64_t id) {
  const auto keep = shared_from_this();
  Exchange* exchange = serves(id) ? find(id) : nullptr;
  if (exchange == nullptr || !exchange->piece || exchange->is_held) {
    return;
  }
  if (!exchange->waiting.empty()) {
    const Bytes bytes = std::exchange(exchange->waiting, Bytes());
    nghttp2_session_consume_stream(session_, stream_id(id), bytes.size());
    const auto piece = exchange->piece;
    piece(bytes);
  }
  exchange = serves(id) ? find(id) : nullptr;  // what was called may have answered
  if (exchange != nullptr && exchange->is_whole && !exchange->is_held && exchange->end) {
    std::exchange(exchange->end, nullptr)();
  }
  flush();
}

// --- endings

void Http2Connection::forget(std::uint64_t id) {
  const auto node = exchanges_.extract(id);
  if (node.empty()) {
    return;
  }
  Exchange& exchange = node.mapped();
  bodies_size_ -= std::min(bodies_size_, exchange.request.body.size());
  if (exchange.is_handed_on && !exchange.is_answered) {
    // On a later turn: this may happen inside a call of the very user who is to be told.
    owner_.lane.after(Duration(),
                      [watcher = std::move(exchange.watcher), gone = std::move(exchange.gone)] {
                        if (watcher) {
                          watcher(nullptr, true);
                        }
                        if (gone) {
                          gone();
                        }
                      });
  }
}

void Http2Connection::drain() {
  const auto keep = shared_from_this();
  is_draining_ = true;
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE,
                        nghttp2_session_get_last_proc_stream_id(session_), NGHTTP2_NO_ERROR,
                        nullptr, 0);
  flush();
}

void Http2Connection::abandon() {
  exchanges_.clear();
  stream_.reset();
}

void Http2Connection::vanish() {
  const auto keep = shared_from_this();
  if (stream_ == nullptr) {
    return;
  }
  stream_.reset();
  while (!exchanges_.empty()) {
    forget(exchanges_.begin()->first);
  }
  owner_.ended(id_);
}

void Http2Connection::look_later() {
  const Duration most = std::min(owner_.options.idle_timeout, owner_.options.request_timeout) / 4;
  timer_ = owner_.lane.after(std::clamp(most, Duration::millis(1), Duration::seconds(10)),
                             scope_.wrap([this] {
                               const auto keep = shared_from_this();
                               look_at_time();
                             }));
}

void Http2Connection::look_at_time() {
  const Instant now = owner_.lane.now();
  const bool is_silent = now - heard_at_ > owner_.options.idle_timeout;
  std::vector<std::uint64_t> late;
  for (const auto& [id, exchange] : exchanges_) {
    if (exchange.deadline < now && (!exchange.is_handed_on || !exchange.out.empty())) {
      late.push_back(id);
    }
  }
  for (const std::uint64_t id : late) {
    if (find(id)->is_handed_on) {
      nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, stream_id(id), NGHTTP2_CANCEL);
    } else {
      refuse(id, 408,
             limits::past(limits::http_request_time,
                          static_cast<std::uint64_t>(owner_.options.request_timeout.seconds())));
    }
  }
  if (is_silent && is_asked_) {
    return vanish();
  }
  if (is_silent && exchanges_.empty()) {
    nghttp2_session_terminate_session(session_, NGHTTP2_NO_ERROR);
  } else if (is_silent) {
    nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr);
    heard_at_ = now;
    is_asked_ = true;
  }
  flush();
  if (stream_ != nullptr) {
    look_later();
  }
}

}  // namespace synod::http
