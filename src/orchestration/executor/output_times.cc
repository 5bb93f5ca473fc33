#include "orchestration/executor/output_times.h"

#include <algorithm>

namespace synod::executor {
namespace {

constexpr std::int64_t note_interval_ms = 1000;
constexpr char times_name[] = "/.times";

void if_there(const Status&) {}  // else nothing need be removed

}  // namespace

void OutputTimes::note(std::size_t which, std::uint64_t bytes, std::int64_t now_ms) {
  const std::int64_t at_ms =
      std::max(now_ms, last_ms_);  // a clock that is set back changes no order
  if (which != last_ || at_ms - last_ms_ >= note_interval_ms) {
    write(std::to_string(at_ms) + " " + std::to_string(written_[0]) + " " +
          std::to_string(written_[1]) + "\n");
    last_ = which;
    last_ms_ = at_ms;
  }
  written_[which] += bytes;
}

void OutputTimes::write(const std::string& line) {
  if (last_ >= written_.size()) {
    if_there(disk_.remove(sandbox_ + times_name));  // something that was fetched
    auto made = disk_.create_for(sandbox_ + times_name, owner_);
    file_ = made ? std::move(*made) : nullptr;
  } else if (size_ + line.size() > size_max) {
    forget_the_older_half();
  }
  if (file_ != nullptr && file_->write_at(size_, line)) {
    size_ += line.size();
  }
}

void OutputTimes::forget_the_older_half() {
  const auto half = file_ == nullptr ? Result<Bytes>(Bytes()) : file_->read_at(size_ / 2, size_max);
  const std::string fresh = sandbox_ + times_name + ".new";
  if_there(disk_.remove(fresh));
  auto made = disk_.create_for(fresh, owner_);
  file_.reset();
  size_ = 0;
  if (!half || !made) {
    return;
  }
  const Bytes kept = half->substr(std::min(half->find('\n'), half->size() - 1) + 1);
  if ((*made)->write_at(0, kept) && disk_.rename(fresh, sandbox_ + times_name)) {
    file_ = std::move(*made);
    size_ = kept.size();
  }
}

}  // namespace synod::executor
