// The passwd entry of a task without an image whose user is only a number, as a namespace's is.
// Java, and so Spark and Hadoop, do not start without one.
#pragma once

#include <string>

namespace synod::cli {

// For an executor with mounts of its own (task_resolver.h), while it has one thread. The copy of
// /etc/passwd is made in `directory`. The task runs even if this fails.
void add_task_account(const std::string& user, const std::string& home,
                      const std::string& directory);

}  // namespace synod::cli
