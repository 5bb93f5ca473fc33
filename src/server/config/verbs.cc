#include "server/config/verbs.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "platform/base/nearest.h"

namespace synod::cli {
namespace {

UsageError no_such_verb(const CommandInfo& command, const std::vector<std::string>& words) {
  std::vector<std::string> names;
  std::string all;
  for (const VerbInfo& verb : command.verbs) {
    const std::vector<std::string> its = split_words(verb.names);
    names.append_range(its);
    all += (all.empty() ? "" : "|") + its.front();
  }
  const std::string advice = "synod " + first_name(command.names) + " " + all;
  if (words.empty()) {
    return {"a verb is required", advice};
  }
  if (first_name(command.names) == "cluster" && words.front() == "secure") {
    return {
        "`cluster secure` was removed, since every joined cluster is secure. Convert an older "
        "one with release 0.8.0, before you upgrade it",
        advice};
  }
  if (first_name(command.names) == "ensemble" &&
      (words.front() == "adopt" || words.front() == "release")) {
    return {
        "adoption was removed, since a joined cluster replaces its coordinators itself. "
        "Release an adopted ensemble with Synod 0.8.0, before you upgrade",
        advice};
  }
  const auto suggestion = nearest(words.front(), names);
  return {"unknown verb \"" + words.front() + "\"" +
              (suggestion ? "; did you mean \"" + *suggestion + "\"?" : ""),
          advice};
}

}  // namespace

std::optional<UsageError> resolve_verb(const CommandInfo& command,
                                       std::vector<std::string>* words) {
  if (words->empty() && !command.default_verb.empty()) {
    return std::nullopt;
  }
  const VerbInfo* verb = words->empty() ? nullptr : find_verb(command, words->front());
  if (verb == nullptr) {
    return no_such_verb(command, *words);
  }
  const std::string form = "synod " + first_name(command.names) + " " + words->front() +
                           (verb->arguments.empty() ? "" : " ") + std::string(verb->arguments);
  const std::vector<std::string> expected = split_words(verb->arguments);
  const std::size_t given = words->size() - 1;
  if (given < expected.size() &&
      verb->arguments.find('[') > verb->arguments.find(expected[given])) {
    return UsageError{"missing argument " + expected[given], form};
  }
  // What follows `--` is a command line, which its command takes out first.
  const std::size_t most =
      split_words(verb->arguments.substr(0, verb->arguments.find(" [--"))).size();
  const bool repeats = most > 0 && expected[most - 1].contains("...");
  if (given > most && !repeats) {
    return UsageError{"unexpected argument \"" + (*words)[most + 1] + "\"", form};
  }
  words->front() = first_name(verb->names);
  if (words->front() == command.default_verb) {
    words->erase(words->begin());
  }
  return std::nullopt;
}

}  // namespace synod::cli
