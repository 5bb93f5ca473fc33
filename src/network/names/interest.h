// Which names the programs of a machine use: it follows these alone, and not the whole table. So
// what a scheduler has to tell does not grow with machines times apps.
//
// A name that is asked for is followed from then on: programs remember addresses for as long as
// they like. Of names that nobody has, and anybody may think of, the oldest are dropped.
//
// Threads  Confined to its Lane.
// Memory   The names.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "network/names/directory.h"
#include "network/names/follower.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::names {

class Interest final : public DirectoryListener {
 public:
  // Goes on with the names that the directory has been given.
  Interest(ports::Lane& lane, Directory& directory, Follower& follower);
  ~Interest() override;

  void on_change(const core::Change& /*change*/) override {}
  void on_replaced() override;

 private:
  void want(const std::string& name);
  void tell_follower();

  ports::Lane& lane_;
  Directory& directory_;
  Follower& follower_;
  std::map<std::string, std::uint64_t> wanted_;  // with the order in which they came
  std::uint64_t came_ = 0;
  std::size_t awaited_ = 0;  // that came since the last table
  Instant told_at_;
  ports::TimerId timer_;
  ports::Scope scope_;
};

}  // namespace synod::names
