// A volume is one file: the name of its origin, then one line for each write. A restore begins a
// new origin. Its tasks append to it, and the agent's scripts copy it.
//
//   V1 a task finds every write that was acknowledged for its instance and origin
//   V2 these have one writer at a time
#pragma once

#include <functional>
#include <map>
#include <string>

#include "sim/processes.h"

namespace synod::sim::stored_operations {

inline constexpr char writer_program[] = "volume-writer";
inline constexpr char first_origin[] = "new\n";

class Volumes {
 public:
  struct Listener {
    std::function<void(const std::string& finding)> found;
    std::function<void(const std::string& instance)> starts;
    std::function<void(const std::string& upload_id)> commits;
  };

  Volumes(World& world, Listener listener);

  // `instance`: "db.1".
  Bytes acknowledged(const std::string& instance, const std::string& origin) {
    return histories_[instance + origin].acknowledged;
  }
  // Of the task that has started last.
  std::string origin_of(const std::string& instance) { return origins_[instance]; }
  std::uint64_t writes() const { return writes_; }

 private:
  struct History {
    Bytes acknowledged;
    const SimProcess* writer = nullptr;
  };

  void start_writer(SimProcess& self, const std::string& sandbox);
  void write(SimProcess& self, const std::string& file, History& history, Bytes content);

  const Listener listener_;
  std::map<std::string, History> histories_;
  std::map<std::string, std::string> origins_;
  std::uint64_t writes_ = 0;
};

}  // namespace synod::sim::stored_operations
