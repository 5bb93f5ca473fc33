// Brings the artifacts of containers into their sandboxes, one after the other for each container;
// containers do not wait for one another.
//
//   fetch     into the sandbox's own folder, or into the cache
//   settle    into the sandbox under its name, unpacked or made executable
//
// Threads  Confined to the main Lane, its files to the journal Lane.
// Memory   An entry per container whose artifacts are under way.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/agent/fetcher/artifact_cache.h"
#include "orchestration/agent/fetcher/download.h"
#include "orchestration/agent/os/removal.h"

namespace synod::agent {

struct ArtifactWish {
  std::string sandbox;  // exists, with its fetch_directory
  std::string user;     // whose the files are to be; empty: ours
  std::vector<containerizer::Artifact> artifacts;
};

class Artifacts {
 public:
  using Done = std::function<void(const Status&)>;

  Artifacts(const LauncherPorts& ports, ArtifactOptions options, Removal& removal);

  // `done` is called once, on a later turn, unless the container is cancelled first.
  void fetch(const std::string& container, ArtifactWish wish, Done done);
  // Ends what is under way for it; false if nothing is.
  bool cancel(const std::string& container);
  // What is being done for it, in words; empty: nothing.
  std::string progress(const std::string& container) const;
  std::string cache_download_of(const std::string& container) const {
    return cache_.download_of(container);
  }
  // Called as often as space is measured. Whoever fills the disk fails before the agent does.
  void measure(bool is_full);

  // Of containers: all their artifacts arrived, or one did not.
  std::uint64_t fetches_succeeded() const { return succeeded_; }
  std::uint64_t fetches_failed() const { return failed_; }
  std::uint64_t cache_used_bytes() const { return cache_.used_bytes(); }
  std::uint64_t cache_bytes_max() const { return options_.cache_bytes_max; }

 private:
  struct Fetch {
    ArtifactWish wish;
    Done done;
    std::size_t next = 0;
    std::unique_ptr<Download> download;
    std::unique_ptr<Program> settling;
  };

  void step(const std::string& container);
  void fetched(const std::string& container, const Result<std::string>& cached);
  void settled(const std::string& container, const ProgramEnd& end);
  void fail(const std::string& container, const std::string& why);

  LauncherPorts ports_;
  ArtifactOptions options_;
  Removal& removal_;
  ArtifactCache cache_;
  std::map<std::string, Fetch> fetches_;  // by container
  std::uint64_t succeeded_ = 0;
  std::uint64_t failed_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::agent
