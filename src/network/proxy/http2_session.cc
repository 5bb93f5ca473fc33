#include "network/proxy/http2_session.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <string>
#include <utility>

#include "platform/base/check.h"

namespace synod::proxy {
namespace {

constexpr std::uint32_t stream_window = 256 << 10;
constexpr std::int32_t connection_window = 8 << 20;
constexpr std::size_t socket_buffered_max = 128 << 10;
constexpr std::size_t field_overhead = 32;  // RFC 9113, section 6.5.2

// libnghttp2 copies them, and lowers the names.
std::vector<nghttp2_nv> name_values(const http::Headers& fields) {
  const auto bytes = [](const std::string& text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  std::vector<nghttp2_nv> all;
  all.reserve(fields.size());
  for (const auto& [name, value] : fields) {
    all.push_back({bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
  }
  return all;
}

ByteView view_of_octets(const std::uint8_t* data, std::size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

bool ends_stream(const nghttp2_frame& frame) {
  return (frame.hd.type == NGHTTP2_HEADERS || frame.hd.type == NGHTTP2_DATA) &&
         (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
}

}  // namespace

struct Http2Session::Callbacks {
  static Http2Session& of(void* user) { return *static_cast<Http2Session*>(user); }

  static int begin_fields(nghttp2_session*, const nghttp2_frame* frame, void* user) {
    Http2Session& self = of(user);
    self.fields_ = {};
    self.fields_size_ = 0;
    self.streams_.try_emplace(frame->hd.stream_id);
    return 0;
  }

  static int field(nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name,
                   std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                   std::uint8_t, void* user) {
    Http2Session& self = of(user);
    self.fields_size_ += name_size + value_size + field_overhead;
    if (self.fields_size_ <= self.header_size_max_) {
      self.fields_.add(std::string(view_of_octets(name, name_size)),
                       std::string(view_of_octets(value, value_size)));
    }
    return self.fields_size_ > 4 * self.header_size_max_ ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
  }

  static int frame_received(nghttp2_session*, const nghttp2_frame* frame, void* user) {
    Http2Session& self = of(user);
    const StreamId id = frame->hd.stream_id;
    const bool is_last = ends_stream(*frame);
    if (StreamState* state = self.find(id); state != nullptr && is_last) {
      state->has_peer_ended = true;
    }
    if (frame->hd.type == NGHTTP2_HEADERS) {
      const http::Headers fields = std::exchange(self.fields_, {});
      const http::Headers none;
      self.handler_.on_fields(id, self.fields_size_ > self.header_size_max_ ? none : fields,
                              is_last);
    }
    if (is_last) {
      self.handler_.on_stream_end(id);
    }
    return 0;
  }

  static int data(nghttp2_session* session, std::uint8_t, StreamId id, const std::uint8_t* bytes,
                  std::size_t size, void* user) {
    nghttp2_session_consume_connection(session, size);
    of(user).handler_.on_data(id, view_of_octets(bytes, size));
    return 0;
  }

  // After a complete response, the rest of the request is not wanted.
  static int frame_sent(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    Http2Session& self = of(user);
    const StreamState* state = self.find(frame->hd.stream_id);
    if (self.role_ == Role::server && ends_stream(*frame) && state != nullptr &&
        !state->has_peer_ended) {
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR);
    }
    return 0;
  }

  static int frame_not_sent(nghttp2_session* session, const nghttp2_frame* frame, int error,
                            void*) {
    if (error == NGHTTP2_ERR_FRAME_SIZE_ERROR && frame->hd.type == NGHTTP2_HEADERS &&
        frame->headers.cat != NGHTTP2_HCAT_REQUEST) {
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id,
                                NGHTTP2_INTERNAL_ERROR);
    }
    return 0;
  }

  static int closed(nghttp2_session*, StreamId id, std::uint32_t error, void* user) {
    Http2Session& self = of(user);
    self.streams_.erase(id);
    self.handler_.on_stream_closed(id, error == NGHTTP2_REFUSED_STREAM);
    return 0;
  }

  static ssize_t read_body(nghttp2_session* session, StreamId id, std::uint8_t* target,
                           std::size_t room, std::uint32_t* flags, nghttp2_data_source*,
                           void* user) {
    StreamState* state = of(user).find(id);
    if (state == nullptr) {
      return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    const std::size_t size = std::min(room, state->unsent.size() - state->offset);
    if (size == 0 && !state->is_ended) {
      state->is_deferred = true;
      return NGHTTP2_ERR_DEFERRED;
    }
    state->unsent.copy(reinterpret_cast<char*>(target), size, state->offset);
    state->offset += size;
    if (state->offset < state->unsent.size()) {
      return static_cast<ssize_t>(size);
    }
    Bytes().swap(state->unsent);
    state->offset = 0;
    if (!state->is_ended) {
      of(user).sent_.push_back(id);
      return static_cast<ssize_t>(size);
    }
    *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (state->trailers.size() != 0) {
      *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
      const auto trailers = name_values(state->trailers);
      nghttp2_submit_trailer(session, id, trailers.data(), trailers.size());
    }
    return static_cast<ssize_t>(size);
  }

  static constexpr nghttp2_data_provider body{{}, read_body};
};

Http2Session::Http2Session(Role role, ports::Lane& lane, ports::Stream& stream,
                           Http2Handler& handler, std::size_t header_size_max,
                           std::uint32_t streams_max)
    : role_(role),
      lane_(lane),
      stream_(stream),
      handler_(handler),
      header_size_max_(header_size_max) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_option* option = nullptr;
  SYNOD_CHECK(nghttp2_session_callbacks_new(&callbacks) == 0);
  SYNOD_CHECK(nghttp2_option_new(&option) == 0);
  nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, Callbacks::begin_fields);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, Callbacks::field);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, Callbacks::frame_received);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::data);
  nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, Callbacks::frame_sent);
  nghttp2_session_callbacks_set_on_frame_not_send_callback(callbacks, Callbacks::frame_not_sent);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::closed);
  nghttp2_option_set_no_auto_window_update(option, 1);
  nghttp2_option_set_no_closed_streams(option, 1);
  nghttp2_option_set_max_send_header_block_length(option, 4 * header_size_max);
  const int made = role == Role::server
                       ? nghttp2_session_server_new2(&session_, callbacks, this, option)
                       : nghttp2_session_client_new2(&session_, callbacks, this, option);
  SYNOD_CHECK(made == 0);
  nghttp2_option_del(option);
  nghttp2_session_callbacks_del(callbacks);
  const nghttp2_settings_entry settings[] = {
      role == Role::server
          ? nghttp2_settings_entry{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, streams_max}
          : nghttp2_settings_entry{NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
      {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, stream_window}};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings, std::size(settings));
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, connection_window);
  schedule_flush();
}

Http2Session::~Http2Session() { nghttp2_session_del(session_); }

void Http2Session::receive(ByteView bytes) {
  if (has_failed_ || is_over_) {
    return;
  }
  has_failed_ =
      nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(bytes.data()),
                               bytes.size()) < 0;
  schedule_flush();
}

void Http2Session::on_drained() {
  if (nghttp2_session_want_write(session_) != 0) {
    schedule_flush();
  }
}

StreamId Http2Session::send_request(const http::Headers& fields, bool is_last) {
  const auto all = name_values(fields);
  const StreamId id = nghttp2_submit_request(session_, nullptr, all.data(), all.size(),
                                             is_last ? nullptr : &Callbacks::body, nullptr);
  if (id > 0) {
    streams_.try_emplace(id);
  } else {
    has_failed_ = true;
  }
  schedule_flush();
  return id;
}

void Http2Session::send_interim(StreamId id, const http::Headers& fields) {
  const auto all = name_values(fields);
  nghttp2_submit_headers(session_, NGHTTP2_FLAG_NONE, id, nullptr, all.data(), all.size(), nullptr);
  schedule_flush();
}

void Http2Session::send_response(StreamId id, const http::Headers& fields, bool is_last) {
  const auto all = name_values(fields);
  nghttp2_submit_response(session_, id, all.data(), all.size(),
                          is_last ? nullptr : &Callbacks::body);
  schedule_flush();
}

void Http2Session::send_data(StreamId id, ByteView piece) {
  if (StreamState* state = find(id); state != nullptr && !piece.empty()) {
    state->unsent.erase(0, std::exchange(state->offset, 0)).append(piece);
    wake(id, *state);
  }
}

void Http2Session::send_end(StreamId id, const http::Headers& trailers) {
  if (StreamState* state = find(id)) {
    state->is_ended = true;
    state->trailers = trailers;
    wake(id, *state);
  }
}

void Http2Session::wake(StreamId id, StreamState& state) {
  if (std::exchange(state.is_deferred, false)) {
    nghttp2_session_resume_data(session_, id);
  }
  schedule_flush();
}

std::size_t Http2Session::buffered(StreamId id) const {
  const auto it = streams_.find(id);
  return it == streams_.end() ? 0 : it->second.unsent.size() - it->second.offset;
}

void Http2Session::consume(StreamId id, std::size_t size) {
  if (size != 0) {
    nghttp2_session_consume_stream(session_, id, size);
    schedule_flush();
  }
}

void Http2Session::cancel(StreamId id) {
  const StreamState* state = find(id);
  if (state != nullptr &&
      !(state->has_peer_ended && nghttp2_session_get_stream_local_close(session_, id) == 1)) {
    nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id,
                              role_ == Role::client ? NGHTTP2_CANCEL : NGHTTP2_INTERNAL_ERROR);
    schedule_flush();
  }
}

bool Http2Session::can_open_stream() const {
  const std::uint32_t allowed =
      nghttp2_session_get_remote_settings(session_, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS);
  return !has_failed_ && !is_over_ && nghttp2_session_check_request_allowed(session_) != 0 &&
         streams_.size() < std::min(allowed, usual_streams_max);
}

void Http2Session::announce_shutdown() {
  nghttp2_submit_shutdown_notice(session_);
  schedule_flush();
}

void Http2Session::shut_down() {
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE,
                        nghttp2_session_get_last_proc_stream_id(session_), NGHTTP2_NO_ERROR,
                        nullptr, 0);
  schedule_flush();
}

Http2Session::StreamState* Http2Session::find(StreamId id) {
  const auto it = streams_.find(id);
  return it == streams_.end() ? nullptr : &it->second;
}

void Http2Session::schedule_flush() {
  if (!is_over_ && !std::exchange(is_flush_scheduled_, true)) {
    lane_.post(scope_.wrap([this] { flush(); }));
  }
}

void Http2Session::flush() {
  is_flush_scheduled_ = false;
  Bytes out;
  while (!is_over_ && !has_failed_ && stream_.buffered() + out.size() < socket_buffered_max) {
    const std::uint8_t* data = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_, &data);
    has_failed_ = has_failed_ || size < 0;
    if (size <= 0) {
      break;
    }
    out.append(view_of_octets(data, static_cast<std::size_t>(size)));
  }
  stream_.write(std::move(out));
  for (const StreamId id : std::exchange(sent_, {})) {
    handler_.on_stream_sent(id);
  }
  if ((has_failed_ ||
       (nghttp2_session_want_read(session_) == 0 && nghttp2_session_want_write(session_) == 0)) &&
      !std::exchange(is_over_, true)) {
    handler_.on_session_end();
  }
}

}  // namespace synod::proxy
