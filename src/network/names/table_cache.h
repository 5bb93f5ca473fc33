// Keeps the table in a file, for the time after a restart.
//
// Only rows that changed are serialized, a bounded number in each turn. The files' Lane holds the
// lines of all rows, joins them and writes.
//
// Format   docs/formats/names.md, "WORK_DIR/names of an agent".
// Threads  Confined to its Lane.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "network/names/directory.h"
#include "platform/ports/disk.h"
#include "platform/ports/lane.h"

namespace synod::names {

class TableCache final : public DirectoryListener {
 public:
  TableCache(ports::Lane& lane, ports::Lane& files_lane, ports::Disk& disk, Directory& directory,
             std::string path, Duration delay = Duration::seconds(2));
  ~TableCache() override;

  void on_change(const core::Change& change) override;
  void on_replaced() override;

 private:
  using Lines = std::map<std::string, Bytes>;  // by the row's name

  void write_later();
  void write();

  ports::Lane& lane_;
  ports::Lane& files_lane_;
  ports::Disk& disk_;
  Directory& directory_;
  const std::string path_;
  const Duration delay_;
  std::set<std::string> stale_;
  const std::shared_ptr<Lines> lines_ = std::make_shared<Lines>();  // used on files_lane_ only
  ports::TimerId timer_;
};

// Reads such a file. False: it is damaged, or another release's.
bool take_kept(const Bytes& text, Directory* directory);

}  // namespace synod::names
