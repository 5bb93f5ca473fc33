// One request on its way to an instance, and its answer on the way back.
//
// An instance that does not take the connection is passed over for the next. So is one that closes
// it without a word, if the request may be made twice. Where nobody serves the app, the request
// waits as long as the app wants it to (label discovery.wait).
//
// Only connections that carry requests without a body are kept for other clients: an app that does
// not read a body would take it for the next request.
//
// Source   platform/http/proxy.h has the rules for header fields and framing.
// Threads  Confined to its Lane.
// Memory   Of the body what the instance has not taken; the caller bounds it by untaken().
#pragma once

#include <memory>
#include <set>
#include <string>

#include "network/ingress/counts.h"
#include "network/ingress/routes.h"
#include "network/names/calls/tally.h"
#include "network/names/core/balancer.h"
#include "network/names/directory.h"
#include "platform/http/proxy.h"
#include "platform/http/reader.h"
#include "platform/http/wire.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::ingress {

// The instance that a request is sent to.
struct Chosen {
  std::string id;
  ports::Address at;
  std::uint64_t trial = 0;
};

// What all requests of a Door use.
struct Means {
  ports::Lane& lane;
  ports::Network& network;
  const names::Directory& directory;
  names::core::Balancer& balancer;
  Counts& counts;
  std::shared_ptr<http::WirePool> wires;
  names::calls::Sink* reports = nullptr;  // for the schedulers
};

// Hears what becomes of the request.
class Answered {
 public:
  virtual ~Answered() = default;
  // As it goes to the client.
  virtual void on_answer(Bytes bytes) = 0;
  // Bytes go both ways as they are from now on, until one side ends.
  virtual void on_upgraded() = 0;
  // The instance has taken all that was written.
  virtual void on_taken() = 0;
  // The last call. False: the client's connection cannot go on.
  virtual void on_answered(bool may_go_on) = 0;
};

struct Asked {
  http::ProxiedRequest request;
  Route route;
  bool keeps_alive = true;
};

class Exchange final : public http::WireUser {
 public:
  Exchange(Means& means, Asked asked, Answered& hears);
  ~Exchange() override;

  // More of the body; once upgraded, what the client says.
  void write(ByteView piece);
  void end_body();
  std::size_t untaken() const;
  // Whether anything of the answer has left.
  bool has_begun() const { return head_told_; }
  // The end of waiting for it: the status, if nothing has left yet.
  void give_up(int status, const std::string& why);
  void pause();
  void resume();

  void on_wire_bytes(ByteView bytes) override;
  void on_wire_end(const Error& reason) override;
  void on_wire_drained() override;

 private:
  void connect();
  void wait_for_one();
  void send(std::unique_ptr<http::Wire> wire);
  void read();
  Status tell_head();
  void send_upstream(Bytes bytes);
  // Once: `status` 0 says that there was none.
  void report(int status);
  void tell_pieces();
  void finish(bool is_whole);
  void let_go(bool may_be_used_again);
  bool may_repeat() const;
  bool shares_connection() const;

  Means& means_;
  Asked asked_;
  Answered& hears_;
  const Instant began_;
  Instant until_;  // so long it waits for a first instance
  std::set<std::string> tried_;
  Chosen to_;
  std::unique_ptr<ports::Dial> dial_;
  std::unique_ptr<http::Wire> wire_;
  std::unique_ptr<http::ResponseReader> reader_;
  Bytes unsent_;  // of the body, before there is a connection
  Bytes input_;
  Bytes pieces_;
  http::Framing::Kind response_body_ = http::Framing::Kind::none;  // towards the client
  int status_ = 0;
  int repeats_ = 0;
  std::uint64_t in_ = 0;
  std::uint64_t out_ = 0;
  bool is_reused_ = false;
  bool is_upgraded_ = false;
  bool body_ended_ = false;
  bool head_told_ = false;
  bool is_heard_ = false;  // anything of the instance
  bool is_over_ = false;
  bool is_reported_ = false;
  bool is_told_overdue_ = false;
  ports::TimerId timer_;
  ports::TimerId overdue_timer_;
  ports::Scope scope_;
};

// A whole answer of ours to a request with that method.
Bytes plain_answer(std::string_view method, int status, const std::string& text, bool keeps_alive,
                   const std::string& more_fields = "");

}  // namespace synod::ingress
