// The files of a portable project on their way to the cluster.
//
// Invariant  Local files replace a volume that a container has changed only by --overwrite.
// Source     docs/decisions/compose.md.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/content/upload.h"
#include "cli/projects/project.h"

namespace synod::cli {

// Decides whether the project is portable, and if so rewrites its mounts. `apps`: of the cluster.
Status choose_portability(Session& session, const Target& target, const json::Value::Array& apps,
                          OpenProject* open);

// Waits until the nodes that run these apps have their new images and files. The scheduler waits
// for that too, but only after `up` has stopped the services whose volumes it refreshes. It fails
// if one of those, `stops`, or of `suspends` could not start again.
Status deliver_content(Session& session, const Target& target, const std::string& group,
                       const compose::Translation& translation, const std::set<std::string>& stops,
                       const std::set<std::string>& suspends, Duration limit);

class PortableFiles {
 public:
  PortableFiles(Session& session, const Target& target, const OpenProject& open)
      : session_(session), target_(target), open_(open) {}

  // Reads the files that these services mount; empty: all. Changes nothing in the cluster.
  Status scan(const json::Value::Array& apps, const std::set<std::string>& services);
  Status upload();
  // The IDs of the apps that must stop before the files are scanned for the last time.
  std::set<std::string> writers(const json::Value::Array& apps) const;
  // Whether their deployed versions can run again afterwards. They cannot after a conversion, since
  // they would write to the bind mounts.
  bool can_resume_writers() const { return open_.unconverted.empty(); }
  // Those that are suspended while a volume is refreshed or overwritten.
  std::set<std::string> suspended(const json::Value::Array& apps) const;
  // Replaces the volumes that are refreshed or overwritten, each only if `confirm` succeeds.
  // `is_paused`: the apps that mount them may stay suspended, so their start is not awaited.
  Status overwrite(bool is_paused, const std::function<Status()>& confirm);
  Duration time_spent() const { return time_spent_; }
  // Gives the translation the objects that were read last.
  void describe(compose::Site* site) const;
  // For the project's record. Only a path that was scanned changes between file and directory.
  compose::VolumePaths volume_paths() const;
  // One for each path: what it becomes, and what protects it.
  const std::vector<std::string>& lines() const { return lines_; }

 private:
  std::string local_path(const std::string& path) const;
  std::vector<std::string> archiver(const std::string& path) const;
  Result<std::string> fingerprint(const std::string& path) const;
  bool is_overwritten(const std::string& path) const;
  // `is_shared`: an app that is not being deployed mounts its volume.
  std::string why_kept(const std::string& path, const json::Value& found, const compose::Seed& seed,
                       bool is_file, bool is_shared) const;
  Status check_overwrite(const std::string& path, const json::Value& found,
                         const std::string& why) const;
  Result<std::string> check_new_type(const std::string& path, const json::Value::Array& apps,
                                     const std::set<std::string>& services) const;
  Result<std::string> scan_volume(const std::string& path, const json::Value::Array& apps,
                                  const std::set<std::string>& services);
  Status add_upload(const std::string& path);
  Status check_overwritten_paths() const;

  Session& session_;
  const Target& target_;
  const OpenProject& open_;
  std::map<std::string, Upload> uploads_;       // by path
  std::map<std::string, compose::Seed> seeds_;  // by volume
  std::set<std::string> overwritten_;           // paths
  std::set<std::string> refreshed_;             // volumes
  std::vector<std::string> lines_;
  Duration time_spent_;  // on scans and uploads
};

}  // namespace synod::cli
