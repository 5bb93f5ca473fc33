// `synod export-volume live|changes VOLUME [INDEX]` prints one pass of volume_changes.h, or without
// INDEX the whole archive. `extract|extract-untrusted|try VOLUME` reads one. Internal.
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cstdio>
#include <ctime>
#include <map>
#include <memory>

#include "cli/duties/archive_extraction.h"
#include "cli/duties/directory_archive.h"
#include "cli/duties/volume_changes.h"
#include "platform/machine/posix/descriptor_limit.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

constexpr std::size_t export_piece_size = 131'072;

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
  const ArchiveOptions options{.is_live = true, .settled_s = make_times_reliable() ? settled_s : 0};
  SYNOD_TRY_ASSIGN(const StdioFile index, open_stdio(index_path, "we"));
  SYNOD_TRY(index_archive(directory_archiver(options), out, sink_into(index.get())));
  return was_written(std::fflush(index.get()) == 0);
}

Status export_changes(const std::string& index_path, const PieceSink& out) {
  SYNOD_TRY_ASSIGN(const StdioFile index, open_stdio(index_path, "re"));
  std::remove(index_path.c_str());
  return write_changes(directory_archiver({}), source_from(index.get()), out);
}

Status export_whole(bool is_live, const PieceSink& out) {
  return directory_archiver({.is_live = is_live, .names_changed_files = true})(
      {[](const std::string&, const std::string&) { return true; }, out});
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
