// /synod/v1/applies: the scheduler carries an apply out, and the command displays it.
#pragma once

#include <string>
#include <vector>

#include "cli/apps/change.h"
#include "cli/apps/documents.h"

namespace synod::cli {

// No app's name has a colon.
inline bool names_apply(const std::string& word) { return word.starts_with("apply:"); }

// `rest`: "" or "/ID".
Result<json::Value> call_applies(Session& session, const Target& target, const char* method,
                                 const std::string& rest, const json::Value& body = {});

// Until it has ended or awaits a promotion. `steps`: what each step has. `kept`: what has left the
// set and is known to stay; null if nothing has left it. The exit code.
int follow_apply(Session& session, const Target& target, const ChangeOptions& options,
                 const std::string& id, const std::vector<std::vector<Spec>>& steps,
                 const json::Value& kept);

int cancel_apply(const ChangeOptions& options, const std::string& id);

// " done: a, b" and " not changed: c", of an apply that has not succeeded.
std::string progress_lines(const json::Value& apply);
void print_pruned(Session& session, const Target& target, const json::Value& pruned, bool as_json);

}  // namespace synod::cli
