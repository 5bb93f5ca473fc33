// What the paths on a command line define, and the set that each object belongs to.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/apply/file_commands.h"
#include "cli/apps/documents.h"

namespace synod::cli {

inline constexpr const char* files_help =
    "JSON or YAML with apps, pods, jobs, ensembles or routes, a directory of such files, or a "
    "Compose "
    "file; - is standard input";

bool names_directory(const std::string& path);

// The path itself, or the *.json, *.yaml and *.yml directly in that directory, sorted by name.
Result<std::vector<std::string>> files_at(const std::string& path, bool may_be_empty = false);

void add_variable_flag(Flags& flags, std::vector<std::string>* assignments);
Result<std::shared_ptr<const SpecFile>> read_with_variables(
    const std::string& path, const std::vector<std::string>& assignments);

struct SetFlags;

// In the order in which they are applied: by path, those of one file or directory after their
// dependencies, and jobs and routes last.
Result<std::vector<Spec>> read_sources(const std::vector<std::string>& paths,
                                       const SetFlags& flags);

// OtherFormat::run(), which gets a directory only if that has a Compose file.
std::optional<int> run_other_format(OtherFormat& other, const std::vector<std::string>& paths,
                                    const Flags& flags, const ChangeOptions& options);

// The flags that `apply` and `plan` share.
struct SetFlags {
  bool prunes = false;
  bool allows_empty = false;
  bool are_complete = false;
  bool are_partial = false;
  std::string name;
  std::vector<std::string> variables;

  void add_to(Flags& flags);
  Status check(const std::vector<std::string>& paths) const;
  // `name`, else "host:/directory" of the file, and its git repository; "" for a pipe.
  std::string set_of(Session& session, const Spec& spec) const;
  std::string set_of(Session& session, const std::vector<Spec>& specs) const {
    return specs.empty() ? name : set_of(session, specs.front());
  }
};

void warn_of_ignored_fields(const std::vector<Spec>& specs);

}  // namespace synod::cli
