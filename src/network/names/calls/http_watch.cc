#include "network/names/calls/http_watch.h"

#include <limits>

namespace synod::names::calls {
namespace {

constexpr std::size_t head_bytes_max = 64 << 10;
constexpr std::size_t unanswered_max = 1000;
constexpr ByteView switching = "HTTP/1.1 101";

}  // namespace

template <typename Read>
void HttpWatch::feed(Bytes* unread, ByteView bytes, const Read& read) {
  if (is_over_) {
    return;
  }
  const Bytes joined = unread->empty() ? Bytes() : std::exchange(*unread, {}).append(bytes);
  ByteView input = joined.empty() ? bytes : ByteView(joined);
  while (!input.empty() && !is_over_) {
    const std::size_t used = read(input);
    if (used == 0) {
      break;
    }
    input.remove_prefix(used);
  }
  if (is_over_ || input.size() > head_bytes_max) {
    return leave();
  }
  *unread = Bytes(input);
}

void HttpWatch::from_caller(ByteView bytes, Instant now) {
  feed(&unread_of_caller_, bytes, [&](ByteView input) { return read_request(input, now); });
}

void HttpWatch::from_instance(ByteView bytes, Instant now) {
  feed(&unread_of_instance_, bytes, [&](ByteView input) { return read_answer(input, now); });
}

std::size_t HttpWatch::read_request(ByteView input, Instant now) {
  if (request_ == nullptr) {
    request_ = std::make_unique<http::RequestReader>(
        http::ReadBounds{head_bytes_max, std::numeric_limits<std::size_t>::max(), true});
    is_head_told_ = false;
  }
  const auto used = request_->feed(input);
  if (!used || open_.size() >= unanswered_max) {
    is_over_ = true;
    return 0;
  }
  if (request_->has_head() && !std::exchange(is_head_told_, true)) {
    const http::Request head = request_->take_head();
    open_.push_back({now, head.method == "HEAD", head.headers.has("Upgrade")});
    has_seen_request_ = true;
  }
  request_->take_piece();
  if (request_->is_done()) {
    request_.reset();
  }
  return *used;
}

std::size_t HttpWatch::read_answer(ByteView input, Instant now) {
  if (response_ == nullptr) {
    if (open_.empty()) {
      is_over_ = true;  // nobody has asked: another protocol
      return 0;
    }
    // What follows is not HTTP any more.
    if (open_.front().wants_upgrade && switching.starts_with(input.substr(0, switching.size()))) {
      if (input.size() >= switching.size()) {
        answer(101, now);
        is_over_ = true;
      }
      return 0;
    }
    using Expect = http::ResponseReader::Expect;
    response_ = std::make_unique<http::ResponseReader>(
        open_.front().wants_no_body ? Expect::no_body : Expect::body, [](ByteView) {});
  }
  const auto used = response_->feed(input);
  if (!used) {
    is_over_ = true;
    return 0;
  }
  if (response_->has_head()) {
    answer(response_->take_head().status, now);
  }
  if (response_->is_done()) {
    response_.reset();
  }
  return *used;
}

void HttpWatch::answer(int status, Instant now) {
  const Open request = open_.front();
  open_.pop_front();
  answered_(status, now - request.since, request.is_told_old);
}

std::uint64_t HttpWatch::take_older(Instant time) {
  std::uint64_t count = 0;
  for (Open& one : open_) {
    count += one.since <= time && !std::exchange(one.is_told_old, true) ? 1 : 0;
  }
  return count;
}

void HttpWatch::end(Instant now) {
  while (!open_.empty()) {
    answer(0, now);
  }
  leave();
}

// What becomes of requests that are open nobody can tell.
void HttpWatch::leave() {
  is_over_ = true;
  open_.clear();
  request_.reset();
  response_.reset();
  unread_of_caller_ = {};
  unread_of_instance_ = {};
}

}  // namespace synod::names::calls
