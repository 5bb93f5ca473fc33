#include "server/config/secret_file.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "platform/machine/durable_files.h"
#include "server/config/certificates.h"

namespace synod::cli {

std::string read_secret(const std::string& path) {
  std::string line;
  std::ifstream file(path);
  std::getline(file, line);
  return line;
}

Status write_secret(const std::string& path, const std::string& secret, const std::string& user) {
  const std::string fresh = path + ".new";
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), error);
  std::filesystem::remove(fresh, error);
  SYNOD_TRY(write_new_file(fresh, secret + "\n"));
  if (const passwd* entry = user.empty() ? nullptr : ::getpwnam(user.c_str())) {
    if (::chown(fresh.c_str(), entry->pw_uid, entry->pw_gid) != 0) {
      return Error{ErrorCode::io, path + " cannot be assigned to the user " + user};
    }
  }
  return machine::publish_file(fresh, path);
}

Status replace_private_file(const std::string& path, const std::string& text) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(path, error);
  struct stat facts {};
  if (error || ::stat(real.c_str(), &facts) != 0) {
    return Error{ErrorCode::not_found, path + " does not exist"};
  }
  // Several agents may share the file.
  const std::string fresh = real.string() + ".new-" + std::to_string(::getpid());
  std::filesystem::remove(fresh, error);
  Status written = write_new_file(fresh, text);
  if (written && (::chown(fresh.c_str(), facts.st_uid, facts.st_gid) != 0 ||
                  ::chmod(fresh.c_str(), facts.st_mode & 0777) != 0)) {
    written = Error{ErrorCode::permission_denied, path + " cannot keep its owner and mode"};
  }
  written = written ? machine::publish_file(fresh, real) : written;
  std::filesystem::remove(fresh, error);
  return written;
}

Status take_login(zkclient::ConnectString* connect) {
  if (connect->login_path.empty() || !connect->digest.empty()) {
    return {};
  }
  connect->digest = read_secret(connect->login_path);
  return connect->digest.contains(':')
             ? Status()
             : Status(Error{ErrorCode::invalid_argument,
                            connect->login_path + " cannot be read, or holds no user:password"});
}

}  // namespace synod::cli
