#include "network/ingress/exchange.h"

#include <fmt/format.h>

#include <algorithm>

#include "network/names/core/turns.h"

namespace synod::ingress {
namespace {

constexpr Duration connect_timeout = Duration::seconds(3);
constexpr Duration look_again_after = Duration::millis(20);
constexpr int repeats_max = 3;

}  // namespace

Bytes plain_answer(std::string_view method, int status, const std::string& text, bool keeps_alive,
                   const std::string& more_fields) {
  return fmt::format(
      "HTTP/1.1 {} {}\r\nContent-Type: text/plain; charset=utf-8\r\n{}{}{}\r\n{}", status,
      http::reason_of(status), http::framing_field({http::Framing::Kind::length, text.size() + 1}),
      more_fields, keeps_alive ? "" : "Connection: close\r\n", method == "HEAD" ? "" : text + "\n");
}

Exchange::Exchange(Means& means, Asked asked, Answered& hears)
    : means_(means),
      asked_(std::move(asked)),
      hears_(hears),
      began_(means.lane.now()),
      until_(began_) {
  if (const names::core::Row* row = means_.directory.table().find(asked_.route.app)) {
    until_ = began_ + names::core::wait_of(row->app);
  }
  overdue_timer_ = means_.lane.after(names::calls::overdue_after, scope_.wrap([this] {
    if (means_.reports != nullptr && !is_reported_) {
      is_told_overdue_ = true;
      means_.reports->add(
          {{names::calls::outside, asked_.route.app, names::calls::Kind::overdue}, to_.trial},
          {.count = 1, .failed = 1});
    }
  }));
  // Later: our owner does not have us yet.
  timer_ = means_.lane.after(Duration(), scope_.wrap([this] { connect(); }));
}

Exchange::~Exchange() {
  means_.lane.cancel(timer_);
  means_.lane.cancel(overdue_timer_);
  if (!is_over_) {
    means_.counts.add("ingress", "/" + asked_.route.app, 0, means_.lane.now() - began_);
  }
  report(0);
  let_go(false);
}

void Exchange::report(int status) {
  if (means_.reports != nullptr && !std::exchange(is_reported_, true)) {
    means_.reports->add({.pair = {names::calls::outside, asked_.route.app},
                         .trial = to_.trial,
                         .is_late = is_told_overdue_},
                        names::calls::Numbers::of_request(status, means_.lane.now() - began_));
  }
}

bool Exchange::may_repeat() const {
  const std::string& method = asked_.request.method;
  return (method == "GET" || method == "HEAD" || method == "OPTIONS") && !asked_.request.has_body();
}

bool Exchange::shares_connection() const { return may_repeat() && !asked_.request.wants_websocket; }

void Exchange::connect() {
  const auto* next = means_.balancer.next(means_.directory.table().find(asked_.route.app),
                                          asked_.route.port, tried_, means_.lane.now());
  if (next == nullptr) {
    return wait_for_one();
  }
  to_ = {next->id,
         {next->address, static_cast<std::uint16_t>(next->ports[asked_.route.port])},
         next->trial};
  // A kept connection may end in the moment in which it is used: then the request is repeated.
  if (shares_connection() && repeats_ == 0) {
    if (auto wire = means_.wires->borrow({to_.at.host, to_.at.port})) {
      is_reused_ = true;
      return send(std::move(wire));
    }
  }
  is_reused_ = false;
  dial_ = means_.network.dial(
      means_.lane, to_.at, {.timeout = connect_timeout},
      scope_.wrap([this](Result<std::unique_ptr<ports::Stream>> stream) {
        if (stream.ok()) {
          return send(std::make_unique<http::Wire>(means_.lane, std::move(*stream)));
        }
        means_.balancer.eject(to_.id, means_.lane.now());
        tried_.insert(to_.id);
        timer_ = means_.lane.after(Duration(), scope_.wrap([this] { connect(); }));
      }));
}

void Exchange::wait_for_one() {
  if (means_.lane.now() >= until_) {
    return give_up(503, "No instance of the app " + asked_.route.app + " is ready.");
  }
  tried_.clear();
  timer_ = means_.lane.after(look_again_after, scope_.wrap([this] { connect(); }));
}

void Exchange::send(std::unique_ptr<http::Wire> wire) {
  wire_ = std::move(wire);
  wire_->use(this);
  const Bytes head = http::upstream_head(asked_.request, shares_connection());
  send_upstream(head + std::exchange(unsent_, {}));
  reader_ = std::make_unique<http::ResponseReader>(
      asked_.request.method == "HEAD" ? http::ResponseReader::Expect::no_body
                                      : http::ResponseReader::Expect::body,
      [this](ByteView piece) { pieces_.append(piece); });
}

void Exchange::send_upstream(Bytes bytes) {
  if (is_over_ || bytes.empty()) {
    return;
  }
  if (wire_ == nullptr) {
    unsent_ += bytes;
  } else {
    in_ += bytes.size();
    wire_->stream().write(std::move(bytes));
  }
}

void Exchange::write(ByteView piece) {
  send_upstream(http::framed(asked_.request.framing.kind, piece));
}

void Exchange::end_body() {
  body_ended_ = true;
  send_upstream(Bytes(http::body_end(asked_.request.framing.kind)));
}

std::size_t Exchange::untaken() const {
  return unsent_.size() + (wire_ == nullptr ? 0 : wire_->stream().buffered());
}

void Exchange::pause() {
  if (wire_ != nullptr) {
    wire_->stream().pause_reading();
  }
}

void Exchange::resume() {
  if (wire_ != nullptr) {
    wire_->stream().resume_reading();
  }
}

void Exchange::on_wire_drained() { hears_.on_taken(); }

void Exchange::on_wire_bytes(ByteView bytes) {
  if (is_over_) {
    return;
  }
  if (is_upgraded_) {
    out_ += bytes.size();
    return hears_.on_answer(Bytes(bytes));
  }
  is_heard_ = true;
  input_.append(bytes);
  read();
}

void Exchange::read() {
  while (!input_.empty() && !reader_->is_done()) {
    const auto used = reader_->feed(input_);
    if (!used.ok() || (reader_->has_head() && !tell_head().ok())) {
      return give_up(502, "The app's response is not valid HTTP, or its header exceeds 64 KiB.");
    }
    input_.erase(0, *used);
    tell_pieces();
    if (*used == 0) {
      break;
    }
  }
  if (status_ == 101) {
    is_upgraded_ = true;
    hears_.on_upgraded();
    on_wire_bytes(std::exchange(input_, {}));
  } else if (reader_->is_done()) {
    finish(true);
  }
}

Status Exchange::tell_head() {
  const http::Response head = reader_->take_head();
  SYNOD_TRY_ASSIGN(auto response, http::proxied_response(asked_.request, head, asked_.keeps_alive));
  status_ = head.status;
  report(status_);
  response_body_ = response.body;
  asked_.keeps_alive = response.keeps_alive;
  head_told_ = true;
  out_ += response.head.size();
  hears_.on_answer(std::move(response.head));
  return {};
}

void Exchange::tell_pieces() {
  if (!pieces_.empty()) {
    const Bytes piece = std::exchange(pieces_, {});
    out_ += piece.size();
    hears_.on_answer(http::framed(response_body_, piece));
  }
}

void Exchange::on_wire_end(const Error&) {
  if (is_over_) {
    return;
  }
  if (is_upgraded_) {
    return finish(false);
  }
  if (head_told_) {
    const bool is_whole = reader_->feed_end().ok();
    tell_pieces();
    return finish(is_whole);
  }
  let_go(false);
  if (!is_heard_ && may_repeat() && repeats_ < repeats_max) {
    ++repeats_;
    if (!is_reused_) {
      // The caller is spared, but this instance has failed.
      report(0);
      is_reported_ = false;
      tried_.insert(to_.id);
    }
    timer_ = means_.lane.after(Duration(), scope_.wrap([this] { connect(); }));
    return;
  }
  give_up(502, "The app closed the connection before it responded.");
}

void Exchange::give_up(int status, const std::string& why) {
  if (is_over_) {
    return;
  }
  if (!head_told_) {
    status_ = status;
    report(status);
    const bool goes_on = asked_.keeps_alive && (body_ended_ || !asked_.request.has_body());
    asked_.keeps_alive = goes_on;
    head_told_ = true;
    hears_.on_answer(plain_answer(asked_.request.method, status, why, goes_on));
    let_go(false);
    return finish(goes_on);
  }
  finish(false);
}

void Exchange::finish(bool is_whole) {
  is_over_ = true;
  if (const ByteView end = http::body_end(response_body_); is_whole && !end.empty()) {
    hears_.on_answer(Bytes(end));
  }
  const Duration took = means_.lane.now() - began_;
  means_.counts.add("ingress", "/" + asked_.route.app, status_, took);
  means_.counts.add_bytes("ingress", "/" + asked_.route.app, in_, out_);
  const bool has_all = body_ended_ || !asked_.request.has_body();
  let_go(is_whole && shares_connection() && wire_ != nullptr && reader_->is_done() &&
         input_.empty() && reader_->keep_alive());
  hears_.on_answered(is_whole && has_all && asked_.keeps_alive);
}

void Exchange::let_go(bool may_be_used_again) {
  if (wire_ == nullptr) {
    return;
  }
  wire_->use(nullptr);
  if (may_be_used_again) {
    wire_->stream().resume_reading();  // a slow client may have paused it
    means_.wires->give_back({to_.at.host, to_.at.port}, std::move(wire_));
  } else {
    // Not now: this may be inside of its own callback.
    means_.lane.after(Duration(), [kept = std::move(wire_)]() mutable { kept.reset(); });
  }
}

}  // namespace synod::ingress
