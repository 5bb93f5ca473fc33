#include "orchestration/agent/images/image_pull.h"

#include <algorithm>
#include <utility>

#include "orchestration/agent/images/join_chunks.sh.h"
#include "orchestration/agent/images/keep_blobs.sh.h"
#include "orchestration/agent/images/layers.h"
#include "orchestration/agent/images/unpack_copy.sh.h"
#include "orchestration/agent/images/without_policy.sh.h"
#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/content/mounting.h"
#include "orchestration/containerizer/images/manifest.h"
#include "platform/access/digest.h"
#include "platform/ports/submit.h"

namespace synod::agent {

namespace {

constexpr char layout_image[] = "oci:layout:image";
constexpr char mounted_file[] = "confined-image";  // in the pull's directory
constexpr int tries_max = 5;
constexpr int first_tries_max = 3;  // while nothing has arrived at all: is it there?
// Less than that is no reason to go on for ever.
constexpr std::uint64_t progress_min = 64 << 10;
constexpr int watches_per_stall = 6;
constexpr Duration silence_interval = Duration::seconds(5);
constexpr std::uint64_t bytes_per_mb = 1'000'000;

std::string seconds_in_words(Duration duration) {
  return std::to_string(duration.seconds()) + (duration.seconds() == 1 ? " second" : " seconds");
}

}  // namespace

ImagePull::ImagePull(const LauncherPorts& ports, PullWish wish, Known known, Stored stored,
                     Done done)
    : ports_(ports),
      wish_(std::move(wish)),
      known_(std::move(known)),
      stored_(std::move(stored)),
      done_(std::move(done)),
      source_(wish_.reference.sources.front()) {
  if (!is_remote() && !wish_.confined_to.empty()) {
    confined_file_ = std::exchange(wish_.reference.file, mounted_file);
    for (std::string& source : wish_.reference.sources) {
      source.replace(source.find(confined_file_), confined_file_.size(), mounted_file);
    }
  }
  if (wish_.copy) {
    unpack_copy(*wish_.copy);
  } else if (const auto object = content::parse_reference(wish_.reference.name)) {
    join_chunks(*object);
  } else if (!is_remote()) {
    identify();
  } else if (wish_.credentials.empty() || !wish_.credentials_file.empty()) {
    report_silence(0);
    find_credentials();
  } else {
    report_silence(0);
    use_credentials(wish_.credentials);
  }
}

// skopeo finds most of them by itself, but not what a program of another's knows.
void ImagePull::find_credentials() {
  auto back = scope_.wrap(
      [this](const std::string& text) { text.empty() ? begin() : use_credentials(text); });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, wish = wish_] {
        if (wish.credentials_file.empty()) {
          return usual_credentials(*disk, wish.environment, wish.reference.host);
        }
        // Passwords expire, and a new login rewrites the file.
        constexpr std::size_t size_max = 4 << 20;
        const auto text = ports::read_file(*disk, wish.credentials_file, size_max);
        return text && !text->empty() ? *text : wish.credentials;
      },
      back);
}

void ImagePull::use_credentials(const std::string& text) {
  const auto credentials = containerizer::credentials_for(text, wish_.reference.host);
  if (!credentials) {
    ports_.lane.after(Duration(), scope_.wrap([this, why = credentials.error()] { finish(why); }));
  } else if (credentials->helper.empty() || !wish_.runs_helpers) {
    if (!credentials->helper.empty()) {
      login_trouble_ = "a credential helper that a framework names is not run";
    }
    keep_credentials(credentials->file);
  } else {
    ask_helper(*credentials);
  }
}

// Most images are everybody's: what goes wrong here is told only if this one is not.
void ImagePull::ask_helper(const containerizer::Credentials& credentials) {
  const std::string program = "docker-credential-" + credentials.helper;
  constexpr char script[] =
      "command -v \"$0\" >/dev/null || exit 127; printf %s \"$1\" | timeout 60 \"$0\" get";
  const auto answered = [this, credentials, program](const ProgramEnd& end) {
    const auto file = end.well() ? with_answer(credentials, end.output)
                                 : Result<std::string>(Error{ErrorCode::not_found, ""});
    if (file) {
      return keep_credentials(*file);
    }
    if (end.status.code == 127) {
      login_trouble_ = program + " is not installed on this agent";
    } else if (!end.output.contains("credentials not found")) {
      login_trouble_ = program + " returned no credentials" +
                       (end.well() ? "" : ": " + last_words(end.output + end.errors));
    }
    keep_credentials(credentials.file);
  };
  run({"/bin/sh", "-c", script, program, credentials.server}, answered);
}

void ImagePull::keep_credentials(const std::string& file) {
  has_credentials_ = true;
  auto back = scope_.wrap([this](const Status& made) { made ? begin() : finish(made.error()); });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, directory = wish_.directory, registry = wish_.reference.host, file] {
        return write_credentials(*disk, directory, file, registry);
      },
      back);
}

// `then` gets its result, unless that is an error.
template <typename Work, typename Then>
void ImagePull::on_disk(Work work, Then then) {
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, directory = wish_.directory, work = std::move(work)] {
        return work(*disk, directory);
      },
      scope_.wrap([this, then = std::move(then)](const auto& result) {
        result ? then(result) : finish(result.error());
      }));
}

void ImagePull::begin() {
  if (wish_.last_names.empty()) {
    return on_disk(add_stand_ins, [this](const Status&) { download(); });
  }
  run(containerizer::digest_program(wish_.reference, print_manifest()), [this](
                                                                            const ProgramEnd& end) {
    if (!end.well()) {
      return try_again(containerizer::pull_failure(last_words(end.errors)), [this] { begin(); });
    }
    // A HEAD proves nothing, so it cannot lead to any other image.
    const std::string digest = end.output.substr(0, end.output.find('\n'));
    tries_ = 0;
    std::exchange(wish_.last_names, {}).contains(digest) && known_(digest)
        ? finish(Pulled{digest, ""})
        : begin();
  });
}

void ImagePull::join_chunks(const content::Reference& object) {
  run({"/bin/sh", "-c", containerizer::object_reader_script() + join_chunks_sh, "join",
       "../content/" + object.name_space, object.digest},
      [this](const ProgramEnd& end) {
        containerizer::ImageReference& image = wish_.reference;
        digest_ = image.name;
        image.file = "stored.tar";
        image.sources = {"docker-archive:stored.tar"};
        if (!end.output.empty()) {
          image.sources.emplace_back("oci-archive:stored.tar");
        }
        end.well() ? copy(0) : fail(last_words(end.errors));
      });
}

// Its result has no digest, so that only the name that it is asked for leads to it.
void ImagePull::unpack_copy(const content::Reference& object) {
  const auto use_manifests = [this](const Result<std::vector<Manifest>>& manifests) {
    manifests_ = *manifests;
    const json::Value read = json::parse(manifests_.back().text).value_or({});
    const std::string mixed = containerizer::with_docker_layer_types(read);
    layers_ = containerizer::layer_digests(read);
    convert(mixed.empty() ? manifests_.back().text : mixed);
  };
  const std::size_t at = source_.find('@');
  run({"/bin/sh", "-c", containerizer::object_reader_script() + unpack_copy_sh, "unpack",
       "../content/" + object.name_space, object.digest,
       at == std::string::npos ? "" : source_.substr(at + 1)},
      [this, use_manifests](const ProgramEnd& end) {
        end.well() ? on_disk(downloaded_manifests, use_manifests) : fail(last_words(end.errors));
      });
}

void ImagePull::report_silence(std::uint64_t bytes) {
  const auto compare = [this, bytes](std::uint64_t now) {
    if (is_downloaded_) {
      return;
    }
    report_silence(now);
    if (now == bytes) {
      ports_.lane.after(Duration(), wish_.on_silence);  // which may destroy us
    }
  };
  ports_.lane.after(silence_interval, scope_.wrap([this, compare] { measure(compare); }));
}

// A file that was written anew is another image.
void ImagePull::identify() {
  constexpr char script[] =
      "stat -L -c %i-%s-%y \"$0/index.json\" 2>/dev/null || stat -L -c %i-%s-%y \"$0\"";
  run({"/bin/sh", "-c", script, wish_.reference.file}, [this](const ProgramEnd& end) {
    if (!end.well()) {
      return fail(last_words(end.errors));
    }
    digest_ = wish_.reference.name + "@" + end.output.substr(0, end.output.find('\n'));
    known_(digest_) ? finish(Pulled{digest_, ""}) : copy(0);
  });
}

std::vector<std::string> ImagePull::skopeo(const char* command) const {
  // What it unpacks on the way goes when the pull goes.
  std::vector<std::string> argv = {"skopeo", "--override-os=linux", "--tmpdir=.", command};
  if (has_credentials_) {
    argv.push_back(std::string("--authfile=") + credentials_file);
  }
  return argv;
}

void ImagePull::run(std::vector<std::string> argv, Program::Ended ended) {
  ports::ProcessSpec spec;
  spec.argv =
      confined_file_.empty()
          ? std::move(argv)
          : containerizer::bind_arguments(
                wish_.program, {wish_.confined_to, confined_file_, mounted_file, true}, argv);
  spec.env = wish_.environment;
  spec.directory = wish_.directory;
  ++runs_;
  program_ = std::make_unique<Program>(ports_, std::move(spec),
                                       [this, ended = std::move(ended)](const ProgramEnd& end) {
                                         ++runs_;
                                         ended(end);
                                       });
}

std::vector<std::string> ImagePull::print_manifest() const {
  std::vector<std::string> argv = skopeo("inspect");
  argv.insert(argv.begin() + 1,
              "--command-timeout=" +
                  std::to_string(std::max<std::int64_t>(wish_.stall_timeout.seconds(), 1)) + "s");
  if (wish_.reference.plain_http) {
    argv.emplace_back("--tls-verify=false");
  }
  argv.insert(argv.end(), {"--raw", source_});
  return argv;
}

std::string ImagePull::source_name(std::size_t source) const {
  return is_remote() ? std::string("dir:") + download_blobs : wish_.reference.sources[source];
}

// An index comes alone: skopeo would not tell its digest otherwise.
void ImagePull::download() {
  std::vector<std::string> argv = skopeo("copy");
  if (wish_.reference.plain_http) {
    argv.emplace_back("--src-tls-verify=false");
  }
  argv.insert(argv.end(),
              {"--quiet", "--remove-signatures", "--preserve-digests",
               has_index_ ? "--multi-arch=system" : "--multi-arch=index-only",
               std::string("--digestfile=") + download_digest_file, source_, "oci:download:image"});
  run(std::move(argv), [this](const ProgramEnd& end) {
    if (!end.well()) {
      return recover(containerizer::pull_failure(last_words(end.errors)));
    }
    on_disk(downloaded_manifest, [this](const Result<Manifest>& manifest) { use(*manifest, {}); });
  });
  watch(0, Duration());
}

// A failed download leaves no manifest, which resuming needs. That of Docker's kind of index always
// fails, since a layout cannot hold it.
void ImagePull::recover(const containerizer::PullFailure& failure) {
  if (!layers_.empty() || failure.needs_login) {
    return try_again(failure, [this] { mend(); });
  }
  run(print_manifest(), [this, failure](const ProgramEnd& end) {
    if (!end.well()) {
      return try_again(containerizer::pull_failure(last_words(end.errors)), [this] { download(); });
    }
    use({"sha256:" + access::to_hex(access::sha256(end.output)), end.output}, failure);
  });
}

// `failure`: of the download that was to bring it.
void ImagePull::use(const Manifest& manifest,
                    const std::optional<containerizer::PullFailure>& failure) {
  const json::Value read = json::parse(manifest.text).value_or({});
  const bool is_first_index = read.find("manifests") != nullptr && !has_index_;
  if (failure && !is_first_index && read.find("layers") == nullptr) {
    return try_again(*failure, [this] { download(); });
  }
  if (const std::size_t at = source_.find('@');
      failure && at != std::string::npos && source_.substr(at + 1) != manifest.digest) {
    return fail("the registry sent a manifest with another digest");
  }
  digest_ = digest_.empty() ? manifest.digest : digest_;
  manifests_.push_back(manifest);
  if (known_(digest_)) {
    return finish(Pulled{digest_, ""});
  }
  // By digest from now on: the tag may move. Where we find no instance, skopeo may.
  const std::string instance = containerizer::instance_for(read, containerizer::own_architecture);
  source_ = wish_.reference.repository + "@" +
            (is_first_index && !instance.empty() ? instance : manifest.digest);
  if (is_first_index) {
    has_index_ = true;
    return download();
  }
  layers_ = containerizer::layer_digests(read);
  image_.layers = layer_names(layers_);
  on_disk(
      [read, stored = stored_(image_.layers)](ports::Disk& disk, const std::string& directory) {
        return remove_wrong_stand_ins(disk, directory, read, stored);
      },
      [this, failure, text = manifest.text,
       mixed = containerizer::with_docker_layer_types(read)](const Result<bool>& lacks_blobs) {
        if (failure && !mixed.empty()) {
          download_blobs_of(mixed);
        } else if (failure) {
          try_again(*failure, [this] { mend(); });
        } else if (*lacks_blobs && !std::exchange(has_lacked_blobs_, true)) {
          download();
        } else {
          convert(text);
        }
      });
}

void ImagePull::download_blobs_of(const std::string& manifest) {
  const json::Value read = json::parse(manifest).value_or({});
  std::vector<std::string> blobs = layers_;
  blobs.emplace_back(read["config"]["digest"].as_string());
  std::vector<std::string> argv =
      containerizer::layers_program(wish_.reference, blobs, wish_.stall_timeout);
  argv.insert(argv.begin(), {"/bin/sh", "-c", without_policy_sh, "download"});
  run(std::move(argv), [this, manifest](const ProgramEnd& end) {
    if (end.well()) {
      return convert(manifest);
    }
    try_again({"its download failed: " + containerizer::without_secrets(last_words(end.errors)),
               containerizer::passes(end.status.code.value_or(0))},
              [this, manifest] { download_blobs_of(manifest); });
  });
}

void ImagePull::convert(const std::string& manifest) {
  is_downloaded_ = true;
  on_disk(
      [manifest, originals = manifests_](ports::Disk& disk,
                                         const std::string& directory) -> Status {
        SYNOD_TRY(keep_manifests(disk, directory, originals));
        return finish_download(disk, directory, manifest);
      },
      [this](const Status&) { copy(0); });
}

void ImagePull::copy(std::size_t source) {
  std::vector<std::string> argv = skopeo("copy");
  if (is_remote()) {  // policy.json has judged the download, and may forbid directories
    argv.insert(argv.begin() + 1, "--insecure-policy");
  }
  // umoci reads no other compression.
  argv.insert(argv.end(), {"--quiet", "--remove-signatures", "--dest-compress-format=gzip",
                           source_name(source), layout_image});
  run(std::move(argv), [this, source](const ProgramEnd& end) { copied(end, source); });
}

void ImagePull::copied(const ProgramEnd& end, std::size_t source) {
  if (end.well()) {
    read_config(source_name(source));
  } else if (source + 1 < wish_.reference.sources.size()) {
    copy(source + 1);
  } else if (!is_opened_ && !is_remote()) {
    open_archive(end);
  } else {
    fail(last_words(end.errors));
  }
}

// As by "docker save IMAGE | gzip".
void ImagePull::open_archive(const ProgramEnd& refused) {
  constexpr char script[] = R"sh([ -f "$0" ] || exit 1
case $(head -c 2 "$0" | od -An -tx1) in
  ' 1f 8b') exec gzip -dc ;;
  ' 28 b5') exec zstd -dc ;;
  ' fd 37') exec xz -dc ;;
  ' 42 5a') exec bzip2 -dc ;;
esac <"$0" >opened.tar
exit 1)sh";
  run({"/bin/sh", "-c", script, wish_.reference.file}, [this, refused](const ProgramEnd& end) {
    if (!end.well()) {
      return fail(last_words(end.errors.empty() ? refused.errors : end.errors));
    }
    is_opened_ = true;
    const std::string& whole =
        wish_.reference.sources.back();  // and perhaps the image's name in it
    const std::size_t name = whole.find(wish_.reference.file) + wish_.reference.file.size();
    wish_.reference.sources = {"docker-archive:opened.tar" + whole.substr(name)};
    copy(0);
  });
}

void ImagePull::mend() {
  run(containerizer::layers_program(wish_.reference, layers_, wish_.stall_timeout),
      [this](const ProgramEnd& end) {
        if (!containerizer::passes(end.status.code.value_or(0))) {
          return download();  // which finds what is there now, and knows more ways
        }
        // Where curl gets nothing, skopeo may know a mirror.
        try_again({"the connection to the registry was lost", true},
                  [this] { tries_ == 2 ? download() : mend(); });
      });
}

void ImagePull::measure(std::function<void(std::uint64_t)> then) {
  auto back = scope_.wrap(std::move(then));
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, directory = wish_.directory] {
        return arrived_bytes(*disk, directory);
      },
      back);
}

// skopeo waits for ever for who says nothing any more.
void ImagePull::watch(std::uint64_t bytes, Duration still) {
  const Duration pause = wish_.stall_timeout / watches_per_stall;
  ports_.lane.after(pause, scope_.wrap([this, bytes, still, pause, run = runs_] {
    if (run != runs_) {
      return;
    }
    measure([this, bytes, still, pause, run](std::uint64_t now) {
      if (run != runs_) {
        return;
      }
      seen_ = now;
      if (now != bytes || still + pause < wish_.stall_timeout) {
        return watch(now, now == bytes ? still + pause : Duration());
      }
      ++runs_;
      program_.reset();
      recover({"the registry has sent no data for " + seconds_in_words(wish_.stall_timeout), true});
    });
  }));
}

void ImagePull::try_again(const containerizer::PullFailure& failure, std::function<void()> step) {
  measure([this, failure, step = std::move(step)](std::uint64_t bytes) {
    tries_ = bytes >= arrived_ + progress_min ? 1 : tries_ + 1;
    arrived_ = seen_ = bytes;
    lately_ = failure.why;
    if (!failure.passes || tries_ == (bytes == 0 ? first_tries_max : tries_max)) {
      const std::string often = tries_ > 1 ? ", " + std::to_string(tries_) + " times" : "";
      const std::string more =
          failure.needs_login && !login_trouble_.empty() ? "; " + login_trouble_ : "";
      return finish(Error{failure.passes ? ErrorCode::unreachable : ErrorCode::not_found,
                          failure.why + often + more});
    }
    const Duration pause = Duration::seconds(1LL << (tries_ - 1));
    ports_.lane.log().info("agent", "image {}: {}; retrying in {}", wish_.reference.name,
                           failure.why, seconds_in_words(pause));
    ports_.lane.after(pause, scope_.wrap(step));
  });
}

std::string ImagePull::progress() const {
  std::string text = "pulling the image " + wish_.reference.name;
  if (seen_ >= bytes_per_mb) {
    text += ", " + std::to_string(seen_ / bytes_per_mb) + " MB so far";
  }
  return text + (lately_.empty() ? "" : " (" + lately_ + "; retrying)");
}

// The copy has OCI's format, which has no place for Docker's HEALTHCHECK.
void ImagePull::read_config(const std::string& source) {
  std::vector<std::string> argv = skopeo("inspect");
  argv.insert(argv.end(), {"--config", "--raw", source});
  run(std::move(argv), [this](const ProgramEnd& end) {
    if (end.well()) {
      original_config_ = end.output;
      describe();
    } else {
      fail(last_words(end.errors));
    }
  });
}

void ImagePull::describe() {
  on_disk(
      [config = original_config_, digests = layers_](ports::Disk& disk,
                                                     const std::string& directory) {
        return describe_image(disk, directory, config, digests);
      },
      [this](const Result<Described>& image) {
        image_ = *image;
        unpack();
      });
}

void ImagePull::unpack() {
  run(unpack_program(image_.layers, stored_(image_.layers), image_.architecture, wish_.program),
      [this](const ProgramEnd& end) {
        if (end.status.code == exit_wrong_architecture) {
          return fail("it is built for " + image_.architecture + ", but this machine is " +
                      std::string(containerizer::own_architecture) + " and has no emulator for it");
        }
        end.well() ? keep_blobs() : fail("unpack: " + last_words(end.errors));
      });
}

// The image runs without them, so a failure is ignored.
void ImagePull::keep_blobs() {
  if (manifests_.empty()) {
    return sync();
  }
  const json::Value read = json::parse(manifests_.back().text).value_or({});
  std::vector<std::string> blobs = layers_;
  blobs.emplace_back(read["config"]["digest"].as_string());
  std::vector<std::string> argv = {"/bin/sh", "-c", keep_blobs_sh, "keep", image_.id};
  for (const std::string& digest : blobs) {
    argv.push_back(containerizer::is_sha256_digest(digest) ? digest : "none");
  }
  run(std::move(argv), [this](const ProgramEnd&) { sync(); });
}

// After a power cut an image is whole, or not there at all.
void ImagePull::sync() {
  run({"sync", "--file-system", "."}, [this](const ProgramEnd& end) {
    end.well() ? finish(Pulled{digest_, image_.id, image_.layers})
               : fail("sync: " + last_words(end.errors));
  });
}

void ImagePull::fail(const std::string& said) {
  finish(Error{ErrorCode::not_found, containerizer::pull_failure(said).why});
}

void ImagePull::finish(const Result<Pulled>& result) {
  const Done done = std::move(done_);  // which may destroy us
  done(result);
}

}  // namespace synod::agent
