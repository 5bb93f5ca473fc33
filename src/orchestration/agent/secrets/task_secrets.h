// Brings secrets to tasks that start here: asks the leading master for their values, and gives them
// to the process or into files in memory that the task's user alone reads. Follows what changes.
//
// The files (task_credentials.h) are named 0, 1...; links in the sandbox lead to them.
//
// Source   docs/secrets.md, docs/formats/secrets.md.
// Threads  Confined to the main Lane; files are made on the journal Lane.
// Memory   No value, but while it is on its way.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/agent/secrets/questions.h"
#include "orchestration/agent/secrets/task_credentials.h"
#include "orchestration/containerizer/plan.h"

namespace synod::agent {

class TaskSecrets final : public TaskCredentials {
 public:
  // The plan with the secrets in it, or why not, for people.
  using Done = std::function<void(Result<containerizer::Plan>)>;

  // `directory`: on a file system in memory; empty: there is none, and no files can be given.
  TaskSecrets(const LauncherPorts& ports, Questions& questions, std::string directory);
  ~TaskSecrets() override;

  void provide(const std::string& container, containerizer::Plan plan, Done done);
  // False if none were on their way.
  bool cancel(const std::string& container);
  void renew_due() override;

 private:
  struct Held {
    std::string source;
    std::int64_t at = 0;  // the version
    std::string path;
  };
  struct Files {
    Owner owner;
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
  void write_files(const std::string& container);
  void finish(const std::string& container, Result<containerizer::Plan> plan);
  void renew(const std::string& container, std::size_t file);
  void recover(const std::string& container, const Owner& owner, const json::Value& state) override;
  bool forget(const std::string& container) override;
  static json::Value state_of(const Files& files);

  Questions& questions_;
  std::map<std::string, std::unique_ptr<Work>> works_;
  std::map<std::string, Files> held_;
};

}  // namespace synod::agent
