// The life cycle that secrets, identities and certificates of tasks share: their files are written
// to a directory in memory, renewed while the task runs, recovered by a restarted agent, and
// removed when the task ends. A subclass fetches them from the master (questions.h).
//
//   DIRECTORY/CONTAINER/files/NAME   what the task reads
//   DIRECTORY/CONTAINER/held         whose they are, without values: for the next agent
//
// A container with an image sees `files` alone, and all that runs in it may read there: which user
// that is its image says. Without an image each file is for the task's user alone.
//
// Source   docs/formats/secrets.md.
// Threads  Confined to the main Lane; files are touched on the journal Lane, in order.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/agent/os/launcher_ports.h"
#include "platform/base/bytes.h"
#include "platform/json/value.h"
#include "platform/ports/scope.h"

namespace synod::agent {

// Beside the containers in the directory of secrets: it has such directories of its own.
inline constexpr char identities_folder[] = "identities";

class TaskCredentials {
 public:
  struct Owner {
    std::string framework;
    std::string task;
    std::string user;  // who reads the files; empty: the agent's own
    bool in_image = false;
  };
  static constexpr Duration renewal_interval = Duration::seconds(20);

  virtual ~TaskCredentials() = default;
  TaskCredentials(const TaskCredentials&) = delete;
  TaskCredentials& operator=(const TaskCredentials&) = delete;

  // Recovers the credentials of these containers, and removes those of all others.
  void start(std::set<std::string> running);
  // It has ended, or never began.
  void release(const std::string& container);
  // Fetches what is due. Called after recovery, and every renewal_interval.
  virtual void renew_due() = 0;

 protected:
  struct File {
    std::string name;
    Bytes content;
    std::function<Result<Bytes>(ports::Disk&)> read = {};  // if set, gives the content
  };

  // `directory`: on a file system in memory; empty: there is none.
  TaskCredentials(const LauncherPorts& ports, std::string directory);

  bool has_directory() const { return !directory_.empty(); }
  std::string directory_of(const std::string& container) const;
  std::string files_of(const std::string& container) const;
  // Creates or replaces these files, and then `held` with the members of `state` added. Without
  // `done` a failure is logged.
  void write(const std::string& container, const Owner& owner, json::Value state,
             std::vector<File> files, std::function<void(const Status&)> done = {});

  // What the agent before us left of a running container.
  virtual void recover(const std::string& container, const Owner& owner,
                       const json::Value& state) = 0;
  // True if it had files.
  virtual bool forget(const std::string& container) = 0;

  LauncherPorts ports_;
  ports::Scope scope_;

 private:
  void renew_later();

  const std::string directory_;
};

}  // namespace synod::agent
