// The responses of one Watch stream, in order. A large revision is encoded in pieces as the client
// reads it, so that it neither holds up the Lane nor lies in memory once for each watcher.
//
// Threads  Confined to the edge's Lane.
#pragma once

#include <deque>
#include <functional>
#include <vector>

#include "coordination/coordinator/etcd/call.h"
#include "coordination/keyspace/history.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::coordinator::etcd {

class WatchOutbox {
 public:
  struct Response {
    Bytes head;  // all fields but the events
    std::vector<keyspace::Event> events = {};
    bool with_previous = false;
    std::size_t fragment_size = 0;  // 0: the client did not ask for fragments
  };

  // `on_room`: has_room() may have become true. Begins the call's stream.
  WatchOutbox(ports::Lane& lane, Call& call, std::function<void()> on_room);

  void send(Response response);
  bool has_room() const { return queue_.empty() && call_.has_room(); }
  // Continues on a later turn, if the client has read enough.
  void resume();

 private:
  void pump();
  std::size_t send_piece(Response& response);
  Bytes begin_message(const Response& response);

  ports::Lane& lane_;
  Call& call_;
  std::function<void()> on_room_;
  std::deque<Response> queue_;
  // Of the first response: the next event, and the end of the message that has begun.
  std::size_t next_ = 0;
  std::size_t message_end_ = 0;
  bool is_due_ = false;
  ports::Scope scope_;
};

}  // namespace synod::coordinator::etcd
