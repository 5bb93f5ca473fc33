// An agent's part in `synod cluster upgrade`: it fetches the package, and leaves the rest to
// package/upgrade-node, which outlives the agent and a reboot in a unit of its own.
//
// Source   docs/formats/operations.md.
// Threads  Confined to its Lane, which may block on the disk.
#pragma once

#include <memory>
#include <string>

#include "platform/http/client.h"
#include "platform/json/value.h"
#include "platform/machine/machine.h"

namespace synod::cli {

class Installer {
 public:
  Installer(machine::Machine& machine, ports::Lane& lane, http::Client& client, bool has_units);

  json::Value report() const;
  void follow(const json::Value& order, const ports::HostPort& master);

 private:
  void fetch(const json::Value& order, const ports::HostPort& master);
  Status stage(const json::Value& order);
  Status hand_over(const char* step);
  void start_unit();
  void run(std::vector<std::string> argv);
  void clean_up();

  machine::Machine& machine_;
  ports::Lane& lane_;
  http::Client& client_;
  const bool has_package_;
  std::string id_;       // of the last order
  std::string failure_;  // before the script took over
  Bytes fetched_;
  std::unique_ptr<http::Call> call_;
  std::unique_ptr<ports::ProcessWatch> child_;
  bool is_child_running_ = false;
};

}  // namespace synod::cli
