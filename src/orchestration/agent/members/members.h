// Keeps the members of managed ensembles running on this machine, from its own disk and without any
// master: as a kubelet keeps static pods. Only an order of the app scheduler ends one.
//
// Source   docs/formats/ensembles.md, docs/decisions/scheduler.md.
// Threads  Confined to the main Lane. It writes a few small files there, when a member starts.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "orchestration/agent/os/removal.h"
#include "orchestration/containerizer/cgroups.h"
#include "orchestration/mesos/member_order.h"
#include "platform/http/client.h"
#include "platform/ports/scope.h"

namespace synod::agent {

struct MembersOptions {
  std::string directory;
  std::string program;
  std::string boot_id;
  std::map<std::string, std::string> environment;
  containerizer::Cgroups cgroups = {};
};

struct MembersHandler {
  std::function<std::string()> agent_id;
  // As whom a new member runs; "": as the agent. An error: it may have none.
  std::function<Result<std::string>(const std::string& framework, const mesos::MemberOrder&)>
      user_of;
  std::function<void(const std::string& framework, const mesos::MemberAnswer&)> answer;
};

class Members {
 public:
  // Takes back the members that run, and starts the others.
  Members(const LauncherPorts& ports, ports::Network& network, Removal& removal,
          MembersOptions options, MembersHandler handler);
  ~Members();
  Members(const Members&) = delete;
  Members& operator=(const Members&) = delete;

  void obey(const std::string& framework, const mesos::MemberOrder& order);
  // They end, and start again with the next agent.
  void stop();

 private:
  struct Member;

  void recover(const std::string& key);
  Status save(const Member& member, const mesos::MemberOrder& order);
  void start(Member& member);
  Result<std::string> tls_settings(const Member& member);
  Status spawn(Member& member);
  void watch(Member& member);
  void exited(Member& member, const ports::ExitStatus& status);
  void start_later(Member& member);
  void terminate(Member& member);
  void probe(Member& member);
  void remove(const std::string& key);
  void answer(const Member& member) const;

  LauncherPorts ports_;
  http::Client client_;
  Removal& removal_;
  MembersOptions options_;
  MembersHandler handler_;
  std::map<std::string, std::unique_ptr<Member>> members_;
  bool stopped_ = false;
};

}  // namespace synod::agent
