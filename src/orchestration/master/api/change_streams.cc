#include "orchestration/master/api/change_streams.h"

#include <algorithm>

#include "platform/http/packed.h"

namespace synod::master {

namespace {

constexpr Duration changes_interval = Duration::millis(500);
// While somebody has not heard all yet.
constexpr Duration pieces_interval = Duration::millis(20);
constexpr Duration changes_silence_max = Duration::seconds(10);
constexpr std::size_t piece_size_max = 256 << 10;
// Whoever has left so much unread is told the rest later.
constexpr std::size_t changes_unread_max = 256 << 10;

}  // namespace

ChangeStreams::ChangeStreams(ports::Lane& lane, Look look) : lane_(lane), look_(std::move(look)) {}

void ChangeStreams::add(const http::Request& request, std::string since,
                        http::Responder responder) {
  http::Response head;
  head.headers.set("Content-Type", "text/event-stream");
  head.headers.set("Cache-Control", "no-store");
  const std::uint64_t id = ++made_;
  Follower& follower = followers_[id];
  follower.number = std::move(since);
  follower.written_at = lane_.now();
  follower.packed = http::takes_packed(request);
  if (follower.packed) {
    head.headers.set("Content-Encoding", "gzip");
    head.headers.set("Vary", "Accept-Encoding");
  }
  follower.stream = responder.stream(std::move(head));
  follower.stream->on_closed(scope_.wrap([this, id] { followers_.erase(id); }));
  if (follower.packed) {
    follower.stream->write_record(http::packed_head());
  }
  if (!looking_) {
    lane_.cancel(next_);
    turn();
  }
}

void ChangeStreams::cut_all() {
  for (auto& [id, follower] : followers_) {
    follower.stream->cut();
  }
  followers_.clear();
  scope_.reset();  // nobody waits for what is being looked at
  looking_ = false;
}

void ChangeStreams::turn_after(Duration pause) {
  next_ = lane_.after(pause, scope_.wrap([this] { turn(); }));
}

void ChangeStreams::turn() {
  next_ = ports::TimerId();
  if (followers_.empty()) {
    return;
  }
  PageRows::Ask ask;
  ask.size_max = piece_size_max;
  for (const auto& [id, follower] : followers_) {
    if (follower.stream->buffered() <= changes_unread_max) {
      ask.since[follower.number] |= follower.awaits_more;
      ask.packed = ask.packed || follower.packed;
    }
  }
  looking_ = true;
  look_(std::move(ask), scope_.wrap([this](const PageRows::Answer& answer) {
    looking_ = false;
    send(answer);
    const bool more = std::any_of(followers_.begin(), followers_.end(),
                                  [](const auto& one) { return one.second.awaits_more; });
    turn_after(more ? pieces_interval : changes_interval);
  }));
}

bool ChangeStreams::write(Follower& follower, const PageRows::Told& told) {
  return follower.stream->write_record(follower.packed ? told.packed : event_of(told.piece));
}

void ChangeStreams::send(const PageRows::Answer& answer) {
  for (auto& [id, follower] : followers_) {
    const auto told = answer.find(follower.number);
    if (told != answer.end() && follower.stream->buffered() <= changes_unread_max) {
      write(follower, told->second);
      follower.number = told->second.piece.number;
      follower.awaits_more = told->second.piece.more;
    } else if (lane_.now() - follower.written_at >= changes_silence_max) {
      const std::string beat = ":\n\n";
      follower.stream->write_record(follower.packed ? http::packed_piece(beat) : beat);
    } else {
      continue;
    }
    follower.written_at = lane_.now();
  }
}

}  // namespace synod::master
