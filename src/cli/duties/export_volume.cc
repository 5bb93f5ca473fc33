// `synod export-volume live|changes VOLUME [INDEX]` prints one pass of volume_changes.h, or without
// INDEX the whole archive. `extract|extract-untrusted|try VOLUME` reads one. Internal.
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cstdio>
#include <ctime>
#include <fstream>
#include <map>
#include <memory>

#include "cli/duties/archive_extraction.h"
#include "cli/duties/directory_archive.h"
#include "cli/duties/volume_changes.h"
#include "platform/machine/disk.h"
#include "platform/machine/posix/descriptor.h"
#include "platform/machine/posix/descriptor_limit.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

constexpr std::size_t export_piece_size = 131'072;

Status was_written(bool is_whole) {
  return is_whole ? Status() : Error{ErrorCode::io, "cannot write the volume's copy or its index"};
}

// A write through a memory mapping sets the ctime only if its page is clean, and on some file
// systems never. Returns whether every later write will.
bool make_times_reliable() {
  const machine::Descriptor directory(::open(".", O_RDONLY | O_CLOEXEC));
  struct statfs facts {};
  return ::fstatfs(directory.get(), &facts) == 0 &&
         (facts.f_type == EXT4_SUPER_MAGIC || facts.f_type == XFS_SUPER_MAGIC ||
          facts.f_type == BTRFS_SUPER_MAGIC) &&
         ::syncfs(directory.get()) == 0;
}

Status export_live(const std::string& index_path, const PieceSink& out) {
  // A recent file may change again within the same tick of the clock, or by a write under way.
  const std::int64_t settled_s = std::time(nullptr) - 2;
  const ArchiveOptions options{.is_live = true, .settled_s = make_times_reliable() ? settled_s : 0};
  std::ofstream index(index_path);
  SYNOD_TRY(index_archive(directory_archiver(options), out, [&index](ByteView record) {
    return was_written((index << record).good());
  }));
  return was_written(index.flush().good());
}

Status export_changes(const std::string& index_path, const PieceSink& out) {
  SYNOD_TRY_ASSIGN(const auto index, machine::make_disk()->open(index_path, ports::OpenMode::read));
  std::remove(index_path.c_str());
  const auto next_piece = [&index, at = std::uint64_t{0}]() mutable {
    return index->read_at(std::exchange(at, at + export_piece_size), export_piece_size);
  };
  return write_changes(directory_archiver({}), next_piece, out);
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
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> out(::fdopen(STDOUT_FILENO, "w"),
                                                            std::fclose);
  const auto print = [&out](ByteView bytes) {
    return was_written(print_verbatim(out.get(), bytes));
  };
  const bool is_live = arguments[0] == "live";
  machine::raise_descriptor_limit();  // one for each level of the tree
  Status done = out == nullptr || ::chdir(arguments[1].c_str()) != 0
                    ? Error{ErrorCode::not_found, "cannot enter " + arguments[1]}
                : extractions.contains(arguments[0])
                    ? extract_archive(STDIN_FILENO, extractions.at(arguments[0]))
                : index.empty() ? export_whole(is_live, print)
                : is_live       ? export_live(index, print)
                                : export_changes(index, print);
  done = done ? was_written(std::fflush(out.get()) == 0) : done;
  if (!done) {
    std::remove(index.c_str());
    stdio::println(stderr, "{}", done.error().message);
  }
  return done ? exit_success : exit_failed;
}

}  // namespace synod::cli
