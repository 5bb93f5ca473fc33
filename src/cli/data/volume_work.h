// Backup, restore, move and removal of the volumes of one app.
//
// Invariants  W1 nothing is replaced or deleted before all new data is flushed on its agent.
//             W2 an app that was stopped for the work is started again, also after an error or
//                Ctrl-C, unless only part of its volumes was replaced.
// Threads     The main thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/data/volume_client.h"

namespace synod::cli {

struct VolumeFlags {
  TargetOptions target;
  std::string agent;
  bool live = false;
  bool yes = false;
  Duration limit;
};

class VolumeWork {
 public:
  // `instance`: only that one; else all.
  VolumeWork(Session& session, const Target& target, VolumeClient& client, const VolumeFlags& flags,
             StatefulApp app, std::optional<std::int64_t> instance)
      : session_(session),
        target_(target),
        client_(client),
        flags_(flags),
        app_(std::move(app)),
        instance_(instance) {}

  Status back_up(const std::string& path);
  Status restore(const std::string& path);
  Status move(const std::string& agent);
  Status remove();
  // After each of these, with its outcome.
  Status finish(const Status& outcome);

 private:
  // One instance, and the agent that has its volumes afterwards.
  struct Change {
    std::int64_t instance = 0;
    InstanceHome home;
    std::vector<Upload> uploads = {};
    bool is_move = false;  // the uploads are a copy of its old volumes, which are deleted
  };

  std::string name_of(std::int64_t instance) const;
  InstanceHome home_of(std::int64_t instance) const;
  Result<std::vector<std::int64_t>> chosen_instances() const;
  Result<StoredVolume> stored(std::int64_t instance, const AppVolume& volume);
  Result<InstanceHome> choose_home(std::int64_t instance, const std::vector<Change>& earlier) const;
  // `targets`: the last ones go to `agent`.
  Status check_target(const json::Value& agent, const VolumeClient::Targets& targets) const;
  Result<std::string> destination(const Change& change, const AppVolume& volume, bool replaces_own);
  Status check_name_is_free(const InstanceHome& agent, const AppVolume& volume);
  Status check_unshared(const std::vector<std::int64_t>& instances);
  Status check_consent_to_leave(std::int64_t instance) const;
  Status check_stayed_stopped();
  Status upload_instance(ports::File& file, const std::string& saved_app, const json::Value& saved,
                         Change* change);
  Status stop_for(const std::vector<std::int64_t>& instances);
  Status apply(const std::vector<Change>& changes);
  Status remove_left_behind(std::int64_t instance);
  Status wait_until_running();

  Session& session_;
  const Target& target_;
  VolumeClient& client_;
  const VolumeFlags& flags_;
  const StatefulApp app_;  // as it was before
  const std::optional<std::int64_t> instance_;
  std::string stopped_version_;
  bool has_stopped_ = false;
  bool has_changed_ = false;
  bool is_half_changed_ = false;
};

}  // namespace synod::cli
