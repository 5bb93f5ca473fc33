#include "server/dataplane/task_account.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

#include "orchestration/containerizer/images/passwd_entry.h"
#include "platform/machine/posix/descriptor.h"
#include "platform/machine/posix/mounts.h"
#include "platform/machine/posix/proc.h"
#include "platform/machine/posix/user_number.h"
#include "server/config/escaped_output.h"

namespace synod::cli {

void add_task_account(const std::string& user, const std::string& home,
                      const std::string& directory) {
  const auto number = machine::number_of_user(user);
  // NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread
  if (!number || ::getpwuid(*number) != nullptr) {
    return;
  }
  const std::string users = machine::read_kernel_file("/etc/passwd").value_or("");
  const std::string text = containerizer::with_passwd_entry(users, *number, *number, home);
  std::string path = directory + "/passwd.XXXXXX";
  const machine::Descriptor file(::mkostemp(path.data(), O_CLOEXEC));
  const bool is_written =
      !users.empty() && file.is_open() && ::fchmod(file.get(), 0644) == 0 &&
      ::write(file.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size());
  const Status mounted =
      is_written ? machine::bind_file(path, "/etc/passwd") : machine::last_error(path);
  ::unlink(path.c_str());  // the mount keeps it
  if (!mounted) {
    stdio::println(stderr, "synod: warning: the user {} has no passwd entry: {}", user,
                   mounted.error().message);
  }
}

}  // namespace synod::cli
