// Brings secrets to tasks that start here: asks the leading master for their values, and gives them
// to the process or into files in memory that the task's user alone reads. Follows what changes.
//
//   DIRECTORY/CONTAINER/files/0, 1...   to which links in the sandbox lead
//   DIRECTORY/CONTAINER/held            which secrets these are, without values: for the next agent
//
// A container with an image sees `files` alone, and all that runs in it may read there: which user
// that is its image says. Without an image each file is for the task's user alone.
//
// Source   docs/secrets.md, docs/formats/secrets.md.
// Threads  Confined to the main Lane; files are made on the journal Lane.
// Memory   No value, but while it is on its way.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "orchestration/agent/os/launcher_ports.h"
#include "orchestration/agent/secrets/questions.h"
#include "orchestration/containerizer/plan.h"
#include "platform/ports/scope.h"

namespace synod::agent {

class TaskSecrets {
 public:
  // The plan with the secrets in it, or why not, for people.
  using Done = std::function<void(Result<containerizer::Plan>)>;

  // `directory`: on a file system in memory; empty: there is none, and no files can be given.
  TaskSecrets(const LauncherPorts& ports, Questions& questions, std::string directory);
  ~TaskSecrets();
  TaskSecrets(const TaskSecrets&) = delete;
  TaskSecrets& operator=(const TaskSecrets&) = delete;

  // Takes up the files of these containers, and removes those of all others.
  void start(std::set<std::string> running);
  void provide(const std::string& container, containerizer::Plan plan, Done done);
  // False if none were on their way.
  bool cancel(const std::string& container);
  // It has ended, or never began.
  void release(const std::string& container);

 private:
  struct Held {
    std::string source;
    std::int64_t at = 0;  // the version
    std::string path;
  };
  struct Files {
    std::string framework;
    std::string task;
    std::string owner;
    bool in_image = false;
    std::vector<Held> files;
  };
  struct Work;
  struct Told {
    std::int64_t at = 0;
    Bytes value;
  };
  using Answer = std::function<void(const Result<Told>&)>;

  // Asks until a master answers, or `patience` is over.
  void ask(const std::string& framework, const std::string& task, const std::string& source,
           Instant until, Answer answer);
  void next(const std::string& container);
  void give(Work& work, const Told& told);
  void write(const std::string& container);
  void finish(const std::string& container, Result<containerizer::Plan> plan);
  void look_later();
  void look();
  void renew(const std::string& container, std::size_t file);
  void take_up(const std::string& container, ByteView held);
  static std::string text_of(const Files& files);
  static Status write_file(ports::Disk& disk, const Files& files, std::size_t file,
                           const Bytes& value);

  LauncherPorts ports_;
  Questions& questions_;
  const std::string directory_;
  std::map<std::string, std::unique_ptr<Work>> works_;
  std::map<std::string, Files> held_;
  ports::Scope scope_;
};

}  // namespace synod::agent
