// The client's half of a restore, whatever it reads: its flags, its plan, and the upload, which is
// repeated after an interruption.
//
// Source   docs/formats/volumes.md.
// Threads  The main thread only.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "cli/data/volume_client.h"
#include "cli/data/volume_file.h"

namespace synod::cli {

class Flags;

struct RestoreOptions {
  bool yes = false;
  bool lost = false;
  bool all = false;
  std::string undo;  // the id of an earlier restore
  Duration keep = Duration::seconds(std::int64_t{7} * 86'400);
  std::string id;  // of this one; a repetition with the same id does nothing twice
};

// All but --yes, which other verbs have too.
void add_restore_flags(Flags& flags, RestoreOptions* options);
// Checks the flags, and gives the restore its id. `has_source`: the command names what to restore.
Status prepare_restore(Session& session, bool has_source, RestoreOptions* options);

// One operation.
struct RestoreWork {
  json::Value::Array requests;                                          // one for each node
  std::map<std::string, std::function<PieceSource()>> volumes;          // by the manifests' `file`
  std::function<Status(const json::Value& operation)> check = nullptr;  // before any upload
  std::map<std::string, json::Value> states = {};  // znodes and keys, by namespace
};

// Borrows its arguments.
class Restores {
 public:
  using Say = std::function<void(const std::string&)>;

  Restores(Session& session, const RestoreOptions& options, Say say)
      : session_(session), options_(options), say_(std::move(say)) {}

  // Until the operation is done. Without `yes`, it only says what it would do.
  Status run(VolumeOperation& operation, const RestoreWork& work);
  // Says how to undo what was restored. A plan is an error, because nothing was restored.
  Status conclude();

  bool has_plan = false;

 private:
  Status attempt(VolumeOperation& operation, const json::Value& request, const RestoreWork& work);
  Status replace_states(VolumeOperation& operation, const RestoreWork& work, bool only_checks);

  Session& session_;
  const RestoreOptions& options_;
  const Say say_;
  std::int64_t expires_ms_ = 0;
};

void print_restore_step(const std::string& line);
// `request`: names the target.
Status restore_file(Session& session, const Target& target, const RestoreOptions& options,
                    Duration limit, json::Value request, const std::string& file);
Status undo_restore(Session& session, const Target& target, const RestoreOptions& options,
                    Duration limit);
// The ids of the operations whose former znodes and keys may still be needed.
Result<std::set<std::string>> restores_to_keep(Session& session, const Target& target);

// Also if that is not known.
bool is_scheduled(Session& session, const Target& target, const std::string& job);
// The apps whose dumps a scheduled backup of `app` holds, each with whether it had a restore
// command.
std::map<std::string, bool> dumps_in(const json::Value& manifest, const std::string& app);
std::string torn_files_warning(const std::string& app);

}  // namespace synod::cli
