// One copy on this node. It follows the newest record that it was given, one step at a time.
//
// Threads  Confined to the main Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "orchestration/agent/io/piped_program.h"
#include "orchestration/replication/core/member.h"

namespace synod::agent {

class Replica {
 public:
  using Variables = std::map<std::string, std::string>;
  struct Host {
    ports::Lane& lane;
    std::function<Result<std::unique_ptr<PipedProgram>>(const char* script, const char* step,
                                                        Variables)>
        start;
    std::function<bool(const std::string& volume)> is_mounted;  // by a task
    std::function<void()> step_ended;
    std::function<std::int64_t()> copies;  // on this node
  };

  // It does nothing before follow(): a node that boots promotes nothing by itself.
  Replica(const Host& host, replication::Resource record)
      : host_(host), record_(std::move(record)) {}

  // False if it has a later record, or another one of that epoch.
  bool follow(const replication::Resource& record, const std::string& self);
  // The device's state must be newer than the end of the last step.
  void advance(const replication::Device& with_its_minor);

  const replication::Resource& record() const { return record_; }
  const replication::Copy& copy() const { return copy_; }
  bool is_removed() const { return is_removed_; }

 private:
  struct Attempt {
    Instant next_at;
    std::int64_t count = 0;
    std::string error;
  };

  void start_first(const replication::Steps& steps, std::unique_ptr<PipedProgram>& slot);
  void finish(replication::Step step, std::int64_t epoch, const Result<Bytes>& output);
  bool is_in_use(replication::Step step) const;
  Variables variables() const;

  const Host& host_;
  replication::Resource record_;
  std::string self_;
  replication::Copy copy_;
  std::map<replication::Step, Attempt> attempts_;  // of the steps that are still due
  std::unique_ptr<PipedProgram> on_device_;
  std::unique_ptr<PipedProgram> on_files_;
  std::optional<Instant> inspect_at_;  // nullopt: copy_.files is not known yet
  Instant progressed_at_;
  bool is_removed_ = false;
};

}  // namespace synod::agent
