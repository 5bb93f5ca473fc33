#include "server/main/audit_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <memory>
#include <vector>

#include <algorithm>
#include "platform/access/fair_share.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

class AuditFile {
 public:
  explicit AuditFile(std::string path) : path_(std::move(path)) {}
  ~AuditFile() { close(); }
  AuditFile(const AuditFile&) = delete;
  AuditFile& operator=(const AuditFile&) = delete;

  bool write(const std::string& line) {
    struct stat named {};
    struct stat open {};
    const bool is_there = ::stat(path_.c_str(), &named) == 0;
    if (file_ >= 0 && (!is_there || ::fstat(file_, &open) != 0 || named.st_ino != open.st_ino ||
                       named.st_dev != open.st_dev)) {
      close();
    }
    if (file_ < 0) {
      file_ = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
      begun_ = true;
    }
    // What a full disk cut off ends here, so that the next line is whole.
    const std::string text = (begun_ ? "" : "\n") + line + "\n";
    const bool written =
        file_ >= 0 && ::write(file_, text.data(), text.size()) == static_cast<ssize_t>(text.size());
    begun_ = written;
    return written;
  }

 private:
  void close() {
    if (file_ >= 0) {
      ::close(file_);
      file_ = -1;
    }
  }

  const std::string path_;
  int file_ = -1;
  bool begun_ = true;  // the last line is whole
};

// The last lines, for `synod audit`: when the newer of two files is full, it is merged into the
// older.
class LastLines {
 public:
  explicit LastLines(std::string path)
      : path_(std::move(path)), older_(path_ + ".1"), file_(path_) {}

  std::vector<std::string> read() {
    std::vector<std::string> lines;
    for (const std::string& path : {older_, path_}) {
      std::ifstream file(path);
      size_ = 0;
      for (std::string line; std::getline(file, line); lines.push_back(line)) {
        size_ += line.size() + 1;
      }
    }
    return lines;
  }

  void add(const std::string& line) {
    constexpr std::size_t size_max = 4 << 20;
    if (size_ > size_max) {
      merge();
      size_ = 0;
    }
    size_ += line.size() + 1;
    (void)file_.write(line);  // where it must not be lost there is --audit_log
  }

 private:
  static std::string namespace_in(const std::string& line) {
    constexpr std::string_view mark = R"("at":"/)";  // quotes within values are escaped
    const std::size_t found = line.find(mark);
    const std::size_t begin = found == std::string::npos ? line.size() : found + mark.size();
    return line.substr(begin, line.find_first_of("/\"", begin) - begin);
  }

  void merge() {
    constexpr std::size_t lines_max = 10'000;
    std::vector<std::string> lines = read();
    std::vector<std::string> owners(lines.size());
    std::ranges::transform(lines, owners.begin(), namespace_in);
    for (const std::size_t index : access::surplus(owners, lines_max)) {
      lines[index].clear();
    }
    std::string text;
    for (const std::string& line : lines) {
      text.append(text.empty() || line.empty() ? "" : "\n").append(line);
    }
    const std::string merged = path_ + ".new";
    (void)std::remove(merged.c_str());
    const bool is_written = AuditFile(merged).write(text);
    // In this order, neither a crash nor a full disk repeats a line or loses a new one.
    (void)std::rename(path_.c_str(), older_.c_str());
    (void)(is_written ? std::rename(merged.c_str(), older_.c_str()) : std::remove(merged.c_str()));
  }

  const std::string path_;
  const std::string older_;
  AuditFile file_;
  std::size_t size_ = 0;
};

}  // namespace

void add_audit_flags(Flags& flags, AuditFlags* into) {
  flags.text("audit_log=FILE", &into->path, "audit log file (default: the server's log)");
  flags.toggle("audit_reads", &into->reads, "also audit read requests");
}

http::Audit::Options audit_options(const AuditFlags& flags, const std::string& work_dir) {
  http::Audit::Options options;
  options.reads = flags.reads;
  std::error_code error;  // shows when a line cannot be written
  if (!flags.path.empty()) {
    std::filesystem::create_directories(std::filesystem::path(flags.path).parent_path(), error);
    options.write = [file = std::make_shared<AuditFile>(flags.path)](const std::string& line) {
      return file->write(line);  // shared with copies of the options
    };
  }
  if (!work_dir.empty()) {
    std::filesystem::create_directories(work_dir, error);
    const auto last = std::make_shared<LastLines>(work_dir + "/audit");  // shared as above
    options.earlier = last->read();
    options.keep = [last](const std::string& line) { last->add(line); };
    const auto denials = std::make_shared<LastLines>(work_dir + "/audit-denials");
    options.earlier_denials = denials->read();
    options.keep_denial = [denials](const std::string& line) { denials->add(line); };
  }
  return options;
}

}  // namespace synod::cli
