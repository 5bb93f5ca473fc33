#include "orchestration/executor/output_file.h"

#include <algorithm>
#include <charconv>
#include <sstream>

namespace synod::executor {

namespace {

constexpr std::uint64_t line_max = 1 << 20;

void ignore(const Status&) {}  // what is not there need not be moved

}  // namespace

Rotation rotation_from(const std::string& text) {
  Rotation rotation;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, rotation.size_max);
  if (error != std::errc()) {
    return {};
  }
  rotation.options = std::string(rest, end);
  std::istringstream words(rotation.options);
  std::uint32_t count = 0;
  for (std::string word; words >> word;) {
    if (word != "rotate" || !(words >> count)) {
      return rotation;
    }
  }
  rotation.old_files = count;
  rotation.options.clear();
  return rotation;
}

OutputFile::OutputFile(ports::Disk& disk, Log& log, std::string sandbox, std::string name,
                       std::string owner, Rotation rotation)
    : disk_(disk),
      log_(log),
      sandbox_(std::move(sandbox)),
      name_(std::move(name)),
      owner_(std::move(owner)),
      rotation_(std::move(rotation)),
      full_at_(rotation_.size_max) {}

Status OutputFile::open() {
  auto made = disk_.create_for(path(), owner_);
  if (!made && made.error().code == ErrorCode::already_exists) {
    SYNOD_TRY(disk_.remove(path()));  // something that was fetched
    made = disk_.create_for(path(), owner_);
  }
  if (!made) {
    return made.error();
  }
  file_ = std::move(*made);
  return {};
}

ByteView OutputFile::write(ByteView bytes) {
  while (!bytes.empty()) {
    if (is_full()) {
      if (!rotation_.options.empty()) {
        return bytes;
      }
      rotate();
    }
    const ByteView piece = bytes.substr(0, piece_of(bytes));
    append(piece);
    bytes.remove_prefix(piece.size());
  }
  return bytes;
}

bool OutputFile::is_full() const {
  return full_at_ != 0 && file_ != nullptr && size_ >= full_at_ &&
         (line_ended_ || size_ >= full_at_ + line_max);
}

// Up to the end of the line with which the file is full.
std::size_t OutputFile::piece_of(ByteView bytes) const {
  const std::uint64_t least = size_ < full_at_ ? full_at_ - size_ : 1;
  if (full_at_ == 0 || bytes.size() < least) {
    return bytes.size();
  }
  const std::size_t newline = bytes.find('\n', static_cast<std::size_t>(least - 1));
  const std::size_t all = newline == ByteView::npos ? bytes.size() : newline + 1;
  const std::uint64_t most = full_at_ + line_max - std::min(size_, full_at_ + line_max - 1);
  return static_cast<std::size_t>(std::min<std::uint64_t>(all, most));
}

void OutputFile::append(ByteView bytes) {
  const Status written = file_ == nullptr ? Status(Error{ErrorCode::not_found, "it was not made"})
                                          : file_->write_at(size_, bytes);
  if (!written) {
    if (lost_ == 0) {
      log_.error("output", "{} cannot be written; output is being lost: {}", path(),
                 to_string(written.error()));
    }
    lost_ += bytes.size();
    size_ = file_ == nullptr ? 0 : file_->size().value_or(size_);
    return;
  }
  if (lost_ != 0) {
    log_.error("output", "{} is writable again; {} bytes were lost", path(), lost_);
    lost_ = 0;
  }
  size_ += bytes.size();
  line_ended_ = bytes.back() == '\n';
}

std::string OutputFile::mark(std::uint64_t begin) const {
  return "." + name_ + "@" + std::to_string(begin);
}

// The index is first to know: who reads by it finds every file whatever its name is just then.
void OutputFile::rotate() {
  // What the task wrote there by name counts as well.
  const std::uint64_t next = begin_ + file_->size().value_or(size_);
  const std::string fresh = sandbox_ + "/" + mark(next);
  ignore(disk_.remove(fresh));
  auto made = disk_.create_for(fresh, owner_);
  if (!made) {
    log_.error("output", "{} keeps growing: {}", path(), to_string(made.error()));
    full_at_ = size_ + rotation_.size_max;
    return;
  }
  if (parts_.empty()) {
    const std::string first = mark(begin_);
    const bool linked = disk_.link(path(), sandbox_ + "/" + first).has_value();
    parts_.push_back({begin_, linked ? first : name_ + ".1"});
  }
  parts_.push_back({next, mark(next)});
  write_index();
  move_aside();
  if (!disk_.link(fresh, path())) {
    ignore(disk_.rename(fresh, path()));
    parts_.back().name = name_;
    write_index();
  }
  // One more than was asked for if that was none: somebody may still read it.
  const std::size_t kept = std::max<std::size_t>(rotation_.old_files, 1) + 1;
  for (; parts_.size() > kept; parts_.pop_front()) {
    ignore(disk_.remove(sandbox_ + "/" + parts_.front().name));
  }
  begin_new(std::move(*made), next);
}

void OutputFile::move_aside() {
  if (rotation_.old_files == 0) {
    ignore(disk_.remove(path()));
    return;
  }
  const std::size_t there = parts_.size() - 2;  // but for the two that now end and begin
  for (std::size_t i = std::min<std::size_t>(there, rotation_.old_files - 1); i > 0; --i) {
    ignore(disk_.rename(path() + "." + std::to_string(i), path() + "." + std::to_string(i + 1)));
  }
  ignore(disk_.rename(path(), path() + ".1"));
}

void OutputFile::begin_new(std::unique_ptr<ports::File> file, std::uint64_t begin) {
  file_ = std::move(file);
  begin_ = begin;
  size_ = 0;
  full_at_ = rotation_.size_max;
  line_ended_ = true;
}

// By a new file that takes the place of the old: readers see one or the other.
void OutputFile::write_index() {
  std::string text;
  for (const Part& part : parts_) {
    text += std::to_string(part.begin) + " " + part.name + "\n";
  }
  const std::string index = sandbox_ + "/." + name_;
  const std::string fresh = index + ".new";
  ignore(disk_.remove(fresh));
  const auto made = disk_.create_for(fresh, owner_);
  const Status written = made ? (*made)->write_at(0, text) : Status(made.error());
  if (!written || !disk_.rename(fresh, index)) {
    log_.warning("output", "readers that follow {} will miss some output", path());
  }
}

// logrotate takes no file that has two names.
void OutputFile::before_program() {
  parts_ = {{begin_, name_}};
  write_index();
}

void OutputFile::after_program() {
  if (disk_.exists(path()).value_or(true)) {
    full_at_ = size_ + rotation_.size_max;  // it failed, and is tried again later
    return;
  }
  const std::uint64_t next = begin_ + file_->size().value_or(size_);
  parts_ = {{begin_, name_ + ".1"}, {next, name_}};
  write_index();
  auto made = disk_.create_for(path(), owner_);
  if (!made) {
    log_.error("output", "{} cannot be recreated: {}", path(), to_string(made.error()));
    full_at_ = size_ + rotation_.size_max;
    return;
  }
  begin_new(std::move(*made), next);
}

}  // namespace synod::executor
