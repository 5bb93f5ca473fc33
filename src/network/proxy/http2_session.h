// One HTTP/2 connection, as client or server, by libnghttp2. It checks the order of frames, the
// pseudo-fields, and a body against its content-length.
//
// The peer may send a stream no more than a window of bytes beyond those given to consume(). A
// stalled stream never holds up the others. All that one turn sends leaves in one write.
//
// Source   RFC 9113.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <unordered_map>
#include <vector>

#include "platform/http/message.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"
#include "platform/ports/stream.h"

struct nghttp2_session;

namespace synod::proxy {

using StreamId = std::int32_t;

// Open at once on one connection.
inline constexpr std::uint32_t usual_streams_max = 128;

// It may call the session, but not destroy it.
class Http2Handler {
 public:
  virtual ~Http2Handler() = default;
  // A head, an interim response or trailers. Empty if they exceed the limit.
  virtual void on_fields(StreamId id, const http::Headers& fields, bool is_last) = 0;
  virtual void on_data(StreamId id, ByteView piece) = 0;
  // The peer has sent all.
  virtual void on_stream_end(StreamId id) = 0;
  // All that was given to send_data() has left.
  virtual void on_stream_sent(StreamId id) = 0;
  // `is_refused`: the peer has not processed it.
  virtual void on_stream_closed(StreamId id, bool is_refused) = 0;
  // Nothing more will be read or written.
  virtual void on_session_end() = 0;
};

class Http2Session {
 public:
  enum class Role : std::uint8_t { client, server };

  Http2Session(Role role, ports::Lane& lane, ports::Stream& stream, Http2Handler& handler,
               std::size_t header_size_max, std::uint32_t streams_max = usual_streams_max);
  ~Http2Session();
  Http2Session(const Http2Session&) = delete;
  Http2Session& operator=(const Http2Session&) = delete;

  // From the handler of the stream.
  void receive(ByteView bytes);
  void on_drained();

  // Not positive: no stream could be opened.
  StreamId send_request(const http::Headers& fields, bool is_last);
  void send_interim(StreamId id, const http::Headers& fields);
  void send_response(StreamId id, const http::Headers& fields, bool is_last);
  void send_data(StreamId id, ByteView piece);
  void send_end(StreamId id, const http::Headers& trailers);
  std::size_t buffered(StreamId id) const;
  void consume(StreamId id, std::size_t size);
  // Resets the stream, unless both sides have ended it.
  void cancel(StreamId id);

  bool can_open_stream() const;
  // Asks the client to open no more streams, but takes those that are on their way.
  void announce_shutdown();
  // Takes no more streams, and ends after the last.
  void shut_down();

 private:
  struct Callbacks;
  struct StreamState {
    Bytes unsent;
    std::size_t offset = 0;  // in `unsent`
    http::Headers trailers;
    bool is_ended = false;
    bool is_deferred = false;
    bool has_peer_ended = false;
  };

  StreamState* find(StreamId id);
  void wake(StreamId id, StreamState& state);
  void schedule_flush();
  void flush();

  const Role role_;
  ports::Lane& lane_;
  ports::Stream& stream_;
  Http2Handler& handler_;
  const std::size_t header_size_max_;
  nghttp2_session* session_ = nullptr;
  std::unordered_map<StreamId, StreamState> streams_;
  std::vector<StreamId> sent_;  // whose handler has yet to be notified
  http::Headers fields_;        // of the block that is arriving
  std::size_t fields_size_ = 0;
  bool is_flush_scheduled_ = false;
  bool has_failed_ = false;
  bool is_over_ = false;
  ports::Scope scope_;
};

}  // namespace synod::proxy
