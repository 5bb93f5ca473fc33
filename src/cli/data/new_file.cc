#include "cli/data/new_file.h"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <random>
#include <utility>

namespace synod::cli {
namespace {

// NAME.synod-part-PID-RANDOM of killed processes. If the writer is on another machine, its commit
// fails.
void remove_abandoned_parts(ports::Disk& disk, const std::filesystem::path& path) {
  const std::string prefix = path.filename().string() + ".synod-part-";
  for (const std::string& name : disk.list(path.parent_path()).value_or({})) {
    const std::string rest = name.starts_with(prefix) ? name.substr(prefix.size()) : "";
    const std::size_t dash = rest.find_first_not_of("0123456789");
    if (dash != std::string::npos && rest[dash] == '-' && rest.size() == dash + 9 &&
        !disk.exists("/proc/" + rest.substr(0, dash)).value_or(true)) {
      static_cast<void>(disk.remove(path.parent_path() / name).has_value());
    }
  }
}

}  // namespace

Result<NewFile> NewFile::create(ports::Disk& disk, const std::string& path) {
  std::error_code unknown;
  if (std::filesystem::exists(path, unknown) && !std::filesystem::is_regular_file(path, unknown)) {
    return Error{ErrorCode::invalid_argument, path + " is not a regular file"};
  }
  NewFile made(disk, std::filesystem::absolute(path, unknown));
  remove_abandoned_parts(disk, made.path_);
  made.temporary_path_ =
      fmt::format("{}.synod-part-{}-{:08x}", made.path_, ::getpid(), std::random_device()());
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
