#include "coordination/storage/removal.h"

namespace synod::storage {

Result<bool> Removal::step(ports::Disk& disk) {
  if (paths_.empty()) {
    return false;
  }
  if (file_ == nullptr) {
    auto file = disk.open(paths_.front(), ports::OpenMode::write);
    if (!file && file.error().code == ErrorCode::not_found) {
      paths_.pop_front();  // somebody else was faster: what comes behind it must not wait for ever
      return true;
    }
    SYNOD_TRY_ASSIGN(file_, std::move(file));
    SYNOD_TRY_ASSIGN(size_bytes_, file_->size());
  }
  if (size_bytes_ > step_size_bytes) {
    size_bytes_ -= step_size_bytes;
    SYNOD_TRY(file_->truncate(size_bytes_));
    SYNOD_TRY(file_->flush());
    return true;
  }
  file_.reset();
  SYNOD_TRY(disk.remove(paths_.front()));
  paths_.pop_front();
  return true;
}

}  // namespace synod::storage
