// A restic repository, and the private directory through which files go there and come back.
//
// Source   docs/formats/operations.md.
// Threads  The main thread only: calls block.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "server/session/session.h"

namespace synod::cli {

inline constexpr char cluster_tag[] = "cluster";
inline constexpr char cluster_member[] = "cluster.backup";
inline constexpr char super_member[] = "super";
inline constexpr char volumes_member[] = "volumes.tar";

class Repository {
 public:
  using Words = std::vector<std::string>;
  struct Snapshot {
    std::string id;
    std::string time;      // "2026-11-22T21:05:00", in UTC
    std::string app;       // empty: it is of the cluster
    std::string instance;  // a number; "all" of them; or one that stands for "any"
    Words members = {};
  };

  // `access`: repository, password and env. The directory is made in SYNOD_STAGING_DIR, or else in
  // `parent`. busy: another process uses it.
  static Result<std::unique_ptr<Repository>> open(Session& session, const json::Value& access,
                                                  const std::string& parent);
  ~Repository();
  Repository(const Repository&) = delete;
  Repository& operator=(const Repository&) = delete;

  std::string path_of(const std::string& member) const { return directory_ + "/" + member; }

  Status restic(Words arguments, const std::string& output = "");
  // Ours, the newest first.
  Result<std::vector<Snapshot>> snapshots();
  // Removes the files afterwards.
  Status save(const std::string& tags, const Words& members);
  Status fetch(const Snapshot& snapshot, const std::string& member);

 private:
  explicit Repository(Session& session) : session_(session) {}

  Session& session_;
  std::string directory_;
  std::unique_ptr<ports::DirectoryLock> lock_;
  std::map<std::string, std::string> environment_;
};

// Runs it to its end, in our process group. An error holds the end of its standard error.
Status run_quietly(Session& session, ports::ProcessSpec spec, Duration limit = {});

}  // namespace synod::cli
