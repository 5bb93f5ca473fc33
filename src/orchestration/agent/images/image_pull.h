// One image on its way from a registry or file to an unpacked directory.
//
//   credentials  whose file says that another program knows them: it is asked
//   begin        does a known name, or file, still mean the same image? Then it is done
//   download     its manifests, each once, and the layers that are not stored
//   mend         after a lost connection: each layer from where it broke off; then download again
//   copy         the download or the file into an OCI layout
//   describe     its configuration and the names of its layers
//   unpack       the new layers, and sync them
//
// What fails for a reason that passes is tried again, with growing pauses, as long as something
// arrives now and then.
//
// Source   skopeo(1), umoci(1); OCI image-layout 1.0.
// Threads  Confined to the main Lane, its files to the journal Lane.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/agent/images/download.h"
#include "orchestration/agent/images/pull_files.h"
#include "orchestration/agent/os/program.h"
#include "orchestration/containerizer/images/credentials.h"
#include "orchestration/containerizer/images/reference.h"
#include "orchestration/containerizer/images/registry.h"
#include "orchestration/content/object.h"

namespace synod::agent {

struct PullWish {
  containerizer::ImageReference reference;
  std::string
      credentials;        // text of a docker config.json; empty: what is found where it usually is
  std::string directory;  // exists, is empty and ours
  std::map<std::string, std::string> environment;
  Duration stall_timeout;  // a registry that sends nothing for so long has failed
  // The credentials are the operator's: a helper that they name may run, as root.
  bool runs_helpers = true;
  std::string confined_to = {};           // the directory that an image in a file must not leave
  std::string program = {};               // this binary, which holds it there
  std::string credentials_file = {};      // replaces `credentials` if it can be read
  std::set<std::string> last_names = {};  // and digests, of the image that the name meant last
  std::optional<content::Reference> copy = {};  // from another node, in place of the download
  std::function<void()> on_silence = {};        // repeated while the registry sends nothing
};

struct Pulled {
  std::string digest;  // of the registry's manifest; of a file what tells its versions apart
  std::string id;      // of the image in the directory (pull_files.h). Empty: there is none
  std::vector<std::string> layers = {};
};

class ImagePull {
 public:
  using Done = std::function<void(const Result<Pulled>&)>;
  // Whether an image of that digest is at hand.
  using Known = std::function<bool(const std::string& digest)>;

  // How many of these layers are stored, from the bottom up.
  using Stored = std::function<std::size_t(const std::vector<std::string>& layers)>;

  ImagePull(const LauncherPorts& ports, PullWish wish, Known known, Stored stored, Done done);

  // Those that it builds on, or is about to add: none of them may be removed meanwhile.
  const std::vector<std::string>& layers() const { return image_.layers; }

  // "pulls the image h/app:1, 12 MB so far".
  std::string progress() const;

 private:
  bool is_remote() const { return wish_.reference.file.empty(); }
  void find_credentials();
  void use_credentials(const std::string& text);
  void ask_helper(const containerizer::Credentials& credentials);
  void keep_credentials(const std::string& file);
  void begin();
  void identify();
  void join_chunks(const content::Reference& object);
  void unpack_copy(const content::Reference& object);
  void report_silence(std::uint64_t bytes);
  void download();
  void recover(const containerizer::PullFailure& failure);
  void use(const Manifest& manifest, const std::optional<containerizer::PullFailure>& failure);
  template <typename Work, typename Then>
  void on_disk(Work work, Then then);
  void copy(std::size_t source);
  void copied(const ProgramEnd& end, std::size_t source);
  void open_archive(const ProgramEnd& refused);
  void mend();
  void download_blobs_of(const std::string& manifest);
  void convert(const std::string& manifest);
  void read_config(const std::string& source);
  void describe();
  void unpack();
  void keep_blobs();
  void sync();
  void run(std::vector<std::string> argv, Program::Ended ended);
  void measure(std::function<void(std::uint64_t bytes)> then);
  void watch(std::uint64_t bytes, Duration still);
  void try_again(const containerizer::PullFailure& failure, std::function<void()> step);
  void fail(const std::string& said);
  void finish(const Result<Pulled>& result);
  std::vector<std::string> skopeo(const char* command) const;
  std::vector<std::string> print_manifest() const;
  std::string source_name(std::size_t source) const;

  LauncherPorts ports_;
  PullWish wish_;
  std::string confined_file_;  // as the task has named it; wish_ has the place where it is mounted
  Known known_;
  Stored stored_;
  Described image_;
  Done done_;
  std::string source_;  // in the registry
  bool has_index_ = false;
  bool has_lacked_blobs_ = false;
  bool is_downloaded_ = false;
  std::string digest_;
  std::vector<Manifest> manifests_;  // an index first
  std::string original_config_;      // as the source has it
  std::vector<std::string> layers_;  // digests
  bool has_credentials_ = false;
  std::string login_trouble_;  // why there are none that another program should know
  bool is_opened_ = false;     // the archive had been packed as a whole
  std::uint64_t arrived_ = 0;  // bytes, at the last failure
  std::uint64_t seen_ = 0;     // bytes, at the last look
  std::string lately_;         // the last failure
  int tries_ = 0;              // that failed since something arrived
  std::unique_ptr<Program> program_;
  std::uint64_t runs_ = 0;  // of programs: a watch ends with its own
  ports::Scope scope_;
};

}  // namespace synod::agent
