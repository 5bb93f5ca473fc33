// The data of one operation on its way from and to agents. None of this outlives a leader.
//
// Threads  Confined to its Lane.
// Memory   Destroying it drops the callbacks of what is under way.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "orchestration/controllers/volumes/facts.h"
#include "orchestration/controllers/volumes/operation_json.h"

namespace synod::services::volume_ops {

// For Agents::ask: the copy with that id, beside the part's destination.
std::string copy_route(const Part& part, const std::string& id);

class Transfers {
 public:
  using Piece = std::function<void(Result<Bytes>)>;

  Transfers(Agents& agents, const Operation& operation)
      : agents_(agents),
        is_live_(operation.is_live),
        is_restricted_(operation.is_restricted),
        place_(operation.place) {}

  // The next piece of the part's source; an empty one at its end. With the name of an `index`, the
  // agent notes what a live copy contains, and later sends only the changes to it.
  void read(const Part& part, const Piece& done, ByteView index = {});
  // An empty piece ends the part, and is answered with the id of its upload. That of a restore
  // is then staged as the part's copy.
  void write(const Part& part, Bytes piece, const Piece& done);
  // All of it, answered in the same way.
  void copy(const Part& part, const Piece& done);
  // Ends those that are open.
  void abort();

 private:
  struct Open {
    std::string agent;
    std::string id;
  };

  // Calls `then` unless it has called `failed`.
  void open(const Part& part, bool is_upload, const Piece& failed,
            const std::function<void()>& then, ByteView index = {});

  Agents& agents_;
  const bool is_live_;
  const bool is_restricted_;
  const std::string place_;
  Open download_;
  Open upload_;
  ports::Scope scope_;
};

}  // namespace synod::services::volume_ops
