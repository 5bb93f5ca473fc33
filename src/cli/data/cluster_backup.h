// `synod cluster backup`, `restore` and `recover`.
//
// Source   docs/backup.md, docs/formats/cluster-backup.md.
// Threads  The main thread only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "coordination/znode/state.h"
#include "platform/json/value.h"
#include "server/session/session.h"

namespace synod::cli {

struct ClusterFlags {
  TargetOptions target;
  std::string file;
  std::string auth;
  std::int64_t keep = 0;
  std::string ip;
  std::int64_t base_port = 0;
  bool yes = false;
  std::string backup;  // of a restore: the scheduled backup that lost volumes come from
  std::string time;    // likewise
};

struct OpenedBackup {
  json::Value manifest;
  znode::State state;
};

// user:password of what people give or keep: with "digest:" in front, the password of `super`
// alone, or a zk:// URL.
std::string credentials_in(const std::string& text);
// What the masters' login may be: derived from a super user's, as `synod join` does, or that
// itself.
std::vector<std::string> logins_of(const std::string& credentials);

// Decrypts and checks all of it. permission_denied: another login has made it.
Result<OpenedBackup> open_backup(ports::Disk& disk, const std::string& path,
                                 const std::string& login);
// "2 apps, 1 job, ..."
std::string contents_in_words(const OpenedBackup& backup);

int restore_cluster(const ClusterFlags& flags);
int recover_cluster(const ClusterFlags& flags);

}  // namespace synod::cli
