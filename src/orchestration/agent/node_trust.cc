// Whom an agent answers: its masters alone while rights are on, and its executors by their tokens.
#include <sstream>

#include "orchestration/agent/node.h"
#include "orchestration/containerizer/paths.h"
#include "orchestration/mesos/internal.h"
#include "platform/access/digest.h"
#include "platform/access/seal.h"
#include "platform/http/message.h"
#include "platform/ports/disk.h"
#include "platform/ports/entropy.h"

namespace synod::agent {

void Node::take_executor_keys(const std::string& kept) {
  std::istringstream lines(kept);
  std::string line;
  if (std::getline(lines, executor_key_) && !executor_key_.empty()) {
    while (std::getline(lines, line)) {
      without_token_.insert(line);
    }
    return;
  }
  ByteWriter key;
  for (int i = 0; i < 4; ++i) {
    key.u64(ports_.lane.entropy().next());
  }
  executor_key_ = access::to_hex(key.bytes());
  std::string text = executor_key_ + "\n";
  for (const auto& [id, process] : core_->unfinished_containers()) {
    without_token_.insert(to_string(id));
    text += to_string(id) + "\n";
  }
  // Before anything is launched: launches wait for the same Lane.
  ports_.journal_lane.post([disk = &ports_.disk, log = &ports_.lane.log(), text,
                            path = containerizer::executor_key_file(options_.work_dir)] {
    if (const Status written = ports::write_file_atomically(*disk, path, text); !written) {
      log->warning("agent", "{}: {}", path, to_string(written.error()));
    }
  });
}

bool Node::is_from_executor(const core::ExecutorKey& key, const http::Request& request) const {
  const auto executor = core_->executors().find(key);
  const bool asks = masters_only_ || options_.asks_executors;
  if (!asks || executor == core_->executors().end() ||
      without_token_.contains(to_string(executor->second.container))) {
    return true;
  }
  constexpr std::string_view bearer = "Bearer ";
  const std::string_view shown = request.headers.get("Authorization");
  return shown.starts_with(bearer) &&
         access::is_same_secret(shown.substr(bearer.size()),
                                access::executor_token(executor_key_, key.framework, key.executor));
}

void Node::take_rights(const mesos::internal::MasterEvent& event) {
  answer_masters_only(event.by_masters_only());
  const std::string open_to = event.has_open_to() ? event.open_to() : access::for_everyone;
  if (open_to == open_to_) {
    return;
  }
  open_to_ = open_to;
  ports_.files_lane.post([disk = &ports_.disk, log = &ports_.lane.log(), open_to,
                          path = containerizer::open_to_file(options_.work_dir)] {
    if (const Status kept = ports::write_file_atomically(*disk, path, open_to); !kept) {
      log->warning("agent", "{}: {}", path, to_string(kept.error()));
    }
  });
}

std::optional<std::string> Node::refuse_outsider(const http::Request& request,
                                                 access::Right right) const {
  const auto who = right <= access::Right::see || options_.tls.enabled()
                       ? std::nullopt
                       : access::outsider(open_to_, request.user);
  return who ? std::optional(access::why_only_see(*who)) : std::nullopt;
}

// It must hold, too, while no master leads, or none has been found yet.
void Node::answer_masters_only(bool only) {
  if (only == masters_only_) {
    return;
  }
  masters_only_ = only;
  ports_.files_lane.post([disk = &ports_.disk, log = &ports_.lane.log(), only,
                          path = containerizer::masters_only_file(options_.work_dir)] {
    const Status kept =
        only ? ports::write_file_atomically(*disk, path, "rights are on\n") : disk->remove(path);
    if (!kept) {
      log->warning("agent", "{}: {}", path, to_string(kept.error()));
    }
  });
}

}  // namespace synod::agent
