#include "coordination/mirror/data_files.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>

#include "coordination/zkdata/packed.h"

namespace synod::mirror {
namespace {

// Nothing: another name.
std::optional<std::int64_t> zxid_in(const std::string& name, const std::string& begin) {
  if (!name.starts_with(begin)) {
    return std::nullopt;
  }
  const char* at = name.data() + begin.size();
  const char* const end = name.data() + name.size();
  std::uint64_t zxid = 0;
  const auto [rest, error] = std::from_chars(at, end, zxid, 16);
  const std::string_view suffix(rest, static_cast<std::size_t>(end - rest));
  const bool known = suffix.empty() || suffix == ".gz" || suffix == ".snappy";
  return error == std::errc() && known ? std::optional(static_cast<std::int64_t>(zxid))
                                       : std::nullopt;
}

Result<Bytes> content_of(ports::Disk& disk, const std::string& path) {
  SYNOD_TRY_ASSIGN(Bytes file, ports::read_file(disk, path, file_size_bytes_max));
  return path.ends_with(".gz")       ? zkdata::gunzip(file, file_size_bytes_max)
         : path.ends_with(".snappy") ? zkdata::unsnap(file, file_size_bytes_max)
                                     : Result<Bytes>(std::move(file));
}

constexpr int epoch_bits = 32;

// The first write that a server alone, or an ensemble, ever did.
bool is_first(std::int64_t zxid) {
  return zxid == 1 || zxid == (std::int64_t{1} << epoch_bits) + 1;
}

// Whether a log that begins so has what follows `last`: the next write, or a later epoch's first.
bool goes_on(std::int64_t last, std::int64_t zxid) {
  return zxid <= last + 1 || zxid == ((zxid >> epoch_bits) << epoch_bits) + 1;
}

// The newest one that is whole, as ZooKeeper has it.
Result<zkdata::DataTree> newest_tree(ports::Disk& disk, const std::string& directory,
                                     const std::function<void(const std::string&)>& note,
                                     std::int64_t* zxid) {
  SYNOD_TRY_ASSIGN(const std::vector<NamedFile> files, files_named(disk, directory, snapshots));
  for (auto file = files.rbegin(); file != files.rend(); ++file) {
    zkdata::DataTree tree;
    const Result<Bytes> content = content_of(disk, file->path);
    if (!content && content.error().code != ErrorCode::corrupt) {
      return content.error();
    }
    const Status loaded = content ? tree.load(*content, Zxid(file->zxid)) : Status(content.error());
    if (loaded) {
      *zxid = file->zxid;
      return tree;
    }
    note("skipped " + file->path + ": " + loaded.error().message);
  }
  return Error{ErrorCode::not_found, directory + " has no complete ZooKeeper snapshot"};
}

}  // namespace

Result<std::vector<NamedFile>> files_named(ports::Disk& disk, const std::string& directory,
                                           const std::string& begin) {
  SYNOD_TRY_ASSIGN(const std::vector<std::string> names, disk.list(directory));
  std::vector<NamedFile> files;
  for (const std::string& name : names) {
    if (const auto zxid = zxid_in(name, begin)) {
      files.push_back({directory + "/" + name, *zxid});
    }
  }
  std::sort(files.begin(), files.end(),
            [](const NamedFile& a, const NamedFile& b) { return a.zxid < b.zxid; });
  return files;
}

Result<std::string> versioned(ports::Disk& disk, const std::string& directory) {
  const std::string below = directory + "/version-2";
  SYNOD_TRY_ASSIGN(const bool there, disk.exists(below));
  return there ? below : directory;
}

Result<zkdata::DataTree> read_data(ports::Disk& disk, const std::string& snapshot_directory,
                                   const std::string& log_directory,
                                   const std::function<void(const std::string&)>& note,
                                   Lacking lacking) {
  std::int64_t begun = 0;
  Result<zkdata::DataTree> newest = newest_tree(disk, snapshot_directory, note, &begun);
  SYNOD_TRY_ASSIGN(std::vector<NamedFile> files, files_named(disk, log_directory, logs));
  const bool alone = !newest && newest.error().code == ErrorCode::not_found && !files.empty();
  if (alone && (is_first(files.front().zxid) || lacking == Lacking::passed_over)) {
    if (!is_first(files.front().zxid)) {
      note("no snapshot contains the data written before " + files.front().path + ": it is lost");
    }
    newest = zkdata::DataTree();
    newest->begin();
  }
  SYNOD_TRY_ASSIGN(zkdata::DataTree tree, std::move(newest));
  // The last one that begins before the snapshot may reach beyond it.
  const auto behind = std::find_if(files.begin(), files.end(),
                                   [begun](const NamedFile& file) { return file.zxid > begun; });
  for (auto file = behind == files.begin() ? behind : behind - 1; file != files.end(); ++file) {
    SYNOD_TRY_ASSIGN(const Bytes content, content_of(disk, file->path));
    if (content.empty()) {
      continue;  // just begun
    }
    if (alone && lacking == Lacking::refused && !goes_on(tree.through().value(), file->zxid)) {
      return Error{ErrorCode::not_found, "the data written before " + file->path +
                                             " is missing, and no snapshot contains it"};
    }
    if (const Status replayed = tree.replay(content); !replayed) {
      return Error{replayed.error().code, file->path + ": " + replayed.error().message};
    }
  }
  return tree;
}

}  // namespace synod::mirror
