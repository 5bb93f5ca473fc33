#include "cli/data/new_file.h"

#include <filesystem>
#include <utility>

namespace synod::cli {

Result<NewFile> NewFile::create(ports::Disk& disk, const std::string& path) {
  std::error_code unknown;
  if (std::filesystem::exists(path, unknown) && !std::filesystem::is_regular_file(path, unknown)) {
    return Error{ErrorCode::invalid_argument, path + " is not a regular file"};
  }
  NewFile made(disk, std::filesystem::absolute(path, unknown));
  static_cast<void>(disk.remove(made.temporary_path()));  // of an interrupted run
  SYNOD_TRY_ASSIGN(made.file_, disk.open(made.temporary_path(), ports::OpenMode::create_new));
  return made;
}

NewFile::~NewFile() {
  if (file_ != nullptr) {
    static_cast<void>(disk_->remove(temporary_path()));
  }
}

Status NewFile::append(ByteView bytes) {
  return file_->write_at(std::exchange(size_, size_ + bytes.size()), bytes);
}

Status NewFile::commit() {
  SYNOD_TRY(file_->flush());
  SYNOD_TRY(disk_->rename(temporary_path(), path_));
  file_.reset();
  return disk_->sync_directory(std::filesystem::path(path_).parent_path());
}

}  // namespace synod::cli
