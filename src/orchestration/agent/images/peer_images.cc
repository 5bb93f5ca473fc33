#include "orchestration/agent/images/peer_images.h"

#include <utility>

#include "orchestration/agent/images/pack_image.sh.h"
#include "orchestration/content/peer_images.h"
#include "platform/access/digest.h"
#include "platform/access/limits.h"
#include "platform/ports/entropy.h"
#include "platform/ports/submit.h"

namespace synod::agent {
namespace {

constexpr Duration peer_search_patience = Duration::seconds(10);
constexpr Duration packed_image_lifetime = Duration::seconds(300);

Result<std::vector<std::string>> pack_program(ports::Disk& disk, const std::string& store,
                                              const std::string& id) {
  const std::string source = "/images/" + id + "/source";
  SYNOD_TRY_ASSIGN(const bool is_kept, disk.exists(store + source));
  if (!is_kept) {
    return Error{ErrorCode::not_found, "its blobs were not kept when it was pulled"};
  }
  return std::vector<std::string>{"/bin/sh", "-c", pack_image_sh, "pack", ".." + source};
}

}  // namespace

struct PeerImages::Archive {
  content::Reference key;
  std::string directory;
  content::Index index = {};
  std::uint64_t stored = 0;  // bytes

  // Returns the name of the object after its last chunk, and until then nothing.
  Result<std::string> store_next(ports::Disk& disk, ContentFiles& files, Instant now) {
    SYNOD_TRY_ASSIGN(const auto file, disk.open(directory + "/image.tar", ports::OpenMode::read));
    SYNOD_TRY_ASSIGN(const Bytes chunk, file->read_at(stored, content::chunk_size_max));
    if (!chunk.empty()) {
      SYNOD_TRY(files.put_chunk(key.name_space, chunk, UINT64_MAX, now));
      index.push_back({access::to_hex(access::sha256(chunk)), chunk.size()});
      stored += chunk.size();
      return std::string();
    }
    const std::string text = content::to_text(index);
    const content::Reference object{key.name_space, access::to_hex(access::sha256(text))};
    SYNOD_TRY(files.put_index(object, text, UINT64_MAX, now));
    return object.text();
  }
};

std::string PeerImages::namespace_of(const std::string& walls) {
  return walls.empty() ? content::unconfined_namespace
                       : content::namespace_of(access::walls_from(walls).value_or({}).place);
}

http::Response PeerImages::handle(const http::Request& request) {
  std::map<std::string, std::string> query(request.query.begin(), request.query.end());
  const auto key = content::parse_reference(query["image"]);
  std::string answer;
  if (!key) {
    asked_until_ = ports_.lane.now() + peer_search_patience;
    for (const auto& [container, search] : searches_) {
      answer += search.key.text() + "\n";
    }
  } else if (request.method == "PUT") {
    for (const auto& [container, search] : std::map(searches_)) {
      if (search.key == *key && cancel(container)) {
        search.found(content::parse_reference(request.body));
      }
    }
  } else {
    answer = offer(*key);
  }
  return {200, {{"Content-Type", "application/octet-stream"}}, answer};
}

void PeerImages::search(const std::string& container, const content::Reference& key, Found found) {
  searches_[container] = {key, std::move(found)};
  give_up_when_unasked(container);
}

void PeerImages::give_up_when_unasked(const std::string& container) {
  if (!searches_.contains(container)) {
    return;
  }
  if (ports_.lane.now() >= asked_until_) {
    return searches_.extract(container).mapped().found(std::nullopt);
  }
  ports_.lane.after(asked_until_ - ports_.lane.now(),
                    scope_.wrap([this, container] { give_up_when_unasked(container); }));
}

std::string PeerImages::offer(const content::Reference& key) {
  if (const auto packed = packed_.find(key); packed != packed_.end()) {
    return packed->second;
  }
  const std::string* id = host_.id_of(key);
  if (id == nullptr) {
    return "";
  }
  if (packing_.empty()) {
    packing_ = *id;
    pack(std::make_shared<Archive>(
        Archive{key, host_.directory + "/new-" + std::to_string(ports_.lane.entropy().next())}));
  }
  return content::image_is_being_packed;
}

void PeerImages::pack(const std::shared_ptr<Archive>& archive) {
  using Command = Result<std::vector<std::string>>;
  const auto run = [this, archive](const Command& command) {
    if (!command) {
      return finish(*archive, command.error());
    }
    ports::ProcessSpec spec;
    spec.argv = *command;
    spec.env = host_.environment;
    spec.directory = archive->directory;
    program_ = std::make_unique<Program>(ports_, spec, [this, archive](const ProgramEnd& end) {
      end.well() ? store(archive) : finish(*archive, Error{ErrorCode::io, last_words(end.errors)});
    });
  };
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, archive, store = host_.directory, id = packing_]() -> Command {
        SYNOD_TRY(disk->make_passing_directories(archive->directory));
        return pack_program(*disk, store, id);
      },
      scope_.wrap(run));
}

// A chunk a turn, so that the journal does not wait for the whole image.
void PeerImages::store(const std::shared_ptr<Archive>& archive) {
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, files = host_.files, archive, now = ports_.lane.now()] {
        return archive->store_next(*disk, *files, now);
      },
      scope_.wrap([this, archive](const Result<std::string>& object) {
        object && object->empty() ? store(archive) : finish(*archive, object);
      }));
}

void PeerImages::finish(const Archive& archive, const Result<std::string>& object) {
  if (!object) {
    ports_.lane.log().warning("agent", "the image {} cannot be sent to another node: {}", packing_,
                              object.error().message);
  }
  packing_.clear();
  packed_[archive.key] = object ? *object : "";
  ports_.lane.after(packed_image_lifetime,
                    scope_.wrap([this, key = archive.key] { packed_.erase(key); }));
  removal_.remove({archive.directory});
}

}  // namespace synod::agent
