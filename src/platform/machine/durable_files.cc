#include "platform/machine/durable_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "platform/machine/posix/descriptor.h"

namespace synod::machine {
namespace {

Status rename_with_flag(const std::string& from, const std::string& to, unsigned flag) {
  if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), flag) == 0) {
    return {};
  }
  return errno == EINVAL || errno == ENOSYS
             ? Error{ErrorCode::unsupported, to + ": its file system lacks this kind of rename"}
             : last_error(to);
}

}  // namespace

Status flush_path(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  // EINVAL: the file system has nothing to flush.
  return file.is_open() && (::fsync(file.get()) == 0 || errno == EINVAL)
             ? Status()
             : Status(last_error("flush " + path));
}

Status flush_name(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return flush_path(slash == std::string::npos ? "." : path.substr(0, slash + 1));
}

Status publish_file(const std::string& from, const std::string& to) {
  SYNOD_TRY(flush_path(from));
  return ::rename(from.c_str(), to.c_str()) == 0 ? flush_name(to) : Status(last_error(to));
}

Status publish_new_file(const std::string& from, const std::string& to) {
  SYNOD_TRY(flush_path(from));
  const Status renamed = rename_with_flag(from, to, RENAME_NOREPLACE);
  if (!renamed && renamed.error().code == ErrorCode::unsupported) {
    return ::access(to.c_str(), F_OK) == 0 ? Status(error_of(EEXIST, to)) : publish_file(from, to);
  }
  return renamed ? flush_name(to) : renamed;
}

Status exchange_paths(const std::string& one, const std::string& other) {
  return rename_with_flag(one, other, RENAME_EXCHANGE);
}

}  // namespace synod::machine
