// A second copy of the agent's id and of its reservations and volumes, outside `meta`. An agent
// that has lost its journal begins with it.
//
// Source   docs/formats/node-records.md.
// Threads  Blocks on the disk.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "coordination/storage/record_journal.h"
#include "platform/base/log.h"
#include "platform/ports/disk.h"

namespace synod::agent {

inline constexpr char identity_file[] = "/identity";

class IdentityCopy {
 public:
  IdentityCopy(ports::Disk& disk, Log& log, const std::string& work_dir)
      : disk_(disk), log_(log), path_(work_dir + identity_file) {}

  // Fills the journal if it is empty, and the copy if it is not.
  Status reconcile(storage::OpenedJournal& opened);
  // For each record of the journal.
  void note(const Bytes& record);
  // If it has changed. After a failure the next call tries again.
  void write();

 private:
  Result<std::vector<Bytes>> read() const;

  ports::Disk& disk_;
  Log& log_;
  const std::string path_;
  std::map<char, Bytes> records_;  // by kind
  bool is_dirty_ = false;
};

}  // namespace synod::agent
