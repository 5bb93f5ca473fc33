#include "cli/duties/directory_archive.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <map>
#include <memory>
#include <vector>

#include "platform/machine/disk.h"
#include "platform/machine/posix/descriptor.h"

namespace synod::cli {
namespace {

using machine::Descriptor;
using ArchiveEntry = std::unique_ptr<archive_entry, decltype(&archive_entry_free)>;

constexpr off_t archive_block_size = 65'536;

// The kernel makes up their files.
bool is_kernel_file_system(int directory) {
  constexpr std::array<decltype(statfs::f_type), 6> types = {
      PROC_SUPER_MAGIC,    SYSFS_MAGIC,        CGROUP_SUPER_MAGIC,
      CGROUP2_SUPER_MAGIC, DEVPTS_SUPER_MAGIC, DEBUGFS_MAGIC};
  struct statfs facts {};
  return ::fstatfs(directory, &facts) == 0 && std::ranges::contains(types, facts.f_type);
}

// What a restore has replaced in a directory that is a mount point, as host_directory.sh knows it.
// A task may use such a name too. Before Linux 5.8, any directory counts as a mount point.
bool is_set_aside(int top, const std::string& name, const struct stat& facts) {
  struct statx of_top {};
  return name.starts_with(".synod@set-aside-") && S_ISDIR(facts.st_mode) &&
         facts.st_uid == ::geteuid() && (facts.st_mode & (S_IRWXG | S_IRWXO)) == 0 &&
         ::statx(top, "", AT_EMPTY_PATH, 0, &of_top) == 0 &&
         (of_top.stx_attributes_mask & ~of_top.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0;
}

// libarchive 3.6 gives a sparse file the name that it has shortened for the old header, so the file
// would be restored under another one. Its holes are written as zeros instead.
bool may_be_sparse(std::string_view name) {
  const std::size_t slash = name.rfind('/');
  const bool is_ascii = std::ranges::all_of(name, [](unsigned char c) { return c < 128; });
  return name.size() < 100 || (is_ascii && slash < 155 && name.size() - slash < 100);
}

// libarchive escapes spaces and non-ASCII bytes in these names, but GNU tar decodes only % and =.
// So each gets a placeholder of the right length. Returns the keywords for GNU tar, by
// libarchive's.
std::map<std::string, std::string> replace_attribute_names(archive_entry* entry) {
  std::map<std::string, std::string> names;
  std::map<std::string, Bytes> values;
  const char* name = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  for (archive_entry_xattr_reset(entry);
       archive_entry_xattr_next(entry, &name, &value, &size) == ARCHIVE_OK;) {
    std::string escaped;
    for (const char c : std::string_view(name)) {
      escaped += c == '%' ? "%25" : c == '=' ? "%3D" : std::string(1, c);
    }
    const std::string placeholder = fmt::format("{:~>{}}", names.size(), escaped.size());
    names["SCHILY.xattr." + placeholder] = "SCHILY.xattr." + escaped;
    values[placeholder] = size == 0 ? Bytes() : Bytes(static_cast<const char*>(value), size);
  }
  archive_entry_xattr_clear(entry);
  for (const auto& [placeholder, bytes] : values) {
    archive_entry_xattr_add_entry(entry, placeholder.c_str(), bytes.data(), bytes.size());
  }
  return names;
}

// In the pax records of a header: "LENGTH KEYWORD=VALUE\n". No checksum covers them.
void replace_keywords(const std::map<std::string, std::string>& same_size, Bytes* piece) {
  for (std::size_t at = tar_block_size, length = 0; at < piece->size(); at += length) {
    length = std::strtoull(&(*piece)[at], nullptr, 10);
    const std::string_view record = std::string_view(*piece).substr(at, length);
    const std::size_t begin = record.find(' ') + 1;
    if (begin == 0 || record.size() != length || !record.ends_with('\n')) {
      return;
    }
    const auto found = same_size.find(std::string(record.substr(begin, record.find('=') - begin)));
    if (found != same_size.end()) {
      piece->replace(at + begin, found->second.size(), found->second);
    }
  }
}

struct FileExtent {
  off_t begin = 0;
  off_t end = 0;
};

// The parts of the file that are no holes.
std::vector<FileExtent> extents_of(int file, const struct stat& facts) {
  if (facts.st_blocks * 512 >= facts.st_size) {
    return {{0, facts.st_size}};
  }
  std::vector<FileExtent> extents;
  for (off_t at = 0; at < facts.st_size;) {
    const off_t begin = ::lseek(file, at, SEEK_DATA);
    if (begin < 0 ? errno == ENXIO : begin >= facts.st_size) {
      break;
    }
    const off_t end = begin < 0 ? -1 : ::lseek(file, begin, SEEK_HOLE);
    extents.push_back(
        {std::max(begin, at), end <= begin ? facts.st_size : std::min(end, facts.st_size)});
    at = extents.back().end;
  }
  return extents;
}

class DirectoryArchive {
 public:
  DirectoryArchive(const ArchiveOptions& options, const EntrySink& sink)
      : options_(options), sink_(sink) {}
  DirectoryArchive(const DirectoryArchive&) = delete;
  DirectoryArchive& operator=(const DirectoryArchive&) = delete;
  // Closing pads the open entry, however large. archive_write_fail() would leak the writer's
  // buffer.
  ~DirectoryArchive() { is_abandoned_ = true; }

  Status write() {
    SYNOD_TRY(begin());
    while (!open_.empty()) {
      SYNOD_TRY(checked(archive_write_finish_entry(writer_.get()), writer_.get()));
      SYNOD_TRY(pass_block());
      SYNOD_TRY(add_next());
    }
    SYNOD_TRY(sink_.begin(archive_end_name, ""));
    SYNOD_TRY(checked(archive_write_close(writer_.get()), writer_.get()));
    return pass_block();
  }

 private:
  struct OpenDirectory {
    Descriptor descriptor;
    std::string name;                    // "./data/"
    std::vector<std::string> left = {};  // the last one first
  };

  Status checked(la_ssize_t code, archive* by) const {
    const char* why = code < 0 ? archive_error_string(by) : nullptr;
    return code >= 0 ? Status()
                     : Error{ErrorCode::io, name_ + ": " + (why == nullptr ? "not archived" : why)};
  }

  Status pass_block() { return piece_.empty() ? Status() : sink_.block(std::exchange(piece_, {})); }

  // Empty unless it is a file with one name, on the file system to which `settled_s` applies.
  std::string stamp() const {
    const bool is_told = S_ISREG(facts_.st_mode) && facts_.st_nlink == 1 &&
                         facts_.st_dev == device_ && facts_.st_ctim.tv_sec < options_.settled_s;
    return is_told ? fmt::format("{}.{} {}", facts_.st_ctim.tv_sec, facts_.st_ctim.tv_nsec,
                                 facts_.st_ino)
                   : "";
  }

  Status has_changed() {
    if (!options_.is_live) {
      return Error{ErrorCode::io, name_ + " has changed while it was copied"};
    }
    constexpr std::size_t room_for_count = 40;
    if (changed_.size() + name_.size() + room_for_count > changed_files_size_max) {
      ++changed_unnamed_;
    } else {
      changed_ += (changed_.empty() ? "" : ", ") + name_;
    }
    return {};
  }

  // In a second entry for the top directory.
  Status name_changed_files(const Descriptor& top) {
    if (changed_unnamed_ != 0) {
      changed_ += fmt::format("{}{} more", changed_.empty() ? "" : " and ", changed_unnamed_);
    }
    if (changed_.empty() || !options_.names_changed_files) {
      return {};
    }
    std::ranges::replace_if(
        changed_, [](char c) { return c < ' ' || c > '~'; }, '?');
    name_ = ".";
    if (::fstat(top.get(), &facts_) != 0) {
      return machine::last_error(name_);
    }
    SYNOD_TRY_ASSIGN(const ArchiveEntry entry, describe(top));
    return write_header(entry.get(), changed_);
  }

  Status begin() {
    archive* out = writer_.get();
    archive_read_disk_set_behavior(disk_.get(),
                                   ARCHIVE_READDISK_NO_FFLAGS | ARCHIVE_READDISK_NO_SPARSE);
    archive_entry_linkresolver_set_strategy(links_.get(), ARCHIVE_FORMAT_TAR_PAX_INTERCHANGE);
    archive_write_set_format_pax(out);
    archive_write_set_bytes_per_block(out, 0);
    // Names are bytes, in no character set. Attributes are written as GNU tar reads them.
    SYNOD_TRY(checked(archive_write_set_options(out, "hdrcharset=BINARY,xattrheader=SCHILY"), out));
    const auto append = [](archive*, void* owner, const void* bytes, std::size_t size) {
      auto& self = *static_cast<DirectoryArchive*>(owner);
      if (self.is_abandoned_) {
        return la_ssize_t{ARCHIVE_FATAL};
      }
      self.piece_.append(static_cast<const char*>(bytes), size);
      return static_cast<la_ssize_t>(size);
    };
    SYNOD_TRY(checked(archive_write_open(out, this, nullptr, append, nullptr), out));
    Descriptor top(::open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!top.is_open() || ::fstat(top.get(), &facts_) != 0) {
      return machine::last_error(name_);
    }
    device_ = facts_.st_dev;
    SYNOD_TRY(sink_.begin(name_, ""));
    return add_directory(std::move(top));
  }

  Status add_next() {
    OpenDirectory& parent = open_.back();
    if (parent.left.empty()) {
      SYNOD_TRY(open_.size() == 1 ? name_changed_files(parent.descriptor) : Status());
      open_.pop_back();
      return {};
    }
    const std::string own = std::move(parent.left.back());
    const int at = parent.descriptor.get();
    parent.left.pop_back();
    name_ = parent.name + own;
    if (::fstatat(at, own.c_str(), &facts_, AT_SYMLINK_NOFOLLOW) != 0) {
      return errno == ENOENT ? has_changed() : machine::last_error(name_);
    }
    if (open_.size() == 1 && is_set_aside(at, own, facts_)) {
      return {};
    }
    const mode_t type = facts_.st_mode & S_IFMT;
    SYNOD_TRY_ASSIGN(const bool is_wanted, sink_.begin(name_, stamp()));
    if (type == S_IFSOCK || !is_wanted) {
      return {};
    }
    if (type != S_IFREG && type != S_IFDIR) {
      const auto entry = describe(fmt::format("/proc/self/fd/{}/{}", at, own), -1);
      // A link may have been replaced since.
      return entry ? write_header(entry->get()) : options_.is_live ? Status() : entry.error();
    }
    Descriptor opened(
        ::openat(at, own.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
    if (!opened.is_open() || ::fstat(opened.get(), &facts_) != 0) {
      return errno == ENOENT || errno == ELOOP ? has_changed() : machine::last_error(name_);
    }
    return S_ISDIR(facts_.st_mode)   ? add_directory(std::move(opened))
           : S_ISREG(facts_.st_mode) ? add_file(opened)
                                     : has_changed();
  }

  // Without the access time, the header of an unchanged file stays the same.
  Result<ArchiveEntry> describe(const std::string& source, int descriptor) {
    ArchiveEntry entry(archive_entry_new(), archive_entry_free);
    archive_entry_copy_pathname(entry.get(), name_.c_str());
    archive_entry_copy_sourcepath(entry.get(), source.c_str());
    SYNOD_TRY(
        checked(archive_read_disk_entry_from_file(disk_.get(), entry.get(), descriptor, &facts_),
                disk_.get()));
    archive_entry_unset_atime(entry.get());
    return entry;
  }

  Result<ArchiveEntry> describe(const Descriptor& opened) {
    return describe(fmt::format("/proc/self/fd/{}", opened.get()), opened.get());
  }

  Status write_header(archive_entry* entry, const std::string& changed_files = "") {
    archive_entry* deferred = nullptr;  // only other formats defer any
    archive_entry_linkify(links_.get(), &entry, &deferred);
    auto names = replace_attribute_names(entry);
    // GNU tar takes names as bytes anyway, and warns of this keyword for each file.
    names["hdrcharset"] = "comment=..";
    if (!changed_files.empty()) {
      archive_entry_xattr_add_entry(entry, "~~", changed_files.data(), changed_files.size());
      names["SCHILY.xattr.~~"] = changed_files_keyword;
    }
    SYNOD_TRY(checked(archive_write_header(writer_.get(), entry), writer_.get()));
    replace_keywords(names, &piece_);
    return {};
  }

  Status add_directory(Descriptor opened) {
    SYNOD_TRY_ASSIGN(const ArchiveEntry entry, describe(opened));
    SYNOD_TRY(write_header(entry.get()));
    OpenDirectory directory{std::move(opened), name_ + "/"};
    if (!is_kernel_file_system(directory.descriptor.get())) {
      const std::string path = fmt::format("/proc/self/fd/{}", directory.descriptor.get());
      SYNOD_TRY_ASSIGN(directory.left, machine::make_disk()->list(path).transform_error(
                                           std::bind_front(with_context, name_)));
      std::ranges::reverse(directory.left);
    }
    open_.push_back(std::move(directory));
    return {};
  }

  Status add_file(const Descriptor& file) {
    SYNOD_TRY_ASSIGN(const ArchiveEntry entry, describe(file));
    std::vector<FileExtent> extents = may_be_sparse(name_)
                                          ? extents_of(file.get(), facts_)
                                          : std::vector<FileExtent>{{0, facts_.st_size}};
    if (extents.empty()) {
      extents.push_back({0, 0});
    }
    if (extents.front().end - extents.front().begin < facts_.st_size) {
      for (const FileExtent& one : extents) {
        archive_entry_sparse_add_entry(entry.get(), one.begin, one.end - one.begin);
      }
    }
    SYNOD_TRY(write_header(entry.get()));
    if (archive_entry_hardlink(entry.get()) != nullptr) {
      return {};
    }
    off_t at = 0;
    for (const FileExtent& one : extents) {
      SYNOD_TRY(copy_content(-1, {at, one.begin}));
      SYNOD_TRY(copy_content(file.get(), one));
      at = one.end;
    }
    SYNOD_TRY(copy_content(-1, {at, facts_.st_size}));
    struct stat now {};
    const bool is_same = ::fstat(file.get(), &now) == 0 && now.st_size == facts_.st_size &&
                         now.st_ctim.tv_sec == facts_.st_ctim.tv_sec &&
                         now.st_ctim.tv_nsec == facts_.st_ctim.tv_nsec;
    return is_same ? Status() : has_changed();
  }

  // The writer takes the holes too, and does not look at their bytes. Their `file` is -1.
  Status copy_content(int file, FileExtent left) {
    while (left.begin < left.end) {
      auto size = static_cast<std::size_t>(std::min(left.end - left.begin, archive_block_size));
      if (file >= 0) {
        const ssize_t got = ::pread(file, buffer_.data(), size, left.begin);
        if (got < 0) {
          return machine::last_error(name_);
        }
        size = got > 0 ? static_cast<std::size_t>(got) : size;
        std::fill_n(buffer_.begin(), got > 0 ? 0 : size, '\0');  // it has shrunk
      }
      left.begin += static_cast<off_t>(size);
      SYNOD_TRY(pass_block());
      SYNOD_TRY(checked(archive_write_data(writer_.get(), buffer_.data(), size), writer_.get()));
    }
    return {};
  }

  const ArchiveOptions options_;
  const EntrySink& sink_;
  Bytes piece_;
  bool is_abandoned_ = false;
  Bytes buffer_ = Bytes(archive_block_size, '\0');
  std::unique_ptr<archive, decltype(&archive_write_free)> writer_{archive_write_new(),
                                                                  archive_write_free};
  std::unique_ptr<archive, decltype(&archive_read_free)> disk_{archive_read_disk_new(),
                                                               archive_read_free};
  std::unique_ptr<archive_entry_linkresolver, decltype(&archive_entry_linkresolver_free)> links_{
      archive_entry_linkresolver_new(), archive_entry_linkresolver_free};
  dev_t device_ = 0;  // of the top directory
  std::vector<OpenDirectory> open_;
  std::string name_ = ".";  // of the current entry
  struct stat facts_ {};
  std::string changed_;  // the names of the first such files
  std::size_t changed_unnamed_ = 0;
};

}  // namespace

Archiver directory_archiver(const ArchiveOptions& options) {
  return [options](const EntrySink& sink) { return DirectoryArchive(options, sink).write(); };
}

}  // namespace synod::cli
