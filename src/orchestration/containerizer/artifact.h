// The artifacts of a command (CommandInfo.uris): what of each is wanted, and the programs that
// bring it into the sandbox.
//
//   fetch    curl or cp         into FETCH_DIRECTORY/data, or into the cache's folder
//   settle   mv, tar, unzip     from there into the sandbox
//
// Both run as the task's user, so that no archive, name or link reaches what the task itself could
// not; with an image the task may reach less, so that nothing is ever written through a link.
//
// Source  Mesos 1.11, docs/fetcher.md, src/launcher/fetcher.cpp: names, endings, what is extracted.
// Purity  Same artifact, same process.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "platform/base/instant.h"
#include "platform/base/result.h"
#include "platform/ports/processes.h"

namespace mesos::v1 {
class CommandInfo;
}

namespace synod::containerizer {

struct Artifact {
  enum class Use { keep, execute, tar, zip, gzip };

  std::string uri;    // with credentials, if it has any: for curl alone
  std::string path;   // on this machine, in place of a URI
  std::string shown;  // for people
  std::string name;   // of the file in the sandbox; may have folders
  Use use = Use::keep;
  bool cache = false;

  friend bool operator==(const Artifact&, const Artifact&) = default;
};

// unsupported, invalid_argument: a URI that cannot be fetched, by name. `frameworks_home` is where
// relative paths begin; empty: nowhere.
Result<std::vector<Artifact>> artifacts_from(const ::mesos::v1::CommandInfo& command,
                                             const std::string& frameworks_home);

// Where the artifacts of a sandbox arrive; the task's user owns it.
std::string fetch_directory(const std::string& sandbox);

// Leaves `data` in its directory. What `request` says it reads from descriptor 0: the arguments of
// a process are seen by everybody, and a URI may hold a password.
ports::ProcessSpec fetch_process(const Artifact& artifact, Duration stall_timeout);
std::string fetch_request(const Artifact& artifact);

// Brings what was fetched into the sandbox; runs in its fetch_directory. `cached`: the file in the
// cache, which stays; empty: `data`.
ports::ProcessSpec settle_process(const Artifact& artifact, const std::string& cached);

// Of the headers that curl wrote, those of the last answer. 0: it does not say.
std::uint64_t content_length(const std::string& headers);

}  // namespace synod::containerizer
