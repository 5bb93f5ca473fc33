// Images that travel between nodes, as objects of the content store, while their registry is down.
// A key is a namespace and the hash of an image's name.
//
// Source   docs/decisions/agent.md; docs/formats/content.md.
// Threads  Confined to the main Lane, its files to the journal Lane.
// Memory   One chunk; one image is packed at a time.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "orchestration/agent/images/content_files.h"
#include "orchestration/agent/os/program.h"
#include "orchestration/agent/os/removal.h"
#include "platform/http/server.h"

namespace synod::agent {

class PeerImages {
 public:
  struct Host {
    std::string directory;  // .../provisioner
    std::map<std::string, std::string> environment;
    std::shared_ptr<ContentFiles> files;
    std::function<const std::string*(const content::Reference& key)> id_of;
  };
  // No object: no other node has the image.
  using Found = std::function<void(const std::optional<content::Reference>& object)>;

  PeerImages(const LauncherPorts& ports, Removal& removal, Host host)
      : ports_(ports), removal_(removal), host_(std::move(host)) {}

  // Of a task with these limits.
  static std::string namespace_of(const std::string& walls);

  // /synod/v1/content?image=KEY. Precondition: the caller may handle all content.
  http::Response handle(const http::Request& request);

  // Finds nothing, and at once, unless an app scheduler is asking what this node lacks.
  void search(const std::string& container, const content::Reference& key, Found found);
  bool is_awaited_by(const std::string& container) const { return searches_.contains(container); }
  bool cancel(const std::string& container) { return searches_.erase(container) != 0; }
  bool is_packing(const std::string& id) const { return packing_ == id; }

 private:
  struct Search {
    content::Reference key;
    Found found;
  };
  struct Archive;

  void give_up_when_unasked(const std::string& container);
  std::string offer(const content::Reference& key);
  void pack(const std::shared_ptr<Archive>& archive);
  void store(const std::shared_ptr<Archive>& archive);
  void finish(const Archive& archive, const Result<std::string>& object);

  LauncherPorts ports_;
  Removal& removal_;
  const Host host_;
  std::map<std::string, Search> searches_;  // by container
  Instant asked_until_;
  std::string packing_;  // the ID of an image
  std::unique_ptr<Program> program_;
  std::map<content::Reference, std::string> packed_;  // recent objects by key; empty: it failed
  ports::Scope scope_;
};

}  // namespace synod::agent
