// The app scheduler's volume routes, as commands use them.
//
// Source   docs/formats/volumes.md.
// Threads  The main thread only: calls block, as all of Session does.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

Result<json::Value> read_from_scheduler(Session& session, const Target& target,
                                        const std::string& route);
// `app`: only the volumes of this one, unless it is empty.
Result<json::Value> list_stored_volumes(Session& session, const Target& target,
                                        const std::string& app = "", bool measures = true);
// All volumes without their sizes, and in `targets` what scheduled backups copy. With
// `around`, only the targets of these names, one in each line, and what is linked to them.
Result<json::Value> list_backup_targets(Session& session, const Target& target,
                                        const std::string& around);
Result<json::Value> list_volume_operations(Session& session, const Target& target);
// With a group, the answer's `kept_for` names another project that owns it.
Result<json::Value> remove_stored_volume(Session& session, const Target& target,
                                         const std::string& agent_id, const std::string& path,
                                         const std::string& group = "", bool is_dry = false);

// An operation that the scheduler carries out.
class VolumeOperation {
 public:
  // `limit`: how long each wait may last; zero is for ever.
  VolumeOperation(Session& session, const Target& target, Duration limit)
      : session_(session), target_(target), limit_(limit) {}

  // May be repeated. already_exists: another operation is in the way, and will end.
  Status begin(const json::Value& request);
  const Target& target() const { return target_; }
  const json::Value& state() const { return state_; }
  // Until it is at that step, or is done. Its failure is the error.
  Status await(const std::string& step);
  // The next piece of a backup, or the answer to the next piece of an upload.
  Result<Bytes> exchange(Bytes piece = {});
  // For a client that is busy between two pieces. It may be called often. A backup that has stopped
  // an app and makes no progress is not kept alive, so that the app starts again.
  void keep_alive();
  // The client has stored some of the pieces that it has.
  void note_progress();
  // After a failure here it is cancelled. Waits until it is done, and its app runs.
  Status finish(const Status& outcome, const std::string& instance);

 private:
  Status refresh();
  bool has_stalled() const;
  Status wait_until_running(const std::string& name, std::int64_t instances,
                            const std::string& instance);
  std::string route() const;

  Session& session_;
  const Target& target_;
  const Duration limit_;
  json::Value state_;
  std::uint64_t pieces_ = 0;
  Instant touched_at_;
  Instant progressed_at_;
  bool has_told_of_stop_ = false;
};

}  // namespace synod::cli
