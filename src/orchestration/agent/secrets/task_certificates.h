// Gives tasks certificates by which apps know each other: the agent makes the key, the leading
// master says by its signature which app that is. Each is good for a day, and another one is there
// after half of it.
//
// Its files (task_credentials.h), to which SYNOD_IDENTITY leads: cert.pem, key.pem, ca.pem.
// A task starts without one if no master gives it in time; it is asked for again.
//
// Source   docs/service-mesh.md.
// Threads  Confined to the main Lane; files are made on the journal Lane.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "orchestration/agent/model/options.h"
#include "orchestration/agent/secrets/questions.h"
#include "orchestration/agent/secrets/task_credentials.h"
#include "orchestration/containerizer/plan.h"

namespace synod::agent {

class TaskCertificates final : public TaskCredentials {
 public:
  // `directory`: on a file system in memory; empty, or no `make_key`: nobody gets any.
  TaskCertificates(const LauncherPorts& ports, Questions& questions, std::string directory,
                   Options::MakeKey make_key);

  // `done` on a later turn, with or without one.
  void provide(const std::string& container, Owner owner, std::function<void()> done);
  void renew_due() override;

 private:
  struct Held {
    Owner owner;
    Instant again_at;  // when the next one is asked for; max() while it is
    std::function<void()> done;
  };

  void ask(const std::string& container, Instant until);
  void answered(const std::string& container, const std::string& key, Instant until,
                const Result<http::Response>& answer);
  void write_files(const std::string& container, std::vector<File> files);
  void go_on(const std::string& container);
  void recover(const std::string& container, const Owner& owner, const json::Value& state) override;
  bool forget(const std::string& container) override { return held_.erase(container) != 0; }

  Questions& questions_;
  const Options::MakeKey make_key_;
  std::map<std::string, Held> held_;  // by container
};

}  // namespace synod::agent
