#include "coordination/coordinator/etcd/watch_outbox.h"

#include "coordination/etcdwire/gateway.h"
#include "coordination/etcdwire/messages.h"

namespace synod::coordinator::etcd {
namespace {

constexpr std::uint32_t is_fragment_field = 7;
constexpr std::size_t watch_piece_size = 256 << 10;
// Up to this size a message is written at once: some gateway clients take a chunk for a message.
constexpr std::size_t whole_watch_message_max = 2 << 20;
constexpr std::size_t watch_message_max = INT32_MAX - 1024;  // of gRPC
// Only a client that sends requests and reads nothing gets there.
constexpr std::size_t queued_responses_max = 1 << 18;

}  // namespace

WatchOutbox::WatchOutbox(ports::Lane& lane, Call& call, std::function<void()> on_room)
    : lane_(lane), call_(call), on_room_(std::move(on_room)) {
  call_.begin_stream();
  call_.on_drained(scope_.wrap([this] { queue_.empty() ? on_room_() : resume(); }));
}

void WatchOutbox::send(Response response) {
  if (!call_.is_open()) {
    return;
  }
  if (queue_.size() >= queued_responses_max) {
    return call_.fail({8, "too many watch responses are unread"});
  }
  queue_.push_back(std::move(response));
  if (queue_.size() == 1) {
    send_piece(queue_.front());
    resume();
  }
}

void WatchOutbox::resume() {
  if (!queue_.empty() && !std::exchange(is_due_, true)) {
    lane_.after(Duration(), scope_.wrap([this] { pump(); }));
  }
}

void WatchOutbox::pump() {
  is_due_ = false;
  for (std::size_t sent = 0; !queue_.empty() && sent < watch_piece_size;) {
    if (!call_.is_open() || !call_.has_room()) {
      return;
    }
    sent += send_piece(queue_.front());
  }
  queue_.empty() ? on_room_() : resume();
}

// Decides where the message ends, and sends it whole if it is small. Returns what is to be put
// before the first piece of a large one.
Bytes WatchOutbox::begin_message(const Response& response) {
  const std::size_t most = response.fragment_size != 0 ? response.fragment_size : watch_message_max;
  std::size_t size = 0;
  for (message_end_ = next_; message_end_ < response.events.size(); ++message_end_) {
    const std::size_t one =
        etcdwire::event_size(response.events[message_end_], response.with_previous);
    if (size != 0 && response.head.size() + size + one > most) {
      break;
    }
    size += one;
  }
  etcdwire::Writer out;
  out.flag(is_fragment_field, message_end_ < response.events.size());
  if (size <= whole_watch_message_max) {
    for (; next_ < message_end_; ++next_) {
      etcdwire::write_event(out, response.events[next_], response.with_previous);
    }
    call_.send(response.head + out.take());
    return {};
  }
  Bytes head = response.head + out.take();
  if (!call_.is_json()) {
    call_.begin_message(static_cast<std::uint32_t>(head.size() + size));
    return head;
  }
  std::string text = etcdwire::to_json(call_.method().response, head);
  text.back() = ',';
  return R"({"result":)" + text + R"("events":[)";
}

// Returns about how many bytes were sent, and removes the response once all of it is.
std::size_t WatchOutbox::send_piece(Response& response) {
  Bytes piece = next_ == message_end_ ? begin_message(response) : Bytes();
  const std::size_t sent = response.events.empty() ? response.head.size() : watch_piece_size;
  if (next_ < message_end_) {
    etcdwire::Writer out;
    for (; next_ < message_end_ && out.size() < watch_piece_size; ++next_) {
      etcdwire::write_event(out, std::exchange(response.events[next_], {}), response.with_previous);
    }
    if (call_.is_json()) {
      const std::string text = etcdwire::to_json(call_.method().response, out.take());
      const std::size_t first = text.find('[') + 1;
      piece.append(text, first, text.rfind(']') - first);
      piece += next_ < message_end_ ? "," : "]}}\n";
    } else {
      piece += out.take();
    }
    call_.send_piece(piece);
  }
  if (next_ == response.events.size()) {
    next_ = message_end_ = 0;
    queue_.pop_front();
  }
  return sent;
}

}  // namespace synod::coordinator::etcd
