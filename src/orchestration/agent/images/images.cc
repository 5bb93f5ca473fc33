#include "orchestration/agent/images/images.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "orchestration/agent/images/layers.h"
#include "orchestration/agent/os/kernel_file.h"
#include "platform/access/digest.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"
#include "platform/ports/submit.h"

namespace synod::agent {

namespace {

using Json = json::Value;

// Release 0.5.0 reads only format 1, so it pulls anew what it could not mount.
constexpr std::int64_t index_format = 2;
constexpr std::size_t file_size_max = 4 << 20;
// A tenth of the disk is kept free of images that nobody uses.
constexpr std::uint64_t room_parts = 10;

// runc makes a cgroup in every hierarchy for each container. The mount is in a namespace of its
// own, which ends with it. Containers may see the cgroups of their machine and yet change nothing.
// A trial that dies with its agent leaves a cgroup. Pids come again, so its name is $0, a random
// number. The file `cgroup` has that of the trial before: others may be another agent's.
constexpr char trial_script[] = R"sh(
for program in skopeo umoci; do
  command -v $program >/dev/null || { echo "$program is not installed" >&2; exit 1; }
done
grep -q ' - cgroup2* ' /proc/self/mountinfo || { echo 'no cgroups are mounted' >&2; exit 1; }
hint='; an agent in a container needs its --privileged'
mounted='s/^\([^ ]* \)\{4\}\([^ ]*\) .* - cgroup2* .*/\2/p'
hierarchies=$(sed -n "$mounted" /proc/self/mountinfo)
for cgroups in $hierarchies; do
  [ ! -s cgroup ] || rmdir "$cgroups/$(cat cgroup)" 2>/dev/null
done
echo "synod-trial-$0" >cgroup
for cgroups in $hierarchies; do
  group=$cgroups/synod-trial-$0
  why=$(mkdir "$group" 2>&1) || { echo "no cgroup can be made: $why$hint" >&2; exit 1; }
  # Those of a v1's cpuset take nobody before they have processors.
  [ -e "$group/cpuset.cpus" ] ||
    why=$(/bin/sh -c 'echo $$ >"$0/cgroup.procs"' "$group" 2>&1) || why=${why:-refused}
  rmdir "$group"
  [ -z "$why" ] || { echo "no process can enter a cgroup: $why$hint" >&2; exit 1; }
done
folders=lowerdir=lower,upperdir=upper,workdir=work
why=$(unshare --mount mount -t overlay overlay -o $folders root 2>&1) ||
  { echo "$why$hint" >&2; exit 1; }
)sh";

std::string text_or_none(ports::Disk& disk, const std::string& path) {
  auto text = ports::read_file(disk, path, file_size_max);
  return text ? std::move(*text) : std::string();
}

// Of what a stranger packed: a link in it leads nowhere else.
std::string text_beneath(ports::Disk& disk, const std::string& directory, const char* path) {
  const auto file = disk.open_beneath(directory, path);
  auto text = file ? (*file)->read_at(0, file_size_max) : Result<Bytes>(file.error());
  return text ? std::move(*text) : std::string();
}

Result<Images::Provided> read_image(ports::Disk& disk, const std::string& directory,
                                    const std::string& id) {
  Images::Provided made;
  made.image.id = id;
  SYNOD_TRY_ASSIGN(made.image.config,
                   ports::read_file(disk, directory + "/config.json", file_size_max));
  made.image.layers = layers_of_image(disk, directory);
  const auto users = [&](const std::string& name) {
    return made.image.layers.empty()
               ? text_beneath(disk, directory + "/rootfs", ("etc/" + name).c_str())
               : text_or_none(disk, directory + "/" + name);
  };
  made.image.passwd = users("passwd");
  made.image.group = users("group");
  made.host = {text_or_none(disk, "/etc/passwd"), text_or_none(disk, "/etc/group"),
               text_or_none(disk, "/etc/hosts"), text_or_none(disk, "/etc/resolv.conf"),
               read_kernel_file(disk, "/proc/sys/kernel/osrelease").value_or({})};
  made.host.has_apparmor = read_kernel_file(disk, "/sys/module/apparmor/parameters/enabled")
                               .value_or({})
                               .starts_with("Y");
  return made;
}

// Of that name there may be files that nobody knows: of a try that failed, or of an agent's that
// could not write the index any more.
Status put_in_place(ports::Disk& disk, const std::string& from, const std::string& to) {
  SYNOD_TRY_ASSIGN(const bool is_taken, disk.exists(to));
  if (is_taken) {
    SYNOD_TRY(disk.rename(to, from + "-old"));
  }
  SYNOD_TRY(disk.rename(from, to));
  return disk.sync_directory(to.substr(0, to.rfind('/')));
}

// What a framework's own credentials have opened is no answer to those who lack them.
std::string indexed_name(const containerizer::ImageWish& wish) {
  return wish.credentials.empty()
             ? wish.image.name
             : wish.image.name + "#" + access::to_hex(access::sha256(wish.credentials));
}

std::optional<content::Reference> peer_key(const containerizer::ImageWish& wanted,
                                           const std::string& name_space) {
  if (!wanted.image.file.empty() || wanted.image.host == content::store_host) {
    return std::nullopt;
  }
  return content::parse_reference(
      content::Reference{name_space, access::to_hex(access::sha256(indexed_name(wanted)))}.text());
}

// No task can name it as its image.
std::string indexed_key(const content::Reference& key) { return "~" + key.text(); }

// "NAME@DIGEST" records what the tag NAME meant at its last pull.
bool is_resolution(const std::string& indexed, const std::string& name) {
  return indexed.starts_with(name + "@sha256:");
}

// A task that names the digest of a pulled tag then needs no registry. `name`: as it is indexed.
std::set<std::string> pinned_names(const containerizer::ImageReference& image,
                                   const std::string& name, const std::string& digest) {
  if (!image.file.empty() || name.contains('@')) {
    return {};
  }
  return {name + "@" + digest,
          name.substr(0, name.rfind(':')) + "@" + digest + name.substr(image.name.size())};
}

std::vector<std::string> names_in(ports::Disk& disk, const std::string& directory) {
  auto names = disk.list(directory);
  return names ? std::move(*names) : std::vector<std::string>();
}

}  // namespace

// What the journal Lane finds at the start.
struct Images::Opened {
  Status status;
  std::string index;
  std::string in_use;
  std::map<std::string, std::vector<std::string>> images;  // and the layers of each
  std::vector<std::string> layers;
  std::vector<std::pair<std::string, std::string>> containers;  // and the images of each, in lines
  std::vector<std::string> unfinished;                          // pulls
};

Images::Images(const LauncherPorts& ports, ImagesOptions options, Removal& removal)
    : ports_(ports),
      options_(std::move(options)),
      removal_(removal),
      layer_remover_(ports, options_.directory, options_.environment),
      content_(ports,
               {options_.directory.substr(0, options_.directory.rfind('/')), options_.environment,
                options_.stall_timeout},
               removal),
      peers_(ports, removal,
             {options_.directory, options_.environment, content_.files(),
              [this](const content::Reference& key) { return id_of(indexed_key(key)); }}) {}

Images::~Images() = default;

void Images::start(const std::set<std::string>& running) {
  if (options_.runtime.empty() || !options_.is_root) {
    return decide(
        options_.runtime.empty()
            ? "no OCI runtime is installed; the packages runc, skopeo and umoci are needed"
            : "the agent does not run as root");
  }
  auto back = scope_.wrap([this, running](const std::shared_ptr<Opened>& found) {
    std::vector<std::string> left = found->unfinished;
    for (const auto& [container, images] : found->containers) {
      if (running.contains(container)) {
        std::istringstream lines(images);
        for (std::string id; std::getline(lines, id);) {
          containers_[container].insert(id);
        }
      } else {
        left.push_back(options_.directory + "/containers/" + container);
      }
    }
    removal_.remove(left);
    opened(*found);
  });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, directory = options_.directory] {
        auto found = std::make_shared<Opened>();
        for (const char* name : {"images", "layers", "containers", "trial/lower", "trial/upper",
                                 "trial/work", "trial/root", "layer-removal", "eviction"}) {
          if (found->status) {
            found->status = disk->make_passing_directories(directory + "/" + name);
          }
        }
        found->index = text_or_none(*disk, directory + "/index");
        found->in_use = text_or_none(*disk, directory + "/in-use");
        found->layers = names_in(*disk, directory + "/layers");
        for (const std::string& id : names_in(*disk, directory + "/images")) {
          found->images[id] = layers_of_image(*disk, directory + "/images/" + id);
          // Older agents left it there.
          static_cast<void>(disk->remove(directory + "/images/" + id + "/auth.json"));
        }
        for (const std::string& name : names_in(*disk, directory + "/containers")) {
          found->containers.emplace_back(
              name, text_or_none(*disk, directory + "/containers/" + name + "/image"));
        }
        for (const std::string& name : names_in(*disk, directory)) {
          if (name.starts_with("new-")) {
            found->unfinished.push_back(directory + "/" + name);
          }
        }
        return found;
      },
      back);
}

void Images::opened(const Opened& opened) {
  if (!opened.status) {
    return decide(opened.status.error().message);
  }
  if (!needed_) {
    needed_.emplace();
    std::istringstream lines(opened.in_use);
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with("image ")) {
        needed_->insert(line.substr(line.find(' ') + 1));
      }
    }
  }
  // One that cannot be read names nothing: what was there is pulled anew.
  const auto index = json::parse(opened.index);
  const std::int64_t format = index ? (*index)["format"].as_int() : 0;
  const bool known = format == 1 || format == index_format;
  layers_.insert(opened.layers.begin(), opened.layers.end());
  for (const auto& [id, layers] : opened.images) {
    const bool is_whole = count_stored(layers) == layers.size();
    const Json* names = known && is_whole ? (*index)["images"].find(id) : nullptr;
    if (names == nullptr && !in_use(id)) {
      discard("images/" + id);
      continue;
    }
    Image& image = index_[id];
    image.layers = layers;
    image.used_ms = ports_.lane.wall().millis;  // when that was, is not kept
    for (const Json& name : names == nullptr ? Json::Array() : names->items()) {
      image.names.emplace(name.as_string());
    }
  }
  discard_unused_layers();
  is_open_ = true;
  run_trial();
}

void Images::run_trial() {
  if (trial_ != nullptr) {
    return;
  }
  ports::ProcessSpec spec;
  spec.argv = {"/bin/sh", "-c", trial_script, std::to_string(ports_.lane.entropy().next())};
  spec.env = options_.environment;
  spec.directory = options_.directory + "/trial";
  trial_ = std::make_unique<Program>(ports_, std::move(spec), [this](const ProgramEnd& end) {
    const auto over = std::move(trial_);
    decide(end.well() ? "" : last_words(end.errors));
  });
}

void Images::decide(const std::string& why_not) {
  decided_ = true;
  why_not_ = why_not;
  ports_.lane.log().info("agent", "images {}", in_words());
  for (const auto& ask : std::exchange(waiting_, {})) {
    ask();
  }
}

std::string Images::in_words() const {
  if (!decided_) {
    return "";
  }
  return why_not_.empty() ? "can be run, by " + options_.runtime : "cannot be run: " + why_not_;
}

void Images::provide(const containerizer::ImageWish& wish, const std::string& container, Done done,
                     const std::string& name_space, const std::string& payer) {
  if (!decided_) {
    waiting_.push_back([=, this] { provide(wish, container, done, name_space, payer); });
    return;
  }
  Asked asked{wish, container, std::move(done), peer_key(wish, name_space)};
  asked.payer = payer.empty() ? name_space : payer;
  // The trial may have been killed, or what it missed may have been installed since.
  if (!why_not_.empty() && is_open_) {
    waiting_.push_back([this, asked] { answer(asked); });
    return run_trial();
  }
  answer(std::move(asked));
}

void Images::answer(Asked asked) {
  const containerizer::ImageWish& wish = asked.wish;
  if (!why_not_.empty()) {
    ports_.lane.after(Duration(), scope_.wrap([done = asked.done, why = why_not_] {
      done(Error{ErrorCode::unsupported, "images cannot be run on this agent: " + why});
    }));
    return;
  }
  std::vector<containerizer::ContentNeed> needs = wish.objects;
  if (const auto stored = content::parse_reference(wish.image.name);
      stored && id_of(indexed_name(wish)) == nullptr) {
    needs.push_back({*stored});
  }
  if (needs.empty()) {
    return find_or_pull(std::move(asked));
  }
  content_.await(asked.container, std::move(needs), [this, asked](const Status& arrived) {
    arrived ? find_or_pull(asked) : asked.done(arrived.error());
  });
}

void Images::find_or_pull(Asked asked) {
  const containerizer::ImageReference& image = asked.wish.image;
  const std::string name = indexed_name(asked.wish);
  const std::string* id = id_of(name);
  if (id == nullptr && asked.key) {  // it may have come from another node
    id = id_of(indexed_key(*asked.key));
  }
  // Whether a file is still the same is found out like a pull.
  if (id != nullptr && image.file.empty() &&
      (!asked.wish.force_pull || image.host == content::store_host)) {
    hand_over(std::move(asked), *id);
  } else {
    pull(std::move(asked), name);
  }
}

void Images::take_from_peer(const Asked& asked, const Error& of_registry) {
  if (!asked.may_use_copy() || of_registry.code != ErrorCode::unreachable) {
    return refuse({asked}, of_registry);
  }
  peers_.search(asked.container, *asked.key, [this, asked, of_registry](const auto& object) {
    object ? use_copy(asked, *object) : refuse({asked}, of_registry);
  });
}

// A silent registry takes minutes to fail. Its pull goes on until a copy is found.
void Images::search_meanwhile(const std::string& pull_key) {
  const auto found = pulls_.find(pull_key);
  for (const Asked& asked : found == pulls_.end() ? std::vector<Asked>() : found->second->asked) {
    if (asked.may_use_copy() && !peers_.is_awaited_by(asked.container)) {
      peers_.search(asked.container, *asked.key, [this, asked](const auto& object) {
        if (object && cancel(asked.container)) {
          use_copy(asked, *object);
        }
      });
    }
  }
}

// It is indexed by its key alone, because the registry has not granted it to this node.
void Images::use_copy(Asked asked, const content::Reference& object) {
  asked.copy = object;
  content_.await(asked.container, {{object}}, [this, asked](const Status& arrived) {
    arrived ? pull(asked, indexed_key(*asked.key)) : asked.done(arrived.error());
  });
}

void Images::share(const containerizer::ImageWish& wanted, const std::string& name_space) {
  const std::string* id = id_of(indexed_name(wanted));
  if (id == nullptr) {
    return;
  }
  // Its tasks will name the digest.
  const auto pinned = containerizer::parse_reference(wanted.image.name + "@" + digest_of(wanted));
  if (const auto key =
          peer_key({pinned ? *pinned : wanted.image, false, wanted.credentials}, name_space)) {
    set_key(*key, *id);
  }
}

void Images::set_key(const content::Reference& key, const std::string& id) {
  const std::string name = indexed_key(key);
  if (const auto image = index_.find(id);
      image != index_.end() && !image->second.names.contains(name)) {
    for (auto& [other, one] : index_) {
      one.names.erase(name);
    }
    image->second.names.insert(name);
    write_index();
  }
}

const std::string* Images::id_of(const std::string& name) const {
  for (const auto& [id, image] : index_) {
    if (image.names.contains(name)) {
      return &id;
    }
  }
  return nullptr;
}

std::string Images::digest_of(const containerizer::ImageWish& wanted) const {
  const std::string name = indexed_name(wanted);
  const std::string* id = id_of(name);
  if (id == nullptr) {
    return "";
  }
  for (const std::string& other : index_.at(*id).names) {
    if (is_resolution(other, name)) {
      return other.substr(name.size() + 1);
    }
  }
  return "";
}

void Images::pull(Asked asked, const std::string& name) {
  // Those who have other credentials or limits may not share the answer.
  const std::string key = name + " " + asked.wish.confined_to;
  std::unique_ptr<Pull>& under_way = pulls_[key];
  if (under_way != nullptr) {
    under_way->asked.push_back(std::move(asked));
    return;
  }
  under_way = std::make_unique<Pull>();
  Pull& begun = *under_way;
  begun.started = ports_.lane.now();
  begun.directory = options_.directory + "/new-" + std::to_string(ports_.lane.entropy().next());
  PullWish wish{asked.wish.image,
                asked.wish.credentials.empty() ? options_.credentials : asked.wish.credentials,
                begun.directory, options_.environment, options_.stall_timeout};
  wish.runs_helpers = asked.wish.credentials.empty();
  wish.credentials_file = asked.wish.credentials.empty() ? options_.credentials_file : "";
  wish.confined_to = asked.wish.confined_to;
  wish.program = options_.program;
  wish.copy = asked.copy;
  wish.on_silence = scope_.wrap([this, key] { search_meanwhile(key); });
  if (const std::string* id = id_of(name)) {
    wish.last_names = index_.at(*id).names;
  }
  ports_.lane.log().info("agent", "pulling the image {}", asked.wish.image.name);
  begun.asked.push_back(std::move(asked));
  auto back = scope_.wrap([this, key, name, wish](const Status& made) {
    if (const auto it = pulls_.find(key);
        it == pulls_.end() || it->second->directory != wish.directory) {
      return removal_.remove({wish.directory});  // cancelled
    }
    if (!made) {
      return pulled(key, name, made.error());
    }
    pulls_.at(key)->pull = std::make_unique<ImagePull>(
        ports_, wish, [this](const std::string& digest) { return id_of(digest) != nullptr; },
        [this](const std::vector<std::string>& layers) { return count_stored(layers); },
        [this, key, name](const Result<Pulled>& result) { pulled(key, name, result); });
  });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, directory = begun.directory] {
        return disk->make_passing_directories(directory);
      },
      back);
}

void Images::pulled(const std::string& key, const std::string& name, const Result<Pulled>& result) {
  const std::unique_ptr<Pull> over = std::move(pulls_.at(key));
  pulls_.erase(key);
  for (const Asked& asked : over->asked) {
    peers_.cancel(asked.container);
  }
  if (!result) {
    removal_.remove({over->directory});
    for (const Asked& asked : over->asked) {
      take_from_peer(asked, result.error());
    }
    return;
  }
  const std::string* known = result->id.empty() ? id_of(result->digest) : nullptr;
  if (result->id.empty() && known == nullptr) {
    removal_.remove({over->directory});
    return refuse(over->asked, Error{ErrorCode::busy, "it was removed meanwhile"});
  }
  if (on_pulled_) {
    on_pulled_(ports_.lane.now() - over->started);
  }
  const std::string id = known == nullptr ? result->id : *known;
  const bool is_new = !index_.contains(id);
  for (auto& [other, image] : index_) {
    image.names.erase(name);  // a tag that has moved on
    std::erase_if(image.names, [&name](const auto& one) { return is_resolution(one, name); });
  }
  Image& image = index_[id];
  image.used_ms = ports_.lane.wall().millis;
  image.names.insert(name);
  if (is_new) {
    image.layers = result->layers;
  }
  if (!result->digest.empty()) {
    image.names.insert(result->digest);
  }
  image.names.merge(pinned_names(over->asked.front().wish.image, name, result->digest));
  for (const Asked& asked : over->asked) {
    containers_[asked.container].insert(id);  // M1
  }
  auto back = scope_.wrap(
      [this, id, directory = over->directory, asked = over->asked](const Status& placed) {
        removal_.remove({directory});
        if (!placed) {
          index_.erase(id);
          return refuse(asked, placed.error());
        }
        write_index();
        if (const auto placed_image = index_.find(id); placed_image != index_.end()) {
          add_layers(placed_image->second, asked.front().payer);
        }
        for (const Asked& one : asked) {
          hand_over(one, id);
        }
      });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, is_new, from = over->directory, store = options_.directory,
       id]() -> Status {
        if (!is_new) {
          return {};
        }
        SYNOD_TRY(store_layers(*disk, from, store + "/layers"));
        return put_in_place(*disk, from + "/image", store + "/images/" + id);
      },
      back);
}

void Images::refuse(const std::vector<Asked>& asked, const Error& why) {
  for (const Asked& one : asked) {
    containers_.erase(one.container);
    one.done(Error{why.code, "image " + one.wish.image.name + ": " + why.message});
  }
}

void Images::hand_over(Asked asked, const std::string& id) {
  containers_[asked.container].insert(id);
  if (asked.key) {
    set_key(*asked.key, id);
  }
  auto back = scope_.wrap([this, id, asked = std::move(asked)](const Result<Provided>& made) {
    if (!made) {
      if (made.error().code == ErrorCode::not_found) {
        index_.erase(id);  // somebody took its files: it is pulled anew by the next who asks
      }
      return refuse({asked}, made.error());
    }
    asked.done(made);
  });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, directory = options_.directory + "/images/" + id, id] {
        return read_image(*disk, directory, id);
      },
      back);
}

bool Images::cancel(const std::string& container) {
  const bool was_searching = peers_.cancel(container);
  for (auto it = pulls_.begin(); it != pulls_.end(); ++it) {
    Pull& pull = *it->second;
    if (std::erase_if(pull.asked,
                      [&container](const Asked& one) { return one.container == container; }) == 0) {
      continue;
    }
    if (pull.asked.empty()) {
      const std::string directory = pull.directory;
      pulls_.erase(it);  // ends its programs
      removal_.remove({directory});
    }
    return true;
  }
  return was_searching || content_.cancel(container);
}

std::string Images::progress(const std::string& container) const {
  for (const auto& [key, pull] : pulls_) {
    const bool is_asked = std::ranges::contains(pull->asked, container, &Asked::container);
    if (is_asked && pull->pull != nullptr) {
      return pull->pull->progress();
    }
  }
  if (peers_.is_awaited_by(container)) {
    return "the registry does not answer; looking for the image on other nodes";
  }
  return content_.is_awaited_by(container) ? "waiting for its files from the content store" : "";
}

void Images::release(const std::string& container) {
  const auto it = containers_.find(container);
  if (it == containers_.end()) {
    return;
  }
  for (const std::string& id : it->second) {
    if (const auto image = index_.find(id); image != index_.end()) {
      image->second.used_ms = ports_.lane.wall().millis;
    }
  }
  containers_.erase(it);
  content_.note_release();
  removal_.remove({options_.directory + "/containers/" + container});
}

bool Images::in_use(const std::string& id) const {
  return peers_.is_packing(id) ||
         std::any_of(containers_.begin(), containers_.end(),
                     [&id](const auto& item) { return item.second.contains(id); });
}

bool Images::is_needed(const Image& image) const {
  return needed_ && std::ranges::any_of(image.names, [this](const std::string& name) {
           return needed_->contains(name.substr(0, name.rfind('#')));
         });
}

// containerizer/keep_layer.sh reads the file too.
void Images::keep(InUse in_use, const std::function<void(const Status&)>& done) {
  std::string text;
  for (const std::string& name : in_use.images) {
    text += "image " + name + "\n";
  }
  for (const std::string& app : in_use.layers) {
    text += "layers " + app + "\n";
  }
  needed_ = std::move(in_use.images);
  // Before the write, which a full disk fails.
  if (options_.is_root && !options_.runtime.empty()) {
    layer_remover_.set_deleted(std::move(in_use.deleted));
  }
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, directory = options_.directory, text]() -> Status {
        SYNOD_TRY(disk->make_directories(directory));
        return ports::write_file_atomically(*disk, directory + "/in-use", text);
      },
      scope_.wrap([done](const Status& written) { done(written); }));
}

// One without a name is not wanted any more.
void Images::prune(const std::set<std::string>& but_for) {
  for (auto& [id, image] : index_) {
    const bool stays =
        in_use(id) ||
        std::any_of(image.names.begin(), image.names.end(), [&](const std::string& name) {
          return but_for.contains(name.substr(0, name.rfind('#')));
        });
    if (!stays) {
      image.names.clear();
    }
  }
  write_index();
}

void Images::on_space(const ports::Space& space) {
  if (!decided_ || !why_not_.empty() || removal_.busy()) {
    return;
  }
  content_.make_room(space);
  const std::int64_t now = ports_.lane.wall().millis;
  const bool full = space.available_bytes < space.total_bytes / room_parts;
  auto oldest = index_.end();
  for (auto it = index_.begin(); it != index_.end(); ++it) {
    const bool unwanted =
        it->second.names.empty() || full || now - it->second.used_ms > options_.unused_max.millis();
    if (unwanted && !in_use(it->first) && !is_needed(it->second) &&
        (oldest == index_.end() || it->second.used_ms < oldest->second.used_ms)) {
      oldest = it;
    }
  }
  if (oldest == index_.end()) {
    return;
  }
  ports_.lane.log().info(
      "agent", "removing the image {}, which no container uses{}",
      oldest->second.names.empty() ? oldest->first : *oldest->second.names.begin(),
      full ? ": the disk is almost full" : "");
  discard("images/" + oldest->first);
  index_.erase(oldest);
  write_index();
  discard_unused_layers();
}

std::size_t Images::count_stored(const std::vector<std::string>& layers) const {
  const auto is_stored = [this](const std::string& name) { return layers_.contains(name); };
  return static_cast<std::size_t>(std::ranges::find_if_not(layers, is_stored) - layers.begin());
}

void Images::discard_unused_layers() {
  std::set<std::string> used;
  for (const auto& [id, image] : index_) {
    used.insert(image.layers.begin(), image.layers.end());
  }
  for (const auto& [key, pull] : pulls_) {
    if (pull->pull != nullptr) {
      used.insert(pull->pull->layers().begin(), pull->pull->layers().end());
    }
  }
  for (auto it = layers_.begin(); it != layers_.end();) {
    if (used.contains(*it)) {
      ++it;
    } else {
      discard("layers/" + *it);
      it = layers_.erase(it);
    }
  }
}

// By another name: before its files are gone the same image may have been pulled again.
void Images::discard(const std::string& path) {
  const std::string aside =
      options_.directory + "/new-" + std::to_string(ports_.lane.entropy().next());
  auto back = scope_.wrap([this, aside] { removal_.remove({aside}); });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, from = options_.directory + "/" + path, aside] {
        static_cast<void>(disk->rename(from, aside));
      },
      back);
}

std::string Images::index_text() const {
  Json images = Json::object();
  for (const auto& [id, image] : index_) {
    Json names = Json::array();
    for (const std::string& name : image.names) {
      names.push(name);
    }
    images.set(id, names);
  }
  return json::to_string(Json::object({{"format", index_format}, {"images", images}})) + "\n";
}

void Images::write_index() {
  ports_.journal_lane.post([disk = &ports_.disk, log = &ports_.lane.log(),
                            path = options_.directory + "/index", text = index_text()] {
    if (const Status kept = ports::write_file_atomically(*disk, path, text); !kept) {
      log->warning("agent", "{}", to_string(kept.error()));
    }
  });
}

}  // namespace synod::agent
