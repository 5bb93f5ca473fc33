#include "ingress/exchange.h"

#include <fmt/format.h>

#include <algorithm>

#include "names/service_ports.h"

namespace synod::ingress {
namespace {

constexpr Duration connect_timeout = Duration::seconds(3);
constexpr Duration look_again_after = Duration::millis(20);
constexpr int repeats_max = 3;

std::string chunk_of(ByteView piece) { return fmt::format("{:x}\r\n{}\r\n", piece.size(), piece); }

bool has_word(std::string_view list, std::string_view word) {
  while (!list.empty()) {
    const std::size_t comma = std::min(list.find(','), list.size());
    std::string_view one = list.substr(0, comma);
    while (one.starts_with(' ')) {
      one.remove_prefix(1);
    }
    while (one.ends_with(' ')) {
      one.remove_suffix(1);
    }
    if (http::equals_ignoring_case(one, word)) {
      return true;
    }
    list.remove_prefix(std::min(comma + 1, list.size()));
  }
  return false;
}

// What is meant for the next on the way alone.
bool is_for_one_hop(const http::Headers& headers, std::string_view name) {
  for (const char* known : {"connection", "keep-alive", "proxy-connection", "te", "trailer",
                            "transfer-encoding", "upgrade", "expect"}) {
    if (http::equals_ignoring_case(name, known)) {
      return true;
    }
  }
  return std::any_of(headers.begin(), headers.end(), [&](const auto& field) {
    return http::equals_ignoring_case(field.first, "connection") && has_word(field.second, name);
  });
}

void append_fields(std::string* out, const http::Headers& headers) {
  for (const auto& [name, value] : headers) {
    if (!is_for_one_hop(headers, name)) {
      out->append(name).append(": ").append(value).append("\r\n");
    }
  }
}

// To other protocols nobody is led: what they carry could not be judged here.
bool asks_for_upgrade(const http::Headers& headers) {
  return http::equals_ignoring_case(headers.get("Upgrade"), "websocket") &&
         has_word(headers.get("Connection"), "upgrade");
}

}  // namespace

Bytes plain_answer(int status, const std::string& text, bool keeps_alive,
                   const std::string& more_fields) {
  return fmt::format(
      "HTTP/1.1 {} {}\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: "
      "{}\r\n{}{}\r\n{}",
      status, http::reason_of(status), text.size() + 1, more_fields,
      keeps_alive ? "" : "Connection: close\r\n", text + "\n");
}

Exchange::Exchange(Means& means, Asked asked, Answered& hears)
    : means_(means),
      asked_(std::move(asked)),
      hears_(hears),
      began_(means.lane.now()),
      until_(began_) {
  wants_upgrade_ = !asked_.has_body && asks_for_upgrade(asked_.head.headers);
  is_chunked_ = false;
  if (const names::core::Row* row = means_.directory.table().find(asked_.route.app)) {
    until_ = began_ + names::wait_of(row->app);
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
  const std::string& method = asked_.head.method;
  return (method == "GET" || method == "HEAD" || method == "OPTIONS") && !asked_.has_body;
}

void Exchange::connect() {
  const auto next =
      means_.instances.next(asked_.route.app, asked_.route.port, tried_, means_.lane.now());
  if (!next) {
    return wait_for_one();
  }
  to_ = *next;
  // A kept connection may end in the moment in which it is used: then the request is repeated.
  if (may_repeat() && !wants_upgrade_ && repeats_ == 0) {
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
        means_.instances.refused(to_.id, means_.lane.now());
        tried_.insert(to_.id);
        timer_ = means_.lane.after(Duration(), scope_.wrap([this] { connect(); }));
      }));
}

void Exchange::wait_for_one() {
  if (means_.lane.now() >= until_) {
    return give_up(503, "No instance of the app " + asked_.route.app + " serves at the moment.");
  }
  tried_.clear();
  timer_ = means_.lane.after(look_again_after, scope_.wrap([this] { connect(); }));
}

void Exchange::send(std::unique_ptr<http::Wire> wire) {
  wire_ = std::move(wire);
  wire_->use(this);
  const http::Request& head = asked_.head;
  std::string text = head.method + " " + head.target + " HTTP/1.1\r\n";
  append_fields(&text, head.headers);
  if (wants_upgrade_) {
    text += "Connection: Upgrade\r\nUpgrade: " + std::string(head.headers.get("Upgrade")) + "\r\n";
  } else if (asked_.has_body && !head.headers.has("Content-Length")) {
    text += "Transfer-Encoding: chunked\r\n";
  }
  text += "\r\n";
  body_sent_ = !unsent_.empty();
  in_ += text.size() + unsent_.size();
  wire_->stream().write(text + std::exchange(unsent_, {}));
  reader_ = std::make_unique<http::ResponseReader>(
      head.method == "HEAD" ? http::ResponseReader::Expect::no_body
                            : http::ResponseReader::Expect::body,
      [this](ByteView piece) { pieces_.append(piece); });
}

void Exchange::write(ByteView piece) {
  if (is_over_ || piece.empty()) {
    return;
  }
  const bool by_chunks = !is_upgraded_ && !asked_.head.headers.has("Content-Length");
  Bytes bytes = by_chunks ? chunk_of(piece) : Bytes(piece);
  if (wire_ == nullptr) {
    unsent_ += bytes;
  } else {
    body_sent_ = true;
    in_ += bytes.size();
    wire_->stream().write(std::move(bytes));
  }
}

void Exchange::end_body() {
  body_ended_ = true;
  if (!asked_.has_body || asked_.head.headers.has("Content-Length") || is_over_) {
    return;
  }
  if (wire_ == nullptr) {
    unsent_ += "0\r\n\r\n";
  } else {
    wire_->stream().write("0\r\n\r\n");
  }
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
  input_.append(bytes);
  if (wants_upgrade_) {
    constexpr std::string_view begin = "HTTP/1.1 101";
    if (input_.size() < begin.size()) {
      return;
    }
    wants_upgrade_ = false;
    if (input_.starts_with(begin)) {
      is_upgraded_ = head_told_ = true;
      status_ = 101;
      report(status_);
      out_ += input_.size();
      hears_.on_upgraded();
      return hears_.on_answer(std::exchange(input_, {}));
    }
  }
  read();
}

void Exchange::read() {
  while (!input_.empty() && !reader_->is_done()) {
    const auto used = reader_->feed(input_);
    if (!used.ok()) {
      return give_up(502, "The app's answer cannot be read.");
    }
    input_.erase(0, *used);
    if (reader_->has_head()) {
      tell_head();
    }
    tell_pieces();
    if (*used == 0) {
      break;
    }
  }
  if (reader_->is_done()) {
    finish(true);
  }
}

void Exchange::tell_head() {
  const http::Response head = reader_->take_head();
  status_ = head.status;
  report(status_);
  const bool has_no_body = asked_.head.method == "HEAD" || status_ == 204 || status_ == 304;
  const bool has_length = head.headers.has("Content-Length");
  is_chunked_ = !has_no_body && !has_length && !asked_.is_old_version;
  ends_by_closing_ = !has_no_body && !has_length && asked_.is_old_version;
  std::string text = fmt::format("HTTP/1.1 {} {}\r\n", status_, http::reason_of(status_));
  append_fields(&text, head.headers);
  if (is_chunked_) {
    text += "Transfer-Encoding: chunked\r\n";
  }
  if (!asked_.keeps_alive || ends_by_closing_) {
    text += "Connection: close\r\n";
  } else if (asked_.is_old_version) {
    text += "Connection: keep-alive\r\n";
  }
  text += "\r\n";
  head_told_ = true;
  out_ += text.size();
  hears_.on_answer(std::move(text));
}

void Exchange::tell_pieces() {
  if (!pieces_.empty()) {
    Bytes piece = std::exchange(pieces_, {});
    out_ += piece.size();
    hears_.on_answer(is_chunked_ ? chunk_of(piece) : std::move(piece));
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
  const bool is_silent = input_.empty();
  let_go(false);
  if (is_silent && may_repeat() && !body_sent_ && repeats_ < repeats_max) {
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
  give_up(502, "The app closed the connection before it answered.");
}

void Exchange::give_up(int status, const std::string& why) {
  if (is_over_) {
    return;
  }
  if (!head_told_) {
    status_ = status;
    report(status);
    const bool goes_on = asked_.keeps_alive && (body_ended_ || !asked_.has_body);
    asked_.keeps_alive = goes_on;
    head_told_ = true;
    hears_.on_answer(plain_answer(status, why, goes_on));
    is_chunked_ = false;
    return finish(goes_on);
  }
  finish(false);
}

void Exchange::finish(bool is_whole) {
  is_over_ = true;
  if (is_whole && is_chunked_) {
    hears_.on_answer("0\r\n\r\n");
  }
  const Duration took = means_.lane.now() - began_;
  means_.counts.add("ingress", "/" + asked_.route.app, status_, took);
  means_.counts.add_bytes("ingress", "/" + asked_.route.app, in_, out_);
  const bool has_all = body_ended_ || !asked_.has_body;
  let_go(is_whole && has_all && reader_ != nullptr && reader_->is_done() && input_.empty() &&
         reader_->keep_alive());
  hears_.on_answered(is_whole && has_all && asked_.keeps_alive && !ends_by_closing_);
}

void Exchange::let_go(bool may_be_used_again) {
  if (wire_ == nullptr) {
    return;
  }
  wire_->use(nullptr);
  if (may_be_used_again) {
    means_.wires->give_back({to_.at.host, to_.at.port}, std::move(wire_));
  } else {
    // Not now: this may be inside of its own callback.
    means_.lane.after(Duration(), [kept = std::move(wire_)]() mutable { kept.reset(); });
  }
}

}  // namespace synod::ingress
