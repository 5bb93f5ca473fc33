// A restic repository, and a private directory for the small files that go there and come back.
//
// Source   docs/formats/backup-repository.md.
// Threads  The main thread only: calls block.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/data/volume_file.h"
#include "cli/duties/program.h"
#include "cli/duties/snapshots.h"

namespace synod::cli {

inline constexpr char cluster_tag[] = "cluster";
inline constexpr char cluster_member[] = "cluster.backup";
inline constexpr char super_member[] = "super";
inline constexpr char places_member[] = "unnumbered";  // see places_of_unnumbered()
// The file `copy-ID` of a snapshot keeps the streams that are named `ID.*`.
inline constexpr char copy_prefix[] = "copy-";
inline constexpr char cycle_prefix[] = "cycle-";

class Repository {
 public:
  using Words = std::vector<std::string>;
  using Snapshot = BackupSnapshot;

  // `access`: repository, password and env. The directory is made in SYNOD_STAGING_DIR, or else in
  // `parent`.
  static Result<std::unique_ptr<Repository>> open(Session& session, const json::Value& access,
                                                  const std::string& parent);
  ~Repository();
  Repository(const Repository&) = delete;
  Repository& operator=(const Repository&) = delete;

  std::string path_of(const std::string& member) const { return directory_ + "/" + member; }

  // Returns the repository's id. Unlike other calls, it gives up before restic's retries end.
  Result<std::string> probe(bool may_create, bool writes);
  // Ours, the newest first.
  Result<std::vector<Snapshot>> snapshots();
  // `files` are staged, and stay. It writes the `marks`, which are files whose names say all.
  // `time`: as that of a Snapshot; empty: now.
  Status save(const std::string& tags, const Words& files, Words marks = {},
              const std::string& time = "");
  // A stream that fails may be stored in part. It counts only once a snapshot refers to it.
  Status save_stream(const std::string& name, const PieceSource& source);
  // A member, or a stream that snapshots() has seen. restic starts with the first piece.
  PieceSource read(const Snapshot& snapshot, const std::string& name);
  Status fetch(const Snapshot& snapshot, const std::string& member);
  // Removes stale locks, and those of these hosts. Unless `is_alone`, only an exclusive one.
  Status unlock(const json::Value& abandoned_hosts, bool is_alone);
  // Precondition: nothing else writes.
  Status prune(std::int64_t keep_s, std::int64_t every_s);

  std::function<void()> meanwhile;  // called while restic is waited for
  bool uses_cache = true;
  std::int64_t number = 0;  // of the run that it saves for

 private:
  explicit Repository(Session& session) : session_(session) {}

  Result<std::unique_ptr<Program>> start(Words arguments, Program::Pipe pipe, Duration limit = {});
  // Returns its output.
  Result<Bytes> restic(Words arguments, Duration limit = {});

  Session& session_;
  std::string directory_;
  std::unique_ptr<ports::DirectoryLock> lock_;
  std::map<std::string, std::string> environment_;
  std::map<std::string, Snapshot> streams_;  // by name
};

Result<Bytes> read_all(const PieceSource& source);
// Without the limits of input from strangers.
Result<json::Value> parse_own_json(const Result<Bytes>& text);

}  // namespace synod::cli
