// Entries in the coordination service that a program of ours made for itself, as Spring's do, and
// that its death leaves behind: they stay until its session has ended, and callers fail meanwhile.
// The scheduler knows at once that a task has ended, and removes what leads to its ports.
//
// Looked through are the folders that Curator's users have: /services, and those that labels name.
// An entry must be ephemeral, older than the end, and name both the machine and a port of the task.
//
// Threads  Confined to its Lane.
// Bounds   entries_max are read in one look; the next one waits a millisecond for each of them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "coordination/zkclient/client.h"
#include "network/names/directory.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::names {

class Departed {
 public:
  Departed(ports::Lane& lane, ports::Network& network, zkclient::Client& client,
           const Directory& directory)
      : lane_(lane), network_(network), client_(client), directory_(directory) {}
  ~Departed() { lane_.cancel(timer_); }

  // The instance has ended, or its machine was given up.
  void ended(const core::Instance& instance);

 private:
  struct End {
    std::vector<std::string> hosts;  // by which its machine may be named
    std::vector<std::uint32_t> ports;
    std::int64_t at_ms = 0;
  };
  struct Look;

  void look();
  bool is_of_registrar(const std::string& name) const;
  void list(const std::shared_ptr<Look>& look, const std::string& folder, int depth);
  void judge(const Look& look, const std::string& path, const zkclient::Data& entry);

  ports::Lane& lane_;
  ports::Network& network_;
  zkclient::Client& client_;
  const Directory& directory_;
  std::vector<End> ends_;
  bool is_looking_ = false;
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::names
