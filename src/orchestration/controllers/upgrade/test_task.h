// The task by which a node proves that its release works. It is an ordinary app, which runs once on
// that node, and exits with 0 once it has reached itself by its name and through an ingress.
//
// Source  docs/decisions/nodes.md.
// Purity  Functions of their arguments.
#pragma once

#include <optional>
#include <string>

#include "platform/http/router.h"

namespace synod::upgrade {

inline constexpr int test_service_port = 5059;

struct TestTask {
  std::string host;  // the node's address
  std::string agent_id;
  std::string ingress;  // HOST:PORT

  std::string app_name() const;
  // In DNS, and at the ingress. No CA is asked for a certificate of such a host.
  std::string host_name() const;
};

// For a master's own socket. `verb` is start, show or end; nullopt if it is another.
std::optional<http::Request> request_for(const TestTask& task, std::string_view verb);

}  // namespace synod::upgrade
