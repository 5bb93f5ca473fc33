// `-o json` for a command that reports in sentences. These go to standard error, and standard
// output gets one object at the end: {"exit_code", "messages", ...}.
//
// Threads  The main thread only.
#pragma once

#include <string>

#include "platform/json/value.h"

namespace synod::cli {

// Does nothing unless `output` is "json".
void summarize_as(const std::string& output);
// What a script needs next, such as the id of what was created.
void add_to_summary(const std::string& name, json::Value value);
// Returns `exit_code`.
int print_summary(int exit_code);

}  // namespace synod::cli
