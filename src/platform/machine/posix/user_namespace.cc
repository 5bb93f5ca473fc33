#include "platform/machine/posix/user_namespace.h"

#include <fcntl.h>
#include <linux/mount.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <bit>
#include <cerrno>
#include <csignal>

#include "platform/machine/posix/descriptor.h"
#include "platform/machine/posix/mounts.h"

namespace synod::machine {
namespace {

// The first process of new namespaces. It exits when `stay` is closed with nothing written.
struct NamespaceHolder {
  pid_t pid = 0;
  Descriptor stay;

  std::string file(const char* name) const { return "/proc/" + std::to_string(pid) + "/" + name; }
};

// It sees the host's files. Because it is not dumpable and never calls exec, no capability in the
// namespace lets the container trace it or follow its links in /proc.
[[noreturn]] void hold_namespaces(int stay) {
  char byte = 0;
  if (::read(stay, &byte, 1) != 1 || ::prctl(PR_SET_DUMPABLE, 0) != 0 || ::setsid() < 0 ||
      ::signal(SIGCHLD, SIG_IGN) == SIG_ERR) {
    ::_exit(0);
  }
  ::syscall(SYS_close_range, 0U, ~0U, 0U);
  while (true) {
    ::pause();
  }
}

Status write_id_map(const std::string& path, std::uint32_t root, std::uint32_t base) {
  const std::string text = "0 " + std::to_string(root) + " 1\n1 " + std::to_string(base + 1) + " " +
                           std::to_string(UserNamespaceIds::count - 1) + "\n";
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  return file.is_open() && ::write(file.get(), text.data(), text.size()) > 0
             ? Status()
             : Status(last_error("map the IDs of a user namespace"));
}

Result<NamespaceHolder> make_namespaces(const UserNamespaceIds& ids) {
  SYNOD_TRY_ASSIGN(Pipe stay, make_pipe());
  const auto pid = static_cast<pid_t>(
      ::syscall(SYS_clone, CLONE_NEWUSER | CLONE_NEWPID | SIGCHLD, 0L, 0L, 0L, 0L));
  if (pid < 0) {
    return last_error("create a user namespace (see the sysctl user.max_user_namespaces)");
  }
  if (pid == 0) {
    stay.write_end.reset();
    hold_namespaces(stay.read_end.get());
  }
  NamespaceHolder holder{pid, std::move(stay.write_end)};
  SYNOD_TRY(write_id_map(holder.file("uid_map"), ids.uid, ids.base));
  SYNOD_TRY(write_id_map(holder.file("gid_map"), ids.gid, ids.base));
  return holder;
}

// As the kernel passes it.
struct AccessAcl {
  static constexpr std::size_t users_max = 400;  // fit into a block of ext4
  posix_acl_xattr_header header{POSIX_ACL_XATTR_VERSION};
  std::array<posix_acl_xattr_entry, users_max + 4> entries{};
};
static_assert(std::endian::native == std::endian::little);

}  // namespace

Status mount_idmapped(const UserNamespaceIds& ids, const std::vector<std::string>& directories) {
  SYNOD_TRY_ASSIGN(NamespaceHolder holder, make_namespaces(ids));
  const Descriptor users(::open(holder.file("ns/user").c_str(), O_RDONLY | O_CLOEXEC));
  holder.stay.reset();
  ::waitpid(holder.pid, nullptr, 0);
  mount_attr attributes{};
  attributes.attr_set = MOUNT_ATTR_IDMAP | MOUNT_ATTR_RDONLY;
  attributes.userns_fd = static_cast<std::uint64_t>(users.get());
  for (const std::string& directory : directories) {
    const Descriptor tree(static_cast<int>(::syscall(SYS_open_tree, AT_FDCWD, directory.c_str(),
                                                     OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC)));
    if (!tree.is_open() ||
        ::syscall(SYS_mount_setattr, tree.get(), "", AT_EMPTY_PATH, &attributes,
                  sizeof(attributes)) != 0 ||
        ::syscall(SYS_move_mount, tree.get(), "", AT_FDCWD, directory.c_str(),
                  MOVE_MOUNT_F_EMPTY_PATH) != 0) {
      return last_error("make an idmapped mount");
    }
  }
  return {};
}

Status start_namespace_init(const UserNamespaceIds& ids, const std::string& user_file,
                            const std::string& pid_file) {
  SYNOD_TRY_ASSIGN(const NamespaceHolder holder, make_namespaces(ids));
  SYNOD_TRY(bind_file(holder.file("ns/user"), user_file));
  SYNOD_TRY(bind_file(holder.file("ns/pid"), pid_file));
  return ::write(holder.stay.get(), "1", 1) == 1 ? Status() : Status(last_error("start init"));
}

Status share_directory(const UserNamespaceIds& ids, std::set<std::uint32_t> users,
                       const std::string& directory) {
  constexpr char attribute[] = "system.posix_acl_access";
  struct stat status {};
  if (::stat(directory.c_str(), &status) != 0) {
    return last_error(directory);
  }
  const auto is_mapped = [&ids](std::uint32_t id) {
    return id == ids.uid || id - ids.base < UserNamespaceIds::count;
  };
  if (!S_ISDIR(status.st_mode) || !is_mapped(status.st_uid)) {
    return {};
  }
  AccessAcl acl;
  ::getxattr(directory.c_str(), attribute, &acl, sizeof(acl));  // without one it stays empty
  mode_t of_group = status.st_mode >> 3;
  for (const posix_acl_xattr_entry& entry : acl.entries) {
    if (entry.e_tag == ACL_USER && is_mapped(entry.e_id) && users.size() < AccessAcl::users_max) {
      users.insert(entry.e_id);
    } else if (entry.e_tag == ACL_GROUP_OBJ) {
      of_group = entry.e_perm;
    }
  }
  if (users.size() > AccessAcl::users_max) {
    return Error{ErrorCode::too_large, "too many users for an ACL"};
  }
  std::size_t count = 0;
  const auto add = [&](std::uint16_t tag, mode_t mode, std::uint32_t id = ~0U) {
    acl.entries.at(count++) = {tag, static_cast<std::uint16_t>(mode & 7), id};
  };
  add(ACL_USER_OBJ, status.st_mode >> 6);
  for (const std::uint32_t user : users) {
    add(ACL_USER, 7, user);
  }
  add(ACL_GROUP_OBJ, of_group);
  add(ACL_MASK, status.st_mode >> 3 | status.st_mode);
  add(ACL_OTHER, 0);
  const std::size_t size = sizeof(acl.header) + count * sizeof(posix_acl_xattr_entry);
  return ::setxattr(directory.c_str(), attribute, &acl, size, 0) == 0 ||
                 (errno == ENOTSUP && ::chmod(directory.c_str(), status.st_mode & 07770) == 0)
             ? Status()
             : Status(last_error("set the ACL of " + directory));
}

}  // namespace synod::machine
