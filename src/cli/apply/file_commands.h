// `synod apply`, `plan` and `validate`, which leave files of another format to their caller.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/apps/change.h"
#include "cli/apps/documents.h"
#include "server/config/flags.h"

namespace synod::cli {

class OtherFormat {
 public:
  virtual ~OtherFormat() = default;
  virtual void add_flags(Flags& flags) = 0;
  // Of a directory without a compose.yaml: whether it is of this format all the same.
  virtual bool has_directory(const std::string& path) const = 0;
  // The exit code of `options.command`; nullopt if these are app files.
  virtual std::optional<int> run(const std::vector<std::string>& files, const Flags& flags,
                                 const ChangeOptions& options) = 0;
};

int apply_files(const std::vector<std::string>& arguments, OtherFormat& other);
int plan_files(const std::vector<std::string>& arguments, OtherFormat& other);
int validate_files(const std::vector<std::string>& arguments, OtherFormat& other);

// POST /synod/v1/plan. invalid_argument if the scheduler would reject the apps. `are_whole`: fields
// that they lack return to their defaults.
Result<json::Value> ask_for_plan(Session& session, const Target& target,
                                 const std::vector<Spec>& apps, bool are_whole = false);
// A list of strings, with commas between.
std::string joined_names(const json::Value& names);
// Of one app of that answer: "keeps env, which the file does not set".
std::string kept_in_words(const json::Value& app);
// Prints that answer behind the entries of `apps`, then its `pruned`; `files` are what `apply`
// would need. The exit code of `plan`.
int show_plan(const json::Value& planned, json::Value apps, const std::vector<std::string>& files,
              bool as_json);

}  // namespace synod::cli
