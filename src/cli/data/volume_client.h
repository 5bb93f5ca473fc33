// The volumes of a cluster, as the app scheduler and the agents know them, and the single steps of
// `synod volume`.
//
// Source   docs/formats/volumes.md.
// Threads  The main thread only: calls block, as all of Session does.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/cluster_view.h"
#include "cli/client/session.h"
#include "cli/data/volume_file.h"

namespace synod::cli {

struct AppVolume {
  bool is_named = false;
  std::string name;  // of a persistent volume: its containerPath
  std::int64_t size_mib = 0;
  bool is_on_main_disk = true;

  const char* kind() const { return is_named ? "named" : "persistent"; }
};

struct InstanceHome {
  std::string agent_id;  // empty: it has no volumes yet
  std::string agent_name;
  bool has_task = false;
  std::string reservation = {};  // of its persistent volumes; empty from a scheduler before 0.6.0
};

struct StatefulApp {
  std::string name;
  bool is_pod = false;
  std::int64_t instances = 0;
  double cpus = 0;
  double mem = 0;
  std::vector<AppVolume> volumes;
  std::map<std::int64_t, InstanceHome> homes;  // by the number of the instance
  std::string version = {};  // only from VolumeClient::app; it changes when the app is scaled
};

struct StoredVolume {
  std::string path;  // below the agent's work directory
  std::int64_t size_bytes = 0;
  std::string owner_namespace;   // of a named volume, with access control on
  std::string owner = {};        // "UID:GID" of its directory; empty from an agent before 0.6.0
  std::string reservation = {};  // of a persistent volume of the app scheduler
};

// Who gets the data of an upload.
struct VolumeOwner {
  std::string name_space;          // of a named volume
  std::string user = {};           // a name, a number or "UID:GID"; empty: as in the archive
  bool keeps_other_users = false;  // only the files of the archive's own user change their owner
  bool is_required = false;        // an agent that cannot change owners must not get the data
};

struct Upload {
  std::string agent_id;
  std::string id;
  std::string owner_namespace;
  bool sets_aside = false;  // the volume that it replaces
};

// Where the volume lies on an agent; of a persistent one, where its seed would.
std::string volume_path(const StatefulApp& app, std::int64_t instance, const AppVolume& volume);
// Whether `stored` is the volume at that path, or has grown from that seed. A persistent one
// must also have that reservation, if one is given.
bool is_volume_at(const StoredVolume& stored, const std::string& path,
                  const std::string& reservation = "");
// Whether it was once a volume of the app, judged by its name. Precondition: no instance has it.
bool was_volume_of(const StoredVolume& stored, const StatefulApp& app);

class VolumeClient {
 public:
  VolumeClient(Session& session, const Target& target, ClusterView view)
      : session_(session), target_(target), view_(std::move(view)) {}

  const json::Value::Array& agents() const { return view_.json["agents"].items(); }
  // Null unless the masters reach it.
  json::Value reachable_agent(const std::string& id) const;
  // The masters have lost contact with it, and nobody has declared it gone: its tasks may run.
  bool is_cut_off(const std::string& id) const;
  // By name, id, host or address.
  Result<json::Value> named_agent(const std::string& name) const;

  Result<std::vector<StatefulApp>> apps();
  Result<StatefulApp> app(const std::string& name);
  Status scale(const std::string& app, std::int64_t instances);
  // A dry run places these instances, each on the agent with that ID or, without one, on the best.
  // Gives the agent of the last; an error if one does not fit; nullopt from an older scheduler.
  using Targets = std::vector<std::pair<std::int64_t, std::string>>;
  Result<std::optional<InstanceHome>> dry_run(const std::string& app, const Targets& targets);
  // An empty `home` gives the volumes up. Another agent sets the persistent volumes on the
  // former one aside, unless `deletes_old`.
  Status place(const std::string& app, std::int64_t instance, const InstanceHome& home,
               bool deletes_old = false);

  // Asks each agent once.
  Result<std::vector<StoredVolume>> stored_on(const std::string& agent_id);
  Result<std::optional<StoredVolume>> find(const std::string& agent_id, const std::string& path,
                                           const std::string& reservation = "");
  Result<PieceSource> download(const std::string& agent_id, const std::string& path, bool is_live);
  // Changes nothing until it is committed.
  Result<Upload> upload(const std::string& agent_id, const std::string& path,
                        const VolumeOwner& owner, const PieceSource& source);
  Status commit(const Upload& upload);
  Status remove(const std::string& agent_id, const std::string& path);
  // Ends the transfers that were neither finished nor committed.
  void abort_transfers();

 private:
  Result<Bytes> ask_agent(const std::string& agent_id, const char* method, const std::string& rest,
                          Bytes body = {});
  Result<json::Value> begin_transfer(const std::string& agent_id, const std::string& path,
                                     const std::string& query);
  Result<json::Value> ask_scheduler(const char* method, const std::string& target,
                                    const json::Value& body);

  Session& session_;
  const Target& target_;
  const ClusterView view_;
  std::map<std::string, std::vector<StoredVolume>> stored_;  // by agent
  std::map<std::string, std::string> open_transfers_;        // their agents, by id
};

}  // namespace synod::cli
