// One copy of an app's volumes in the repository: how it is written, and read in any layout.
//
// Invariant  The snapshot with the manifest is written last, so a copy that is listed is whole.
// Source     docs/formats/backup-repository.md.
// Threads    The main thread only.
#pragma once

#include <string>

#include "cli/data/volume_client.h"
#include "cli/duties/backup_quota.h"
#include "cli/duties/repository.h"

namespace synod::cli {

class CopyWriter {
 public:
  // `limits`: by namespace. What belongs to none of them counts in the first.
  CopyWriter(Session& session, Repository& repository,
             const std::map<std::string, CopyLimit>& limits);

  // Begins the backup operation, and reads all of its parts. With `has_two_passes`, a live one is
  // followed by one that stops the app and reads only what has changed.
  Status read_volumes(VolumeOperation& operation, const json::Value& request, bool has_two_passes);
  const json::Value& manifest() const { return manifest_; }
  // The files that have changed during a live copy, in words.
  const std::string& changed_files() const { return changed_files_; }
  // Saves one snapshot for each of these tags and manifests, all with one time. The last has the
  // size that quotas count.
  Status commit(const std::vector<std::pair<std::string, json::Value>>& snapshots,
                std::int64_t cycle);

 private:
  struct FirstPass {
    std::string index;
    json::Value stream;
  };

  struct Share {
    CopyLimit limit;
    std::uint64_t pass_size = 0;
    std::uint64_t size = 0;  // of the larger pass
  };

  Share& share_of(const json::Value& part);
  Result<json::Value> store(VolumeOperation& operation, const std::string& index, Share& share,
                            std::string* changed);

  Session& session_;
  Repository& repository_;
  const std::string id_;
  std::map<std::string, Share> shares_;     // by namespace
  std::map<std::string, FirstPass> first_;  // by instance, kind and name
  json::Value manifest_;
  std::string changed_files_;
  Repository::Words staged_;
  std::uint64_t staging_left_ = 0;
  int streams_ = 0;
};

struct SavedCopy {
  json::Value manifest;
  // By the manifest's `file`: each call reads that volume's tar archive anew.
  std::map<std::string, std::function<PieceSource()>> volumes;
};

// Borrows the repository.
Result<SavedCopy> open_copy(Session& session, Repository& repository,
                            const Repository::Snapshot& snapshot);
// Extracts each volume as a restore does, except that the files take no space.
Status try_extraction(Session& session, const Repository& repository, const SavedCopy& copy);
// As `synod volume backup` writes it.
Status write_copy(Session& session, const SavedCopy& copy, const std::string& file);

// Keeps an operation from timing out while restic is slow.
class KeepAlive {
 public:
  KeepAlive(Repository& repository, VolumeOperation& operation) : repository_(repository) {
    repository.meanwhile = [&operation] { operation.keep_alive(); };
  }
  ~KeepAlive() { repository_.meanwhile = nullptr; }
  KeepAlive(const KeepAlive&) = delete;
  KeepAlive& operator=(const KeepAlive&) = delete;

 private:
  Repository& repository_;
};

}  // namespace synod::cli
