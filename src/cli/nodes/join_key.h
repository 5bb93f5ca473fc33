// How a machine that joins with a master obtains the key of the cluster's secrets.
//
// Source  docs/formats/secrets.md.
#pragma once

#include <string>

#include "platform/base/result.h"
#include "server/session/session.h"

namespace synod::cli {

struct KeyRequest {
  std::string zk;     // of the cluster, with the masters' path
  std::string path;   // that path
  std::string super;  // "super:password"
  std::string file;   // where the key belongs
  std::string user;   // whose the file becomes; empty: ours
};

// Fails rather than leave a file that cannot decrypt the secrets.
Status obtain_secrets_key(Session& session, const KeyRequest& request);

// For a machine that leaves: deletes the file if the leading master has all of its keys. False: it
// is kept.
Result<bool> surrender_secrets_key(Session& session, const KeyRequest& request);

}  // namespace synod::cli
