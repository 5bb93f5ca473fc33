// A client's connection: its requests one after the other, each handed to an Exchange.
//
// Bounds   A head of header_size_max within head_time; silence of silence_max; each way at most
//          untaken_max bytes that the other side has not taken.
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "network/ingress/exchange.h"
#include "platform/http/reader.h"
#include "platform/ports/scope.h"
#include "platform/ports/stream.h"

namespace synod::ingress {

struct Limits {
  std::size_t connections_max = 10'000;
  std::size_t header_size_max = 64 << 10;
  Duration head_time = Duration::seconds(10);
  Duration silence_max = Duration::seconds(60);             // of both sides, within a request
  Duration idle_max = Duration::seconds(60);                // between requests
  Duration upgraded_silence_max = Duration::seconds(3600);  // of WebSockets and the like
  bool is_behind_proxy = false;  // what it says of its client is believed
};

class Caller final : public ports::StreamHandler, public Answered {
 public:
  Caller(Means& means, const Routes& routes, const Limits& limits,
         std::unique_ptr<ports::Stream> stream, std::function<void()> ended);
  ~Caller() override;

  // Now and then: ends what has lasted too long.
  void look(Instant now);
  // The answer that is under way is the last.
  void drain();

  void on_bytes(ByteView bytes) override;
  void on_eof() override;
  void on_drained() override;
  void on_closed(const Error& reason) override;

 private:
  void advance();
  // False: more bytes are needed.
  bool read_head();
  bool read_body();
  void begin();
  void refuse(int status, const std::string& why, const std::string& more_fields = "");
  // Takes no more requests, and closes once the client has taken what was written.
  void close_when_sent();

  void on_answer(Bytes bytes) override;
  void on_upgraded() override;
  void on_taken() override;
  void on_answered(bool may_go_on) override;

  Means& means_;
  const Routes& routes_;
  const Limits& limits_;
  std::unique_ptr<ports::Stream> stream_;
  const std::function<void()> ended_;
  Bytes input_;
  std::unique_ptr<http::RequestReader> reader_;
  std::unique_ptr<Exchange> exchange_;
  Instant touched_;
  Instant head_began_;
  std::size_t unsent_at_look_ = 0;
  bool has_eof_ = false;
  bool body_ended_ = false;
  bool is_upgraded_ = false;
  bool is_draining_ = false;
  bool is_closing_ = false;
  ports::Scope scope_;
};

}  // namespace synod::ingress
