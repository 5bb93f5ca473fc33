// The coordinators, as commands ask who belongs to them and let the masters change that.
//
// Threads  The main thread only: calls block, as all of Session does.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "server/calls/zk_connection.h"
#include "server/session/session.h"

namespace synod::cli {

class Ensemble {
 public:
  // `zk` is zk://host:port,..., with what its TLS needs; `auth` digest:super:PASSWORD, or empty.
  Ensemble(Session& session, const std::string& zk, const std::string& auth);

  Status connect();
  void leave() { connection_.leave(); }

  Result<std::string> read(const std::string& path);
  // Whether we may change the members. The ensemble judges that last, when a new one has caught up;
  // so it is asked for something that needs as much, and that the version forbids to all.
  Status check_right();
  // Lets this digest identity change the members, too.
  Status allow_changes_by(const std::string& identity);

 private:
  template <typename T>
  using Answered = std::shared_ptr<std::optional<zkclient::Answer<T>>>;
  // Nothing if no answer came in time. Shared with the callback, which may come after that.
  template <typename T>
  Answered<T> ask(const std::function<void(zkclient::Done<T>)>& request);

  Error no_right() const;

  const Target target_;
  const bool has_login_;
  ZkConnection connection_;
};

}  // namespace synod::cli
