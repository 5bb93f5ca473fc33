// Whether an app's label discovery.callers admits a container that calls its virtual IP.
//
// A container with a network of its own is known by its source address, which the table lists for
// its instance. Callers on the machine's network cannot be told apart, and are not checked.
//
// Threads  The Directory's Lane.
#pragma once

#include <set>
#include <string>

#include "network/names/directory.h"

namespace synod::dataplane {

// `machine`: this machine's addresses. False may also mean that the container is too new for the
// table, or that the names of the admitted apps are still being fetched.
bool admits_container(const names::Directory& directory, const names::core::App& app,
                      const std::string& source, const std::set<std::string>& machine);

}  // namespace synod::dataplane
