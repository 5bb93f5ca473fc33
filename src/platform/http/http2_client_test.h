// A client of HTTP/2 for tests: nothing but libnghttp2 on a connection.
#pragma once

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "platform/ports/lane.h"
#include "platform/ports/network.h"

namespace synod::http {

using Fields = std::vector<std::pair<std::string, std::string>>;

// What came on one stream.
struct Answer {
  std::map<std::string, std::string> fields;
  std::map<std::string, std::string> trailers;
  Bytes body;
  bool has_head = false;
  bool is_over = false;
  std::uint32_t error = 0;
};

class Http2Client final : public ports::StreamHandler {
 public:
  Http2Client(ports::Lane& lane, ports::Network& network, const ports::Address& to,
              std::uint32_t window = 65535)
      : lane_(lane) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(
        callbacks, [](nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                      std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                      std::uint8_t, void* self) {
          Answer& answer = static_cast<Http2Client*>(self)->answers[frame->hd.stream_id];
          auto& fields = answer.has_head ? answer.trailers : answer.fields;
          fields[std::string(reinterpret_cast<const char*>(name), name_size)] =
              std::string(reinterpret_cast<const char*>(value), value_size);
          return 0;
        });
    nghttp2_session_callbacks_set_on_frame_recv_callback(
        callbacks, [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
          if (frame->hd.type == NGHTTP2_HEADERS) {
            static_cast<Http2Client*>(self)->answers[frame->hd.stream_id].has_head = true;
          }
          return 0;
        });
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        callbacks, [](nghttp2_session*, std::uint8_t, std::int32_t id, const std::uint8_t* data,
                      std::size_t size, void* self) {
          static_cast<Http2Client*>(self)->answers[id].body.append(
              reinterpret_cast<const char*>(data), size);
          return 0;
        });
    nghttp2_session_callbacks_set_on_stream_close_callback(
        callbacks, [](nghttp2_session*, std::int32_t id, std::uint32_t error, void* self) {
          Answer& answer = static_cast<Http2Client*>(self)->answers[id];
          answer.is_over = true;
          answer.error = error;
          return 0;
        });
    nghttp2_session_client_new(&session_, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry entry{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window};
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &entry, 1);
    dial_ = network.dial(lane, to, {}, [this](Result<std::unique_ptr<ports::Stream>> made) {
      stream_ = std::move(made).value();
      stream_->attach(lane_, *this);
      flush();
    });
  }
  ~Http2Client() override { nghttp2_session_del(session_); }

  // `body`: as it grows, until `ends`.
  std::int32_t ask(const Fields& fields, Bytes body = "", bool ends = true) {
    std::vector<nghttp2_nv> pairs;
    for (const auto& [name, value] : fields) {
      pairs.push_back({reinterpret_cast<std::uint8_t*>(const_cast<char*>(name.data())),
                       reinterpret_cast<std::uint8_t*>(const_cast<char*>(value.data())),
                       name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
    }
    nghttp2_data_provider from{};
    from.read_callback = [](nghttp2_session*, std::int32_t id, std::uint8_t* target,
                            std::size_t size, std::uint32_t* flags, nghttp2_data_source*,
                            void* self) -> ssize_t {
      auto& [rest, is_whole] = static_cast<Http2Client*>(self)->bodies_[id];
      const std::size_t taken = std::min(size, rest.size());
      if (taken == 0 && !is_whole) {
        return NGHTTP2_ERR_DEFERRED;
      }
      std::copy_n(rest.data(), taken, target);
      rest.erase(0, taken);
      *flags |= is_whole && rest.empty() ? std::uint32_t{NGHTTP2_DATA_FLAG_EOF} : 0U;
      return static_cast<ssize_t>(taken);
    };
    const bool has_body = !body.empty() || !ends;
    const std::int32_t id = nghttp2_submit_request(session_, nullptr, pairs.data(), pairs.size(),
                                                   has_body ? &from : nullptr, nullptr);
    bodies_[id] = {std::move(body), ends};
    flush();
    return id;
  }
  std::int32_t get(const std::string& path) {
    return ask({{":method", "GET"}, {":path", path}, {":scheme", "http"}, {":authority", "x"}});
  }
  void go_on(std::int32_t id, const Bytes& more, bool ends) {
    bodies_[id].first += more;
    bodies_[id].second = ends;
    nghttp2_session_resume_data(session_, id);
    flush();
  }
  void say(const Bytes& bytes) { stream_->write(bytes); }
  std::size_t unsent(std::int32_t id) { return bodies_[id].first.size(); }
  bool is_connected() const { return stream_ != nullptr; }

  void on_bytes(ByteView bytes) override {
    nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(bytes.data()),
                             bytes.size());
    flush();
  }
  void on_eof() override { is_closed = true; }
  void on_closed(const Error&) override { is_closed = true; }

  std::map<std::int32_t, Answer> answers;
  bool is_closed = false;

 private:
  void flush() {
    const std::uint8_t* data = nullptr;
    while (stream_ != nullptr) {
      const ssize_t size = nghttp2_session_mem_send(session_, &data);
      if (size <= 0) {
        return;
      }
      stream_->write(Bytes(reinterpret_cast<const char*>(data), static_cast<std::size_t>(size)));
    }
  }

  ports::Lane& lane_;
  nghttp2_session* session_ = nullptr;
  std::map<std::int32_t, std::pair<Bytes, bool>> bodies_;
  std::unique_ptr<ports::Dial> dial_;
  std::unique_ptr<ports::Stream> stream_;
};

}  // namespace synod::http
