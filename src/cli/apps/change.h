// Changes of an app while it serves, followed to their end.
#pragma once

#include <string>
#include <string_view>

#include "cli/client/session.h"
#include "platform/base/instant.h"
#include "platform/json/value.h"

namespace synod::cli {

struct ChangeOptions {
  std::string command;  // for messages: "apply"
  Duration limit;       // zero: wait for as long as it takes
};

// Prints each step of the change of an app until it is through or a new instance failed. `before`:
// the newest note from before it. The exit code.
int follow_change(Session& session, const Target& target, const ChangeOptions& options,
                  const std::string& name, std::int64_t before);

// Whether the note of an end says nothing of the app: its agent is gone or drained, its launch was
// lost, or somebody ended that task.
bool is_end_from_outside(std::string_view text);

// Sends `fields` of the app, and follows.
int change_app(Session& session, const Target& target, const ChangeOptions& options,
               const std::string& name, const json::Value& fields);

// The newest note of what happened to the app so far; 0 if it is not there yet.
std::int64_t newest_note_of(Session& session, const Target& target, const std::string& name);

}  // namespace synod::cli
