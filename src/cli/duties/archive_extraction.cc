#include "cli/duties/archive_extraction.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <map>
#include <memory>
#include <ranges>
#include <string>
#include <vector>

#include "platform/base/bytes.h"
#include "platform/base/text/strings.h"
#include "platform/machine/posix/descriptor.h"

namespace synod::cli {
namespace {

using OwnedEntry = std::unique_ptr<archive_entry, decltype(&archive_entry_free)>;

constexpr std::size_t extracted_block_size = 262'144;

// Beyond PATH_MAX, libarchive makes no hard links, and sets owners and modes by a wrong path.
bool has_long_path(archive_entry* entry) {
  return std::ranges::any_of(
      std::array{archive_entry_pathname(entry), archive_entry_hardlink(entry)},
      [](const char* path) { return path != nullptr && std::strlen(path) >= PATH_MAX; });
}

struct NameInDirectory {
  machine::Descriptor directory;
  std::string name;
};

// Below the current directory, without following a link.
Result<NameInDirectory> open_parent_of(std::string_view path) {
  NameInDirectory found{machine::Descriptor(::open(".", O_PATH | O_CLOEXEC)), "."};
  for (const std::string_view part : text::fields(path, "/")) {
    if (part == "..") {
      return Error{ErrorCode::invalid_argument, fmt::format("{} contains ..", path)};
    }
    const int below = ::openat(found.directory.get(), found.name.c_str(),
                               O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (below < 0) {
      return machine::last_error(std::string(path));
    }
    found = {machine::Descriptor(below), std::string(part)};
  }
  return found;
}

// GNU tar escapes % and = in these names, and libarchive does not decode them.
std::string decoded_attribute_name(std::string_view name) {
  std::string decoded;
  while (!name.empty()) {
    const bool is_escape = name.starts_with("%25") || name.starts_with("%3D");
    decoded += name.starts_with("%3D") ? '=' : name.front();
    name.remove_prefix(is_escape ? 3 : 1);
  }
  return decoded;
}

// As GNU tar, for the archives that users import.
std::string relative_name(const char* name) {
  const std::string whole = name == nullptr ? "" : name;
  return "./" + whole.substr(std::min(whole.find_first_not_of('/'), whole.size()));
}

class Extractor {
 public:
  explicit Extractor(Extraction how) : how_(how) {}

  Status run(int descriptor) {
    archive* in = reader_.get();
    archive_read_support_format_tar(in);
    // A live copy by GNU tar can have a stray block of zeros, and further files behind it.
    SYNOD_TRY(checked(archive_read_set_options(in, "read_concatenated_archives"), in));
    SYNOD_TRY(checked(archive_read_open_fd(in, descriptor, extracted_block_size), in));
    open_writer();
    OwnedEntry top(nullptr, archive_entry_free);
    for (archive_entry* entry = nullptr;;) {
      const int code = archive_read_next_header(in, &entry);
      if (code == ARCHIVE_EOF) {
        break;
      }
      // A name that is not ASCII keeps its bytes.
      SYNOD_TRY(checked(code, in, "converted"));
      prepare(entry);
      const auto type = archive_entry_filetype(entry);
      if (type == AE_IFDIR && name_.find_first_not_of("./") == std::string::npos &&
          !name_.contains("..")) {
        top.reset(archive_entry_clone(entry));
      } else if (how_ == Extraction::trusted || (type != AE_IFBLK && type != AE_IFCHR)) {
        SYNOD_TRY(has_long_path(entry) ? write_at_long_path(entry) : write(entry));
      }
    }
    SYNOD_TRY(checked(archive_write_close(writer_.get()), writer_.get()));
    for (const OwnedEntry& directory : deep_directories_ | std::views::reverse) {
      SYNOD_TRY(write_from_parent(directory.get()));
    }
    // Last, or its owner could enter it and plant links while root still writes there.
    name_ = ".";
    return top == nullptr ? Status() : write_alone(top.get());
  }

 private:
  Status write_alone(archive_entry* entry) {
    auto of_tree = std::move(writer_);
    open_writer();
    SYNOD_TRY(write(entry));
    SYNOD_TRY(checked(archive_write_close(writer_.get()), writer_.get()));
    writer_ = std::move(of_tree);
    return {};
  }

  Status write_from_parent(archive_entry* entry) {
    name_ = archive_entry_pathname(entry);
    const machine::Descriptor top(::open(".", O_PATH | O_CLOEXEC));
    SYNOD_TRY_ASSIGN(const NameInDirectory place, open_parent_of(name_));
    archive_entry_copy_pathname(entry, place.name.c_str());
    if (::fchdir(place.directory.get()) != 0) {
      return machine::last_error(name_);
    }
    const Status written = write_alone(entry);
    return ::fchdir(top.get()) == 0 ? written : machine::last_error(name_);
  }

  Status write_at_long_path(archive_entry* entry) {
    const char* other = archive_entry_hardlink(entry);
    if (other == nullptr && archive_entry_filetype(entry) != AE_IFDIR) {
      return write_from_parent(entry);
    }
    SYNOD_TRY_ASSIGN(const NameInDirectory to, open_parent_of(name_));
    if (other == nullptr) {
      deep_directories_.emplace_back(archive_entry_clone(entry), archive_entry_free);
      return ::mkdirat(to.directory.get(), to.name.c_str(), S_IRWXU) == 0 || errno == EEXIST
                 ? Status()
                 : machine::last_error(name_);
    }
    SYNOD_TRY_ASSIGN(const NameInDirectory from, open_parent_of(other));
    const int linked =
        ::linkat(from.directory.get(), from.name.c_str(), to.directory.get(), to.name.c_str(), 0);
    return linked == 0 ? Status() : machine::last_error(name_);
  }

  // A warning is an error too, unless it has the words `harmless`.
  Status checked(la_ssize_t code, archive* by, const char* harmless = nullptr) const {
    const char* said = code < 0 ? archive_error_string(by) : nullptr;
    const std::string_view why = said == nullptr ? "not extracted" : said;
    if (code >= 0 || (code == ARCHIVE_WARN && harmless != nullptr && why.contains(harmless))) {
      return {};
    }
    if (by == reader_.get()) {
      return Error{ErrorCode::corrupt,
                   fmt::format("the archive is incomplete or damaged at {}: {}", name_, why)};
    }
    const int number = archive_errno(by);
    return Error{ErrorCode::io,
                 fmt::format("{}: {}{}", name_, why,
                             number > 0 ? ": " + std::generic_category().message(number) : "")};
  }

  void open_writer() {
    int flags = ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_SECURE_SYMLINKS |
                ARCHIVE_EXTRACT_SECURE_NODOTDOT | ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS;
    if (how_ != Extraction::trial) {
      flags |= ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_ACL | ARCHIVE_EXTRACT_XATTR |
               (::geteuid() == 0 ? ARCHIVE_EXTRACT_OWNER : 0);
    }
    writer_.reset(archive_write_disk_new());
    archive_write_disk_set_options(writer_.get(), flags);
    archive_write_disk_set_standard_lookup(writer_.get());  // the ACLs of GNU tar have names
  }

  void prepare(archive_entry* entry) {
    name_ = relative_name(archive_entry_pathname(entry));
    archive_entry_copy_pathname(entry, name_.c_str());
    if (const char* other = archive_entry_hardlink(entry); other != nullptr) {
      archive_entry_copy_hardlink(entry, relative_name(other).c_str());
    }
    name_.erase(0, name_.starts_with("././") ? 2 : 0);
    archive_entry_set_uname(entry, nullptr);
    archive_entry_set_gname(entry, nullptr);
    if (how_ == Extraction::trial) {
      archive_entry_set_perm(entry, S_IRWXU);
    } else if (how_ == Extraction::untrusted && archive_entry_filetype(entry) != AE_IFDIR) {
      archive_entry_set_perm(entry, archive_entry_perm(entry) & ~mode_t{S_ISUID | S_ISGID});
    }
    std::map<std::string, Bytes> attributes;
    const char* key = nullptr;
    const void* value = nullptr;
    std::size_t size = 0;
    for (archive_entry_xattr_reset(entry);
         archive_entry_xattr_next(entry, &key, &value, &size) == ARCHIVE_OK;) {
      attributes[decoded_attribute_name(key)] =
          size == 0 ? Bytes() : Bytes(static_cast<const char*>(value), size);
    }
    archive_entry_xattr_clear(entry);
    for (const auto& [name, bytes] : attributes) {
      if (how_ == Extraction::trusted || name.starts_with("user.")) {
        archive_entry_xattr_add_entry(entry, name.c_str(), bytes.data(), bytes.size());
      }
    }
  }

  Status write(archive_entry* entry) {
    archive* out = writer_.get();
    SYNOD_TRY(checked(archive_write_header(out, entry), out));
    for (bool has_content = archive_entry_size(entry) > 0; has_content;) {
      const void* block = nullptr;
      std::size_t size = 0;
      la_int64_t offset = 0;
      const int code = archive_read_data_block(reader_.get(), &block, &size, &offset);
      has_content = code != ARCHIVE_EOF;
      SYNOD_TRY(checked(code, reader_.get()));
      if (has_content && size != 0 && how_ != Extraction::trial) {
        SYNOD_TRY(checked(archive_write_data_block(out, block, size, offset), out));
      }
    }
    // Not every file system has them.
    return checked(archive_write_finish_entry(out), out, "extended attributes");
  }

  const Extraction how_;
  std::vector<OwnedEntry> deep_directories_;  // which get their owners, modes and times at the end
  std::string name_ = "its start";            // of the current entry
  std::unique_ptr<archive, decltype(&archive_read_free)> reader_{archive_read_new(),
                                                                 archive_read_free};
  std::unique_ptr<archive, decltype(&archive_write_free)> writer_{nullptr, archive_write_free};
};

}  // namespace

Status extract_archive(int descriptor, Extraction how) { return Extractor(how).run(descriptor); }

}  // namespace synod::cli
