// The images of this machine: pulled once however many ask, unpacked once, removed when nobody has
// used them for long or the disk is full.
//
// Below WORK_DIR/provisioner (docs/formats/provisioner.md). Which names mean which images is kept
// in `index`; a directory that it does not name is swept at the start, as is what containers left
// behind that do not run any more.
//
// Invariants  M1 an image that a container runs of is never removed, and one that an app needs
//                only by prune().
//             M2 the index names an image only after all of its files are durable.
//             M3 a layer stays as long as an image or a pull has it.
// Threads     Confined to the main Lane, its files to the journal Lane.
// Memory      An entry per image, per name of it and per container that runs one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/agent/images/content_store.h"
#include "orchestration/agent/images/image_pull.h"
#include "orchestration/agent/images/layer_remover.h"
#include "orchestration/agent/images/peer_images.h"
#include "orchestration/agent/os/launcher_ports.h"
#include "orchestration/agent/os/program.h"
#include "orchestration/agent/os/removal.h"
#include "orchestration/containerizer/plan.h"

namespace synod::agent {

struct ImagesOptions {
  std::string directory;  // .../provisioner
  std::string runtime;    // program; empty: there is none
  std::string program;    // this binary
  bool is_root = false;
  std::string credentials;       // docker config.json; empty: those where docker keeps them
  std::string credentials_file;  // may have newer ones
  std::map<std::string, std::string> environment;  // of skopeo and umoci
  Duration unused_max = Duration::seconds(7 * 24 * 3600);
  Duration stall_timeout = Duration::seconds(60);  // of a registry that says nothing
};

class Images {
 public:
  struct Provided {
    containerizer::ImageFiles image;
    containerizer::HostFiles host;
  };
  using Done = std::function<void(const Result<Provided>&)>;

  Images(const LauncherPorts& ports, ImagesOptions options, Removal& removal);
  ~Images();
  Images(const Images&) = delete;
  Images& operator=(const Images&) = delete;

  // Finds out whether images can be run; `running` are the containers that outlived the last agent.
  void start(const std::set<std::string>& running);
  // "can be run, by runc", "cannot be run: ..."; empty: it is not known yet.
  std::string in_words() const;
  // Empty also while it is not known.
  const std::string& why_not() const { return why_not_; }
  bool is_on_trial() const { return trial_ != nullptr; }
  void repeat_failed_trial() {
    if (is_open_ && !why_not_.empty()) {
      run_trial();
    }
  }

  // The image is the container's until it is released, beside others that it asks for. `done` comes
  // on a later turn. With a namespace, nodes share the image within it while the registry is down.
  // A pull counts toward its share of the disk, or toward that of `payer`.
  void provide(const containerizer::ImageWish& wish, const std::string& container, Done done,
               const std::string& name_space = {}, const std::string& payer = {});
  // The namespace has pulled it.
  void share(const containerizer::ImageWish& wanted, const std::string& name_space);
  // Nobody waits for the container's image any more: a pull that was for it alone ends. False if it
  // waits for none; else `done` is not called.
  bool cancel(const std::string& container);
  // What is done for the container, in words; empty: nothing.
  std::string progress(const std::string& container) const;
  // The digest that a registry had for this name at its last pull. Empty: it is not known, as for
  // an image that release 0.5.0 pulled.
  std::string digest_of(const containerizer::ImageWish& wanted) const;
  // The container is gone: what it changed is removed. Nothing if it had no image.
  void release(const std::string& container);
  // Those that nobody uses go one by one from now on, but for these: as tasks name them.
  void prune(const std::set<std::string>& but_for);
  // What the app scheduler's apps need here, in place of what it said before. `done` comes once
  // that is on the disk.
  struct InUse {
    std::set<std::string> images;   // references in full
    std::set<std::string> layers;   // of apps, as in "shop_db"
    std::set<std::string> deleted;  // for LayerRemover
  };
  void keep(InUse in_use, const std::function<void(const Status&)>& done);
  // Makes room: called as often as space is measured.
  void on_space(const ports::Space& space);
  // The pulls under way fail for the payers that have a reason. One that nobody awaits is removed.
  void fail_pulls(const std::function<std::string(const std::string& container,
                                                  const std::string& payer)>& why);
  struct PullDirectory {
    std::string container;
    std::string payer;
    std::string path;
  };
  std::vector<PullDirectory> pull_directories() const;
  // Called with the directory of each layer that a pull has added.
  using Stored = std::function<void(const std::string& payer, const std::string& path)>;
  void on_stored(Stored handler) { on_stored_ = std::move(handler); }
  ContentStore& content() { return content_; }
  PeerImages& peers() { return peers_; }
  // Called with the duration of each successful pull.
  void on_pulled(std::function<void(Duration)> handler) { on_pulled_ = std::move(handler); }

 private:
  struct Image {
    std::int64_t used_ms = 0;     // when a container last had it
    std::set<std::string> names;  // references and digests that mean it
    std::vector<std::string> layers;
  };
  struct Opened;
  struct Asked {
    containerizer::ImageWish wish;
    std::string container;
    Done done;
    std::optional<content::Reference> key = {};  // of PeerImages
    std::string payer = {};
    std::optional<content::Reference> copy = {};  // that another node has sent

    bool may_use_copy() const { return key && !copy && !wish.force_pull; }
  };
  struct Pull {
    std::vector<Asked> asked;
    std::string directory;
    std::unique_ptr<ImagePull> pull;
    Instant started;
  };

  void opened(const Opened& opened);
  void run_trial();
  void decide(const std::string& why_not);
  void answer(Asked asked);
  void take_from_peer(const Asked& asked, const Error& of_registry);
  void search_meanwhile(const std::string& pull_key);
  void use_copy(Asked asked, const content::Reference& object);
  void set_key(const content::Reference& key, const std::string& id);
  void find_or_pull(Asked asked);
  void pull(Asked asked, const std::string& name);
  void pulled(const std::string& key, const std::string& name, const Result<Pulled>& result);
  void refuse(const std::vector<Asked>& asked, const Error& why);
  void hand_over(Asked asked, const std::string& id);
  void discard(const std::string& path);
  void add_layers(const Image& image, const std::string& payer);
  void discard_unused_layers();
  std::size_t count_stored(const std::vector<std::string>& layers) const;
  const std::string* id_of(const std::string& name) const;
  bool in_use(const std::string& id) const;
  bool is_needed(const Image& image) const;
  std::string index_text() const;
  void write_index();

  LauncherPorts ports_;
  ImagesOptions options_;
  Removal& removal_;
  LayerRemover layer_remover_;
  ContentStore content_;
  PeerImages peers_;
  std::string why_not_;
  bool decided_ = false;
  bool is_open_ = false;                        // the store was read, so a trial can run
  std::vector<std::function<void()>> waiting_;  // for the decision
  std::map<std::string, Image> index_;
  std::set<std::string> layers_;                             // that are stored
  std::map<std::string, std::set<std::string>> containers_;  // and the images of each
  std::map<std::string, std::unique_ptr<Pull>> pulls_;
  std::optional<std::set<std::string>> needed_;  // references; unset until told or read
  std::unique_ptr<Program> trial_;
  std::function<void(Duration)> on_pulled_;
  Stored on_stored_;
  ports::Scope scope_;
};

}  // namespace synod::agent
