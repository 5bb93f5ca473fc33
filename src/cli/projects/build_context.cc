#include "cli/projects/build_context.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <vector>

#include "platform/access/digest.h"

namespace synod::cli {
namespace {

namespace fs = std::filesystem;

std::vector<fs::path> sorted_entries(const fs::path& directory, std::error_code& error) {
  std::vector<fs::path> paths;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    paths.push_back(it->path());
  }
  std::ranges::sort(paths);
  return paths;
}

class ContextCopier {
 public:
  ContextCopier(const ContextCopy& copy, const compose::IgnoreRules& rules)
      : copy_(copy), rules_(rules) {}

  // `name` is relative to the context. An excluded directory stays only if something in it does.
  Status copy_directory(const fs::path& name, bool is_excluded) const {
    const fs::path from = copy_.from / name;
    const fs::path to = copy_.to / name;
    std::error_code error;
    const std::vector<fs::path> entries = sorted_entries(from, error);
    if (error) {
      return is_excluded ? Status() : failure(from, error);
    }
    fs::create_directory(to, error);
    for (auto entry = entries.begin(); entry != entries.end() && !error; ++entry) {
      SYNOD_TRY(copy_entry(name / entry->filename()));
    }
    if (!error && is_excluded && fs::is_empty(to, error)) {
      fs::remove(to, error);
    } else if (!error) {
      fs::last_write_time(to, fs::last_write_time(from, error), error);
      fs::permissions(to, fs::status(from, error).permissions(), error);
    }
    return error ? failure(from, error) : Status();
  }

 private:
  Status copy_entry(const fs::path& name) const {
    const fs::path from = copy_.from / name;
    const fs::path to = copy_.to / name;
    std::error_code error;
    const fs::file_status status = fs::symlink_status(from, error);
    const bool is_excluded = rules_.excludes(name.string());
    if (fs::is_directory(status)) {
      // `synod up` keeps its keys and data in the working directory, which is often the context.
      const bool is_ours = name == ".synod" || fs::equivalent(from, copy_.hidden, error);
      return is_ours || (is_excluded && !rules_.may_keep_below(name.string()))
                 ? Status()
                 : copy_directory(name, is_excluded);
    }
    if (is_excluded) {
      return {};
    }
    if (fs::is_symlink(status)) {
      fs::copy_symlink(from, to, error);
    } else if (fs::is_regular_file(status)) {
      if (copy_.may_link) {
        fs::create_hard_link(from, to, error);
      }
      if ((!copy_.may_link || error) && fs::copy_file(from, to, error)) {
        fs::last_write_time(to, fs::last_write_time(from, error), error);
      }
    }
    return error ? failure(from, error) : Status();
  }

  static Status failure(const fs::path& path, const std::error_code& error) {
    return Error{ErrorCode::io,
                 fmt::format("{} cannot be given to the build: {}. If it is not needed, list it in "
                             ".dockerignore",
                             path.string(), error.message())};
  }

  const ContextCopy& copy_;
  const compose::IgnoreRules& rules_;
};

void add_to_digest(const fs::path& path, Bytes* digest) {
  const auto add = [digest](std::string_view piece) {
    *digest = access::sha256(digest->append(piece));
  };
  std::error_code error;
  const fs::file_status status = fs::symlink_status(path, error);
  add(fmt::format("{} {:o}", static_cast<int>(status.type()),
                  static_cast<unsigned>(status.permissions())));
  if (fs::is_symlink(status)) {
    add(fs::read_symlink(path, error).string());
  } else if (fs::is_directory(status)) {
    for (const fs::path& entry : sorted_entries(path, error)) {
      add(entry.filename().string());
      add_to_digest(entry, digest);
    }
  } else if (fs::is_regular_file(status)) {
    std::ifstream file(path, std::ios::binary);
    std::string piece(1 << 16, '\0');
    while (file.read(piece.data(), std::ssize(piece)).gcount() > 0) {
      add(std::string_view(piece).substr(0, static_cast<std::size_t>(file.gcount())));
    }
  }
  add("");
}

}  // namespace

Status copy_context(const ContextCopy& copy, const compose::IgnoreRules& rules) {
  return ContextCopier(copy, rules).copy_directory("", false);
}

std::string digest_of_tree(const std::string& root, const std::string& path) {
  std::error_code error;
  Bytes digest;
  const std::string top = fs::weakly_canonical(root, error);
  add_to_digest(fs::weakly_canonical(top + path, error) == top + path ? top + path : top, &digest);
  return digest_of_text(digest);
}

std::string digest_of_text(const std::string& text) {
  const Bytes digest = access::sha256(text);
  return fmt::format("{:02x}",
                     fmt::join(std::vector<std::uint8_t>(digest.begin(), digest.end()), ""));
}

void remove_tree(const std::string& path) {
  std::error_code error;
  for (fs::recursive_directory_iterator it(path, error), end; it != end; it.increment(error)) {
    if (fs::is_directory(it->symlink_status(error))) {
      fs::permissions(it->path(), fs::perms::owner_all, error);
    }
  }
  fs::remove_all(path, error);
}

}  // namespace synod::cli
