// Whether a task may be on its machine what it wishes to be there, by the limits of its place.
//
// Source  platform/access/limits.h.
// Purity  Functions of their arguments.
#pragma once

#include <optional>
#include <string>

#include "orchestration/containerizer/container.h"
#include "platform/access/limits.h"

namespace synod::containerizer {

// `user`: whom it names to run as; "": nobody. `container`: nullptr: it has none. The answer is a
// sentence that says what is missing and who can help.
std::optional<std::string> why_beyond(const access::Walls& walls, const std::string& user,
                                      const Container* container);

// Whether it runs in a user namespace.
Container::Userns userns_within(const access::Walls& walls, const std::string& user,
                                const Container& container);

// Whom it runs as: "" where its image may say it.
std::string user_within(const access::Walls& walls, const std::string& user,
                        const Container* container);

}  // namespace synod::containerizer
