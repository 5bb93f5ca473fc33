// Commands in a service's containers, with their input and output in files.
#pragma once

#include <string>
#include <vector>

#include "cli/compose/verb.h"
#include "cli/tasks/conversation.h"
#include "platform/machine/posix/descriptor.h"

namespace synod::cli {

// While it exists, one of this process's standard streams is another descriptor.
class Redirection {
 public:
  Redirection(int stream, int to);
  ~Redirection();
  Redirection(const Redirection&) = delete;
  Redirection& operator=(const Redirection&) = delete;

 private:
  const int stream_;
  const machine::Descriptor saved_;
};

// The task IDs of the service's running containers. `index`: only that one; 0: all. not_found if
// there are none.
Result<std::vector<std::string>> running_containers(Session& session,
                                                    const DeployedProject& project,
                                                    const std::string& service, std::int64_t index);

struct Captured {
  int exit = 0;
  std::string output;  // its beginning, with errors
};
Captured capture_in(Session& session, const Target& target, const std::string& task,
                    const ConversationOptions& options);

// The flags that `exec` and `run` share.
struct ProcessFlags {
  std::vector<std::string> variables;
  std::string user;
  std::string directory;
  bool no_terminal = false;
  bool terminal = true;
  bool interactive = true;

  void add_to(Flags& flags);
  // Without a command, user or directory.
  ConversationOptions conversation() const;
};

}  // namespace synod::cli
