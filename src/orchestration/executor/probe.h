// One question to a task: a command, a request or a connection.
//
// Source   Mesos 1.11, checks/checker_process.cpp.
// Memory   Destroying a Probe abandons the question, and ends the command if it was one. No answer
//          follows.
// Threads  Confined to its Lane; the answer comes on a later turn, once.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "platform/ports/disk.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/processes.h"

namespace synod::executor {

struct Answer {
  bool passed = false;  // exit status 0, an HTTP status from 200 to 399, a connection
  // The exit status, the HTTP status, 1 or 0 for a connection; nothing if there was no answer.
  std::optional<int> value;
  std::string words;  // "exit status 3", "HTTP status 503", "refused: ..."
};

class Probe {
 public:
  virtual ~Probe() = default;
};

using Answered = std::function<void(const Answer&)>;
// Asks once more.
using Ask = std::function<std::unique_ptr<Probe>(Answered)>;

// Always passes.
Ask ask_nothing(ports::Lane& lane);

Ask ask_by_tcp(ports::Lane& lane, ports::Network& network, const ports::Address& to);

struct HttpQuestion {
  ports::Address to;
  bool tls = false;  // any certificate will do
  std::string path = "/";
};

// Redirects are followed as long as they stay with the task; one to another host is its answer.
Ask ask_by_http(ports::Lane& lane, ports::Network& network, const HttpQuestion& question);

// `end` ends a command that nobody waits for any more; without it its session is killed.
using EndCommand = std::function<void(ports::ProcessId)>;
Ask ask_by_command(ports::Lane& lane, ports::Processes& processes, const ports::ProcessSpec& spec,
                   EndCommand end = {});

}  // namespace synod::executor
