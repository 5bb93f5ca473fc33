// One artifact on its way into a directory, as the file `data` there.
//
// Threads  Confined to the main Lane, its files to the journal Lane.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "orchestration/agent/os/program.h"
#include "orchestration/containerizer/artifact.h"

namespace synod::agent {

struct DownloadWish {
  containerizer::Artifact artifact;
  std::string directory;  // exists and is the user's
  std::string user;
  std::map<std::string, std::string> environment;
  Duration stall_timeout;
};

class Download {
 public:
  // The size, or why it failed. Called once, on a later turn.
  using Done = std::function<void(const Result<std::uint64_t>&)>;

  // Its destruction ends it.
  Download(const LauncherPorts& ports, DownloadWish wish, Done done);

  // Finds out how far it is.
  void measure();
  // "fetches http://h/app.tgz, 12 of 340 MB".
  std::string progress() const;

 private:
  struct Sizes {
    std::uint64_t here = 0;
    std::uint64_t whole = 0;  // 0: unknown
  };
  static Sizes sizes_in(ports::Disk& disk, const std::string& directory);
  void look(std::function<void(const Sizes&)> then);
  void start();
  void ended(const ProgramEnd& end);
  void finish(const Result<std::uint64_t>& result);

  LauncherPorts ports_;
  DownloadWish wish_;
  Done done_;
  Sizes sizes_;
  std::unique_ptr<Program> program_;
  ports::Scope scope_;
};

// What a program said of its failure, in one line.
std::string all_words(const std::string& errors);

}  // namespace synod::agent
