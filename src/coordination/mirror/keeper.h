// Takes what a Follower hears into a Store, on the Store's Lane, and tells how it stands.
//
// Errors  What the Store cannot take ends that connection's say: the store is cleared, and the
//         Follower asks for a whole tree. An error of the disk goes to `failed`, and nothing more
//         is taken.
// Threads Confined to the Store's Lane.
#pragma once

#include <functional>

#include "coordination/mirror/follower.h"
#include "coordination/mirror/store.h"
#include "platform/ports/lane.h"
#include "platform/ports/outbox.h"
#include "platform/ports/sender.h"

namespace synod::mirror {

class Keeper {
 public:
  // `progress` hears of each ping, and of each beginning and end of a connection.
  Keeper(ports::Lane& lane, Store& store, ports::Sender<Taken> taken,
         ports::Sender<Progress> progress, ports::Sender<Error> failed);

  void hear(Heard heard);

 private:
  void start_over(const Error& error);

  ports::Lane& lane_;
  Store& store_;
  ports::Outbox<Taken> taken_;
  ports::Sender<Progress> progress_;
  ports::Sender<Error> failed_;
  std::uint64_t connection_ = 0;
  bool ignored_ = false;  // what this connection says
  bool broken_ = false;
};

}  // namespace synod::mirror
