// One stream of a task's output on disk: `stdout` or `stderr` in its sandbox, and what was moved
// aside of it.
//
// Names   NAME is being written, NAME.1 the newest old file, NAME.2 the one before it. Once there
// is
//         an old one, `.NAME` says where each begins among all that was ever printed, a line each:
//         "10485760 .NAME@10485760". Those names never pass to another file, so who follows the
//         output reads on where he was (docs/formats/agent-http.md).
// Ends    A file ends with a line, unless a line is longer than a megabyte.
// Rights  The folder is the task's user's, who may put anything there. So nothing here opens a name
//         that was there before.
// Threads Confined to the Lane of its disk.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "platform/base/log.h"
#include "platform/ports/disk.h"

namespace synod::executor {

struct Rotation {
  std::uint64_t size_max = 0;  // of a file; 0: one that grows
  std::uint32_t old_files = 0;
  // Of logrotate(8), which then moves the files; empty: we do.
  std::string options;
};

// "10485760 OPTIONS", as containerizer writes it. Options that only say `rotate N` are ours to
// keep.
Rotation rotation_from(const std::string& text);

class OutputFile {
 public:
  // `owner`: a user; empty: us.
  OutputFile(ports::Disk& disk, Log& log, std::string sandbox, std::string name, std::string owner,
             Rotation rotation);

  // Makes the file. Until that has succeeded what is written is lost, and the log says so.
  Status open();
  // Returns what waits until a program has moved the full file; empty otherwise.
  ByteView write(ByteView bytes);

  // Around that program's run.
  void before_program();
  void after_program();

  const std::string& name() const { return name_; }
  const Rotation& rotation() const { return rotation_; }
  std::string path() const { return sandbox_ + "/" + name_; }

 private:
  struct Part {
    std::uint64_t begin = 0;
    std::string name;  // in the sandbox
  };

  bool is_full() const;
  std::size_t piece_of(ByteView bytes) const;
  void append(ByteView bytes);
  void rotate();
  void move_aside();
  void begin_new(std::unique_ptr<ports::File> file, std::uint64_t begin);
  void write_index();
  std::string mark(std::uint64_t begin) const;

  ports::Disk& disk_;
  Log& log_;
  const std::string sandbox_;
  const std::string name_;
  const std::string owner_;
  const Rotation rotation_;
  std::unique_ptr<ports::File> file_;
  std::uint64_t begin_ = 0;  // of the file among all that was printed
  std::uint64_t size_ = 0;
  std::uint64_t full_at_ = 0;
  bool line_ended_ = true;
  std::deque<Part> parts_;  // oldest first; empty: there is only the one
  std::uint64_t lost_ = 0;  // bytes, since the disk refuses
};

}  // namespace synod::executor
