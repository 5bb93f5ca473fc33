#include "server/config/secrets_key.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "platform/access/digest.h"
#include "server/config/content.h"
#include "server/config/secret_file.h"

namespace synod::cli {
namespace {

constexpr std::string_view rotation_mark = "# rotation in progress since ";

std::string first_key_in(const std::string& text) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (!line.empty() && line.front() != '#') {
      return line;
    }
  }
  return "";
}

// Whose the file is, if it is ours to replace.
Status replace(const std::string& path, const std::string& text) {
  struct stat facts {};
  const bool is_there = ::stat(path.c_str(), &facts) == 0;
  SYNOD_TRY(write_secret(path, text));
  if (is_there && ::chown(path.c_str(), facts.st_uid, facts.st_gid) != 0) {
    return Error{ErrorCode::io, path + " cannot be given back to its owner"};
  }
  return {};
}

Result<std::string> new_key() {
  Bytes key(access::cipher_key_size_bytes, '\0');
  std::ifstream chance("/dev/urandom", std::ios::binary);
  chance.read(key.data(), static_cast<std::streamsize>(key.size()));
  return chance ? Result<std::string>(access::to_hex(key))
                : Result<std::string>(Error{ErrorCode::io, "/dev/urandom cannot be read"});
}

}  // namespace

Result<access::SecretKeys> read_secrets_key(const std::string& path) {
  constexpr mode_t others = 077;
  struct stat facts {};
  if (::stat(path.c_str(), &facts) == 0 && (facts.st_mode & others) != 0) {
    return Error{ErrorCode::permission_denied, path + " can be read by others: chmod 600 " + path};
  }
  SYNOD_TRY_ASSIGN(const std::string text, read_content(path));
  auto keys = access::secret_keys_from(text);
  return keys ? std::move(keys) : with_context(path, keys.error());
}

Status make_secrets_key(const std::string& path, const std::string& user) {
  std::error_code error;
  if (std::filesystem::exists(path, error)) {
    return {};
  }
  SYNOD_TRY_ASSIGN(const std::string key, new_key());
  return write_secret(path, key, user);
}

Bytes joined_secrets_key(const std::string& super) {
  return access::key_of_password(super, "secrets");
}

Status put_joined_secrets_key(const std::string& path, const std::string& super,
                              const std::string& user) {
  const std::string key = access::to_hex(joined_secrets_key(super));
  const auto there = read_content(path);
  const std::string text = there ? *there : "";
  return text.contains(key) ? Status()  // perhaps another one was put before it since
                            : write_secret(path, key + (text.empty() ? "" : "\n" + text), user);
}

Status add_secrets_key(const std::string& path, const std::string& when) {
  SYNOD_TRY_ASSIGN(std::string text, read_content(path));
  while (text.ends_with('\n')) {
    text.pop_back();
  }
  SYNOD_TRY_ASSIGN(const std::string key, new_key());
  return replace(path, key + "\n" + text + "\n" + std::string(rotation_mark) + when);
}

std::string rotation_started(const std::string& path) {
  std::istringstream lines(read_content(path).value_or(""));
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(rotation_mark)) {
      return line.substr(rotation_mark.size());
    }
  }
  return "";
}

Status drop_former_keys(const std::string& path) {
  SYNOD_TRY_ASSIGN(const std::string text, read_content(path));
  return replace(path, first_key_in(text));
}

std::string folder_in_memory(const std::string& work_dir, bool is_root) {
  // Several agents of a machine have a folder each.
  const std::string own = "/synod-" + access::to_hex(access::sha256(work_dir)).substr(0, 12);
  for (const std::string place : {"/run", "/dev/shm"}) {
    std::ifstream mounts("/proc/self/mounts");
    for (std::string line; std::getline(mounts, line);) {
      std::istringstream words(line);
      std::string device;
      std::string target;
      std::string type;
      words >> device >> target >> type;
      if (target == place && type == "tmpfs" && (is_root || place != "/run")) {
        return place + own;
      }
    }
  }
  return "";
}

}  // namespace synod::cli
