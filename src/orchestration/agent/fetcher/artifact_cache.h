// Artifacts that tasks share: each is fetched once for each user, however many ask.
//
// One that has been fetched stays until the room is needed, the longest unused first. As with
// Mesos nobody asks its server whether it has changed, and a new agent begins with an empty cache.
//
// Invariants  F1 what a container has or waits for is never removed.
//             F2 nobody gets what another user has fetched.
// Threads     Confined to the main Lane, its files to the journal Lane.
// Memory      An entry per artifact and per container that has or awaits one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "orchestration/agent/fetcher/download.h"
#include "orchestration/agent/os/removal.h"

namespace synod::agent {

struct ArtifactOptions {
  std::string cache_directory;  // ours alone
  std::uint64_t cache_bytes_max = 0;
  Duration stall_timeout;
  std::map<std::string, std::string> environment;  // of the programs that fetch
};

class ArtifactCache {
 public:
  using Ready = std::function<void(const Result<std::string>& path)>;

  // What an earlier agent left there is removed.
  ArtifactCache(const LauncherPorts& ports, ArtifactOptions options, Removal& removal);

  // The file is the container's until it is released. A container has one at a time.
  void provide(const std::string& container, const containerizer::Artifact& artifact,
               const std::string& user, Ready ready);
  // It has, or awaits, nothing any more.
  void release(const std::string& container);
  void measure();
  // What the container waits for; empty: nothing.
  std::string progress(const std::string& container) const;
  // The directory of that download; empty: there is none.
  std::string download_of(const std::string& container) const;
  // Removes what nobody uses.
  void make_room();
  std::uint64_t used_bytes() const;

 private:
  using Key = std::pair<std::string, std::string>;  // user and source
  struct Entry {
    std::string directory;
    std::uint64_t size = 0;
    std::uint64_t used = 0;  // the count of uses so far at its last
    std::unique_ptr<Download> download;
    std::map<std::string, Ready> waiting;  // by container
    std::set<std::string> containers;      // that have it
  };

  void begin(const Key& key, const containerizer::Artifact& artifact);
  void fetched(const Key& key, const Result<std::uint64_t>& size);
  void shrink(std::uint64_t bytes_max);

  LauncherPorts ports_;
  ArtifactOptions options_;
  Removal& removal_;
  std::uint64_t uses_ = 0;
  std::map<Key, Entry> entries_;
  std::map<std::string, Key> held_;  // by container
  ports::Scope scope_;
};

}  // namespace synod::agent
