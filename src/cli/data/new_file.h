// A file that gets its name only once it is complete and flushed. Until then an older file of that
// name stays as it is. Of several processes that write it at once, the last to commit wins.
//
// Threads  Confined.
#pragma once

#include <memory>
#include <string>

#include "platform/ports/disk.h"

namespace synod::cli {

class NewFile {
 public:
  static Result<NewFile> create(ports::Disk& disk, const std::string& path);
  NewFile(NewFile&&) = default;
  NewFile& operator=(NewFile&&) = delete;
  NewFile(const NewFile&) = delete;
  NewFile& operator=(const NewFile&) = delete;
  // Removes it, unless it was committed.
  ~NewFile();

  std::string temporary_path() const { return temporary_path_; }
  std::uint64_t size() const { return size_; }
  Status append(ByteView bytes);
  Status overwrite(std::uint64_t offset, ByteView bytes) { return file_->write_at(offset, bytes); }
  Status commit();

 private:
  NewFile(ports::Disk& disk, std::string path) : disk_(&disk), path_(std::move(path)) {}

  ports::Disk* disk_;
  std::string path_;
  std::string temporary_path_;
  std::unique_ptr<ports::File> file_;  // nullptr once it is committed
  std::uint64_t size_ = 0;
};

}  // namespace synod::cli
