// `synod export-volume live|changes VOLUME [INDEX]` prints one pass of volume_changes.h, or without
// INDEX the whole archive. `extract|extract-untrusted|try VOLUME` reads one. Internal.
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
#include <map>
#include <memory>
#include <set>

#include "cli/duties/archive_extraction.h"
#include "cli/duties/directory_archive.h"
#include "cli/duties/volume_changes.h"
#include "platform/machine/posix/descriptor_limit.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

constexpr std::size_t export_piece_size = 131'072;
// These names are kept in memory. Further files are read and compared.
constexpr std::size_t excluded_size_max = std::size_t{32} << 20U;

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

// "CTIME INODE", with the time as in an archive. Empty unless it is a file with one name, and on
// the file system of the volume itself, whose times make_times_reliable() has judged.
std::string file_stamp(const std::string& name) {
  struct stat top {};
  struct stat facts {};
  if (::stat(".", &top) != 0 || ::lstat(name.c_str(), &facts) != 0 || !S_ISREG(facts.st_mode) ||
      facts.st_nlink != 1 || facts.st_dev != top.st_dev) {
    return "";
  }
  return fmt::format("{}.{:09} {}", facts.st_ctim.tv_sec, facts.st_ctim.tv_nsec, facts.st_ino);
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
  const PieceSource archive = archive_of_directory(".", {.is_live = true});
  const auto printed = [&]() -> Result<Bytes> {
    SYNOD_TRY_ASSIGN(Bytes piece, archive());
    SYNOD_TRY(out(piece));
    return piece;
  };
  SYNOD_TRY(index_archive(printed, stamp_of, sink_into(index.get())));
  return was_written(std::fflush(index.get()) == 0);
}

Status export_changes(const std::string& index_path, const PieceSink& out) {
  SYNOD_TRY_ASSIGN(const StdioFile index, open_stdio(index_path, "re"));
  std::remove(index_path.c_str());
  std::set<std::string> excluded;
  std::size_t listed = 0;
  const auto exclude = [&](const std::string& name, const std::string& stamp) {
    if (listed > excluded_size_max || file_stamp(name) != stamp) {
      return false;
    }
    listed += name.size();
    return excluded.insert(name).second;
  };
  SYNOD_TRY_ASSIGN(const auto unchanged, find_unchanged(source_from(index.get()), exclude));
  SYNOD_TRY(was_written(std::fseek(index.get(), 0, SEEK_SET) == 0));
  const auto is_excluded = [&excluded](const std::string& name) { return excluded.contains(name); };
  return write_changes(archive_of_directory(".", {.leaves_out = is_excluded}),
                       source_from(index.get()), unchanged, out);
}

Status export_whole(bool is_live, const PieceSink& out) {
  for (const PieceSource archive =
           archive_of_directory(".", {.is_live = is_live, .names_changed_files = true});
       ;) {
    SYNOD_TRY_ASSIGN(const Bytes piece, archive());
    if (piece.empty()) {
      return {};
    }
    SYNOD_TRY(out(piece));
  }
}

}  // namespace

int export_volume_main(const std::vector<std::string>& arguments) {
  const std::string index = arguments.size() == 3 ? arguments[2] : "";
  const std::map<std::string, Extraction> extractions = {
      {"extract", Extraction::trusted},
      {"extract-untrusted", Extraction::untrusted},
      {"try", Extraction::trial}};
  if (arguments.size() != (index.starts_with('/') ? 3U : 2U) ||
      (arguments[0] != "live" && arguments[0] != "changes" &&
       !extractions.contains(arguments[0]))) {
    stdio::println(stderr, "synod export-volume: internal; started by the agent");
    return exit_usage;
  }
  // `stdout` escapes control characters.
  const StdioFile out(::fdopen(STDOUT_FILENO, "w"), std::fclose);
  const bool is_live = arguments[0] == "live";
  machine::raise_descriptor_limit();  // one for each level of the tree
  Status done = out == nullptr || ::chdir(arguments[1].c_str()) != 0
                    ? Error{ErrorCode::not_found, "cannot enter " + arguments[1]}
                : extractions.contains(arguments[0])
                    ? extract_archive(STDIN_FILENO, extractions.at(arguments[0]))
                : index.empty() ? export_whole(is_live, sink_into(out.get()))
                : is_live       ? export_live(index, sink_into(out.get()))
                                : export_changes(index, sink_into(out.get()));
  done = done ? was_written(std::fflush(out.get()) == 0) : done;
  if (!done) {
    std::remove(index.c_str());
    stdio::println(stderr, "{}", done.error().message);
  }
  return done ? exit_success : exit_failed;
}

}  // namespace synod::cli
