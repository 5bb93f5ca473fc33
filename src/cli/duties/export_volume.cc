// `synod export-volume live|changes VOLUME INDEX`: prints one pass of volume_changes.h.
// Internal: the agent runs it.
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <memory>

#include "cli/duties/volume_changes.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

constexpr std::size_t export_piece_size = 131'072;
// tar keeps these names in memory. Further files are read and compared.
constexpr std::size_t excluded_size_max = std::size_t{32} << 20U;
// Without access times, the headers of unchanged files stay the same.
constexpr char sorted_tar[] =
    "LC_ALL=C tar --create --file=- --numeric-owner --sparse --xattrs --acls --one-file-system "
    "--sort=name --blocking-factor=256 --pax-option=delete=atime,exthdr.name=PaxHeader ";

using StdioFile = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

Result<StdioFile> open_stdio(const std::string& path, const char* mode) {
  StdioFile file(std::fopen(path.c_str(), mode), std::fclose);
  return file == nullptr ? Result<StdioFile>(Error{ErrorCode::io, "cannot open " + path})
                         : std::move(file);
}

PieceSource source_from(std::FILE* file) {
  return [file]() -> Result<Bytes> {
    Bytes piece(export_piece_size, '\0');
    piece.resize(std::fread(piece.data(), 1, piece.size(), file));
    if (std::ferror(file) != 0) {
      return Error{ErrorCode::io, "cannot read the volume or its index"};
    }
    return piece;
  };
}

Status was_written(bool is_whole) {
  return is_whole ? Status() : Error{ErrorCode::io, "cannot write the volume's copy or its index"};
}

PieceSink sink_into(std::FILE* file) {
  return [file](ByteView bytes) {
    return was_written(std::fwrite(bytes.data(), 1, bytes.size(), file) == bytes.size());
  };
}

// tar's errors go to ours.
Status read_tar(const std::string& arguments, const std::function<Status(PieceSource)>& read) {
  // NOLINTNEXTLINE(bugprone-command-processor,cert-env33-c): the command has no outside input
  StdioFile tar(::popen((sorted_tar + arguments).c_str(), "r"), ::pclose);
  if (tar != nullptr) {
    ::fcntl(::fileno(tar.get()), F_SETPIPE_SZ, 1 << 20);
    SYNOD_TRY(read(source_from(tar.get())));
  }
  return tar != nullptr && ::pclose(tar.release()) == 0 ? Status()
                                                        : Error{ErrorCode::io, "tar has failed"};
}

// "CTIME INODE", with the time as tar writes it; empty unless it is a file with one name.
std::string file_stamp(const std::string& name) {
  struct stat facts {};
  if (::lstat(name.c_str(), &facts) != 0 || !S_ISREG(facts.st_mode) || facts.st_nlink != 1) {
    return "";
  }
  std::string time = fmt::format("{}.{:09}", facts.st_ctim.tv_sec, facts.st_ctim.tv_nsec);
  time.erase(time.find_last_not_of('0') + (facts.st_ctim.tv_nsec == 0 ? 0 : 1));
  return fmt::format("{} {}", time, facts.st_ino);
}

// A write through a memory mapping sets the ctime only if its page is clean, and on some file
// systems never. Returns whether every later write will.
bool make_times_reliable() {
  const int directory = ::open(".", O_RDONLY | O_CLOEXEC);
  if (directory < 0) {
    return false;
  }
  struct statfs facts {};
  const bool is_reliable = ::fstatfs(directory, &facts) == 0 &&
                           (facts.f_type == EXT4_SUPER_MAGIC || facts.f_type == XFS_SUPER_MAGIC ||
                            facts.f_type == BTRFS_SUPER_MAGIC) &&
                           ::syncfs(directory) == 0;
  ::close(directory);
  return is_reliable;
}

Status export_live(const std::string& index_path, const PieceSink& out) {
  // A recent file may change again within the same tick of the clock, or by a write under way.
  const std::int64_t settled_s = std::time(nullptr) - 2;
  const bool has_times = make_times_reliable();
  const auto stamp_of = [&](const TarEntry& entry) {
    const bool is_settled =
        has_times && std::strtoll(entry.changed_at.c_str(), nullptr, 10) < settled_s;
    const std::string stamp = is_settled ? file_stamp(entry.name) : "";
    return stamp.starts_with(entry.changed_at + " ") ? stamp : "";
  };
  SYNOD_TRY_ASSIGN(const StdioFile index, open_stdio(index_path, "we"));
  SYNOD_TRY(read_tar("--warning=none . || [ $? = 1 ]", [&](const PieceSource& tar) {
    const auto printed = [&]() -> Result<Bytes> {
      SYNOD_TRY_ASSIGN(Bytes piece, tar());
      SYNOD_TRY(out(piece));
      return piece;
    };
    return index_archive(printed, stamp_of, sink_into(index.get()));
  }));
  return was_written(std::fflush(index.get()) == 0);
}

Status export_changes(const std::string& index_path, const PieceSink& out) {
  const std::string list_path = index_path + ".unchanged";
  SYNOD_TRY_ASSIGN(const StdioFile index, open_stdio(index_path, "re"));
  SYNOD_TRY_ASSIGN(const StdioFile list, open_stdio(list_path, "w"));
  std::remove(index_path.c_str());
  std::remove(list_path.c_str());
  std::size_t listed = 0;
  const auto exclude = [&](const std::string& name, const std::string& stamp) {
    // tar reads a name from each line, and trims it.
    if (listed > excluded_size_max || name.find_first_of("\n\\") != std::string::npos ||
        static_cast<unsigned char>(name.back()) <= ' ' || file_stamp(name) != stamp) {
      return false;
    }
    listed += name.size();
    return std::fputs((name + "\n").c_str(), list.get()) >= 0;
  };
  SYNOD_TRY_ASSIGN(const auto unchanged, find_unchanged(source_from(index.get()), exclude));
  SYNOD_TRY(was_written(std::fflush(list.get()) == 0 && std::ferror(list.get()) == 0 &&
                        std::fseek(index.get(), 0, SEEK_SET) == 0));
  return read_tar(fmt::format("--anchored --no-wildcards --exclude-from=/proc/self/fd/{} .",
                              ::fileno(list.get())),
                  [&](const PieceSource& tar) {
                    return write_changes(tar, source_from(index.get()), unchanged, out);
                  });
}

}  // namespace

int export_volume_main(const std::vector<std::string>& arguments) {
  if (arguments.size() != 3 || (arguments[0] != "live" && arguments[0] != "changes") ||
      !arguments[2].starts_with('/')) {
    stdio::println(stderr, "synod export-volume: internal; started by the agent");
    return exit_usage;
  }
  // `stdout` escapes control characters.
  const StdioFile out(::fdopen(STDOUT_FILENO, "w"), std::fclose);
  const auto pass = arguments[0] == "live" ? export_live : export_changes;
  Status done = out == nullptr || ::chdir(arguments[1].c_str()) != 0
                    ? Error{ErrorCode::not_found, "cannot enter " + arguments[1]}
                    : pass(arguments[2], sink_into(out.get()));
  done = done ? was_written(std::fflush(out.get()) == 0) : done;
  if (!done) {
    std::remove(arguments[2].c_str());
    stdio::println(stderr, "{}", done.error().message);
  }
  return done ? exit_success : exit_failed;
}

}  // namespace synod::cli
