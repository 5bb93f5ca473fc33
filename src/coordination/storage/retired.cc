#include "coordination/storage/retired.h"

#include <algorithm>
#include <utility>

namespace synod::storage {

// What cannot be read is left alone: it may not even be ours.
void RetiredSegments::load() {
  if (loaded_) {
    return;
  }
  loaded_ = true;
  const auto names = disk_.list(directory());
  if (!names) {
    return;
  }
  for (const std::string& name : *names) {
    const auto file = disk_.open(directory() + "/" + name, ports::OpenMode::read);
    const auto size = file ? (*file)->size() : Result<std::uint64_t>(file.error());
    if (size) {
      sizes_[name] = *size;
      total_bytes_ += *size;
    }
  }
}

std::uint64_t RetiredSegments::allowed_bytes() const {
  const auto space = disk_.space(log_);
  const std::uint64_t room = space ? space->available_bytes + total_bytes_ : 0;
  return std::min(size_bytes_max_, room / 4);
}

bool RetiredSegments::take(const std::string& name, std::uint64_t size_bytes) {
  load();
  if (size_bytes > allowed_bytes() || !disk_.make_directories(directory()) ||
      !disk_.rename(log_ + "/" + name, directory() + "/" + name)) {
    return false;
  }
  // Not durable is no harm: then a crash may leave it in neither place.
  static_cast<void>(disk_.sync_directory(directory()));
  total_bytes_ += size_bytes - std::exchange(sizes_[name], size_bytes);
  grown_ = true;
  return true;
}

bool RetiredSegments::shed(const std::string& to) {
  if (!grown_) {
    return false;
  }
  load();
  if (sizes_.empty() || total_bytes_ <= allowed_bytes()) {
    grown_ = false;
    return false;
  }
  const auto oldest = sizes_.extract(sizes_.begin());
  total_bytes_ -= oldest.mapped();
  return disk_.rename(directory() + "/" + oldest.key(), to) && disk_.sync_directory(directory());
}

bool RetiredSegments::remove_oldest() {
  load();
  while (!sizes_.empty()) {
    const auto oldest = sizes_.extract(sizes_.begin());
    total_bytes_ -= oldest.mapped();
    if (disk_.remove(directory() + "/" + oldest.key())) {
      return true;
    }
  }
  return false;
}

}  // namespace synod::storage
