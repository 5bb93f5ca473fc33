#include "coordination/coordinator/etcd/watch_outbox.h"

#include "coordination/etcdwire/gateway.h"
#include "coordination/etcdwire/messages.h"

namespace synod::coordinator::etcd {
namespace {

constexpr std::uint32_t is_fragment_field = 7;
constexpr std::size_t watch_piece_size = 256 << 10;
constexpr std::size_t events_in_a_hold = 2048;
// Up to this size a message is written at once: some gateway clients take a chunk for a message.
constexpr std::size_t whole_watch_message_max = 2 << 20;
constexpr std::size_t watch_message_max = INT32_MAX - 1024;  // of gRPC
// Only a client that sends requests and reads nothing gets there.
constexpr std::size_t queued_responses_max = 1 << 18;

}  // namespace

WatchOutbox::WatchOutbox(KeyEdge& edge, Call& call, std::function<void()> on_room)
    : edge_(edge), call_(call), on_room_(std::move(on_room)) {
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
    edge_.lane().after(Duration(), scope_.wrap([this] { pump(); }));
  }
}

void WatchOutbox::pump() {
  is_due_ = false;
  for (std::size_t sent = 0; !queue_.empty() && sent < watch_piece_size;) {
    if (!call_.is_open() || !call_.has_room(message_.size)) {
      return;
    }
    sent += send_piece(queue_.front());
  }
  queue_.empty() ? on_room_() : resume();
}

// Calls take(event) for the wanted events from `position` on, until it refuses one.
template <typename Take>
WatchOutbox::Visit WatchOutbox::visit(const Response& response, std::size_t& position, Take take) {
  if (response.large == nullptr) {
    for (; position < response.events.size(); ++position) {
      if (!take(response.events[position])) {
        return Visit::stopped;
      }
    }
    return Visit::ended;
  }
  const LargeRevision& large = *response.large;
  const Visit how = edge_.read([&](const keyspace::Store& store) {
    const keyspace::History& history = store.history();
    if (large.revision <= history.trimmed()) {
      return Visit::compacted;
    }
    const std::size_t first = history.position_after(large.revision - 1);
    const std::size_t count = history.position_after(large.revision) - first;
    for (const std::size_t last = position + events_in_a_hold; position < count; ++position) {
      const keyspace::Event& event = history.event(first + position);
      if (position == last) {
        return Visit::paused;
      }
      if (large.watch.keys.contains(event.record->key) && passes_filters(large.watch, event) &&
          !take(event)) {
        return Visit::stopped;
      }
    }
    return Visit::ended;
  });
  if (how == Visit::compacted) {
    // A part of its message may be sent. Clients watch again, and then hear of the compaction.
    call_.fail({14, "a revision was compacted before the client had read it"});
  }
  return how;
}

// Decides where the message ends. False: not yet.
bool WatchOutbox::measure(const Response& response) {
  const std::size_t most = response.fragment_size != 0 ? response.fragment_size : watch_message_max;
  const Visit how = visit(response, message_.end, [&](const keyspace::Event& event) {
    const std::size_t one = etcdwire::event_size(event, response.with_previous);
    const bool fits = message_.size == 0 || response.head.size() + message_.size + one <= most;
    message_.size += fits ? one : 0;
    return fits;
  });
  message_.is_fragment = how == Visit::stopped;
  return how == Visit::stopped || how == Visit::ended;
}

void WatchOutbox::begin_message(const Response& response) {
  message_.is_measured = true;
  message_.is_whole = message_.size <= whole_watch_message_max;
  message_.unsent =
      response.head + etcdwire::Writer().flag(is_fragment_field, message_.is_fragment).take();
  if (message_.is_whole) {
    return;
  }
  if (!call_.is_json()) {
    return call_.begin_message(static_cast<std::uint32_t>(message_.unsent.size() + message_.size));
  }
  std::string text = etcdwire::to_json(call_.method().response, message_.unsent);
  text.back() = ',';
  message_.unsent = R"({"result":)" + text + R"("events":[)";
}

// Appends the next events to what is unsent.
void WatchOutbox::encode(const Response& response) {
  etcdwire::Writer out;
  const std::size_t most =
      message_.is_whole ? message_.size : std::min(message_.size, watch_piece_size);
  visit(response, message_.next, [&](const keyspace::Event& event) {
    const bool has_room = out.size() < most;
    if (has_room) {
      etcdwire::write_event(out, event, response.with_previous);
    }
    return has_room;
  });
  message_.size -= out.size();
  if (message_.is_whole || !call_.is_json()) {
    message_.unsent += out.take();
  } else if (out.size() > 0) {
    const std::string text = etcdwire::to_json(call_.method().response, out.take());
    const std::size_t first = text.find('[') + 1;
    message_.unsent.append(text, first, text.rfind(']') - first);
    message_.unsent += message_.size > 0 ? "," : "]}}\n";
  }
}

// Returns about how much work that was, in bytes. Removes the response once all of it is sent.
std::size_t WatchOutbox::send_piece(const Response& response) {
  const bool is_large = response.large != nullptr;
  const std::size_t work =
      is_large || !response.events.empty() ? watch_piece_size : response.head.size();
  if (!message_.is_measured) {
    if (!measure(response)) {
      return work;
    }
    begin_message(response);
    if (message_.size > 0 && !call_.has_room(message_.size)) {
      return work;
    }
  }
  const bool has_nothing = is_large && message_.size == 0;
  encode(response);
  if (!call_.is_open()) {
    return work;
  }
  if (!message_.is_whole && !message_.unsent.empty()) {
    call_.send_piece(std::exchange(message_.unsent, {}));
  }
  if (message_.size > 0) {
    return work;
  }
  // A string keeps its capacity when an empty one is assigned to it, and no budget would count
  // that.
  const Bytes whole = std::move(message_.unsent);
  if (message_.is_whole && !has_nothing) {
    call_.send(whole);
  }
  const std::size_t next = message_.is_fragment ? message_.end : 0;
  if (!message_.is_fragment) {
    queue_.pop_front();
  }
  message_ = {.next = next, .end = next};
  return work;
}

}  // namespace synod::coordinator::etcd
