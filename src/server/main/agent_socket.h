// `--http_executor_domain_sockets` and `--domain_socket_location` of an agent.
#pragma once

#include <string>

#include "orchestration/agent/model/options.h"
#include "server/config/flags.h"

namespace synod::cli {

struct SocketFlags {
  bool is_wanted = false;
  std::string location;
};

void add_socket_flags(Flags& flags, SocketFlags& given);

// Makes the socket's folder. Precondition: `work_dir` of the options is absolute.
Status complete_socket(const SocketFlags& given, agent::Options& options);

}  // namespace synod::cli
