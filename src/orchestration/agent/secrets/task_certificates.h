// Gives tasks certificates by which apps know each other: the agent makes the key, the leading
// master says by its signature which app that is. Each is good for a day, and another one is there
// after half of it.
//
//   DIRECTORY/CONTAINER/files/cert.pem, key.pem, ca.pem   what SYNOD_IDENTITY leads to
//   DIRECTORY/CONTAINER/held                              whose they are: for the next agent
//
// A task starts without one if no master gives it in time; it is asked for again.
//
// Source   docs/service-mesh.md. Who reads the files is as with secrets (task_secrets.h).
// Threads  Confined to the main Lane; files are made on the journal Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "orchestration/agent/model/options.h"
#include "orchestration/agent/os/launcher_ports.h"
#include "orchestration/containerizer/plan.h"
#include "platform/http/client.h"
#include "platform/ports/scope.h"

namespace synod::agent {

class TaskCertificates {
 public:
  struct Master {
    ports::HostPort at;
    std::string stream_id;  // that registered us; empty: none leads, or we are not registered
  };
  // Whose task it is.
  struct Owner {
    std::string framework;
    std::string task;
    std::string user;  // who reads the files; empty: the agent's own
    bool in_image = false;
  };

  // `directory`: on a file system in memory; empty, or no `make_key`: nobody gets any.
  TaskCertificates(const LauncherPorts& ports, ports::Network& network, const ports::Tls& tls,
                   std::string directory, Options::MakeKey make_key,
                   std::function<Master()> master);
  ~TaskCertificates();
  TaskCertificates(const TaskCertificates&) = delete;
  TaskCertificates& operator=(const TaskCertificates&) = delete;

  // Takes up those of these containers, and removes all others.
  void start(std::set<std::string> running);
  // `done` on a later turn, with or without one.
  void provide(const std::string& container, Owner owner, std::function<void()> done);
  // It has ended, or never began.
  void release(const std::string& container);

 private:
  struct Held {
    Owner owner;
    Instant again_at;  // when the next one is asked for
    std::function<void()> done;
    std::unique_ptr<http::Call> call;
  };

  void ask(const std::string& container, Instant until);
  void answered(const std::string& container, const std::string& key, Instant until,
                const Result<http::Response>& answer);
  void write(const std::string& container, const std::map<std::string, std::string>& files);
  void go_on(const std::string& container);
  void look();

  LauncherPorts ports_;
  http::Client client_;
  const std::string directory_;
  const Options::MakeKey make_key_;
  const std::function<Master()> master_;
  std::map<std::string, Held> held_;  // by container
  ports::Scope scope_;
};

}  // namespace synod::agent
