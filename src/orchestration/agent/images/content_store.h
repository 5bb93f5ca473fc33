// This node's part of the content store: the requests of the app scheduler, which fills it, and the
// containers that wait for it.
//
// Source   docs/formats/content.md.
// Threads  Confined to the main Lane, its files to the journal Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/agent/images/content_files.h"
#include "orchestration/agent/os/removal.h"
#include "orchestration/containerizer/container.h"
#include "platform/http/server.h"

namespace synod::agent {

class ContentStore {
 public:
  struct Options {
    std::string work_dir;
    std::map<std::string, std::string> environment;
    Duration stall_timeout;
  };
  using Done = std::function<void(const Status&)>;

  ContentStore(const LauncherPorts& ports, Options options, Removal& removal);

  // /synod/v1/content. Precondition: the caller may handle all content.
  void handle(http::Request request, http::Responder responder);

  // This node has no room for the object.
  void note_rejection(const std::string& object, const std::string& why) {
    rejected_[object] = why;
  }

  // Until the objects are here. Fails if one is rejected, or once nothing has arrived for the stall
  // timeout.
  void await(const std::string& container, std::vector<containerizer::ContentNeed> needs,
             Done done);
  bool is_awaited_by(const std::string& container) const { return waits_.contains(container); }
  bool cancel(const std::string& container) { return waits_.erase(container) != 0; }
  // Unpacked files that no container mounts are a cache.
  void note_release() { may_have_unused_trees_ = true; }
  // Empties that cache if the disk is short of space.
  void make_room(const ports::Space& space);
  const std::shared_ptr<ContentFiles>& files() const { return files_; }

 private:
  struct Wait {
    std::vector<containerizer::ContentNeed> needs;
    Done done;
    Instant since;
  };
  using Reply = std::function<void(Result<Bytes>)>;

  void serve(const std::string& method, const std::map<std::string, std::string>& query,
             const Bytes& body, bool evicts, const Reply& reply);
  void evict_trees(std::function<void()> then);
  void remove_trees(const content::Reference& object);
  void look(const std::string& container);
  void tell_of_seed(const std::string& volume, const std::string& new_sum, const Reply& reply);
  void sweep_later();

  LauncherPorts ports_;
  const Options options_;
  Removal& removal_;
  const std::shared_ptr<ContentFiles> files_;               // shared with work on the journal Lane
  std::map<std::string, Wait> waits_;                       // by container
  std::map<std::string, std::unique_ptr<Program>> checks_;  // by volume
  Instant arrived_at_;
  std::map<std::string, std::string> rejected_;  // by object: why its last write failed
  bool will_sweep_ = false;
  bool may_have_unused_trees_ = true;
  std::unique_ptr<Program> eviction_;
  std::vector<std::function<void()>> after_eviction_;
  ports::Scope scope_;
};

}  // namespace synod::agent
