#include "orchestration/agent/images/content_files.h"

#include <fmt/format.h>

#include <algorithm>

#include "platform/access/digest.h"

namespace synod::agent {
namespace {

constexpr std::size_t stored_file_size_max = 8 << 20;
constexpr Duration upload_lifetime = Duration::seconds(3600);

// So that a quota also bounds the number of files.
std::uint64_t charge_for(std::uint64_t size) { return std::max<std::uint64_t>(size, 16 << 10); }

std::uint64_t excess_of(std::uint64_t amount, std::uint64_t limit) {
  return amount - std::min(amount, limit);
}

std::uint64_t size_of_file(ports::Disk& disk, const std::string& path) {
  const auto file = disk.open(path, ports::OpenMode::read);
  return file ? (*file)->size().value_or(0) : 0;
}

}  // namespace

std::string ContentFiles::index_path(const content::Reference& object) const {
  return directory_ + "/" + object.name_space + "/objects/" + object.digest;
}

std::string ContentFiles::chunk_path(const std::string& name_space,
                                     const std::string& digest) const {
  return directory_ + "/" + name_space + "/chunks/" + digest;
}

std::vector<content::Reference> ContentFiles::list() const {
  std::vector<content::Reference> objects;
  for (const std::string& name_space : disk_.list(directory_).value_or({})) {
    for (const std::string& name : disk_.list(index_path({name_space, ""})).value_or({})) {
      if (content::is_digest(name)) {
        objects.push_back({name_space, name});
      }
    }
  }
  return objects;
}

bool ContentFiles::has(const content::Reference& object) const {
  return disk_.exists(index_path(object)).value_or(false);
}

bool ContentFiles::is_unpacked(const content::Reference& object) const {
  const auto trees = disk_.list(directory_ + "/" + object.name_space + "/trees/" + object.digest);
  return trees && std::ranges::any_of(
                      *trees, [](const std::string& name) { return !name.ends_with(".new"); });
}

content::Index ContentFiles::index_of(const content::Reference& object) const {
  const Bytes text = ports::read_file(disk_, index_path(object), stored_file_size_max).value_or("");
  return content::parse_index(text).value_or({});
}

// 0 if it is not stored yet: its own check then counts the others.
std::uint64_t ContentFiles::size_to_unpack(const content::Reference& object) const {
  std::uint64_t size = 0;
  if (!is_unpacked(object)) {
    for (const content::Chunk& chunk : index_of(object)) {
      size += chunk.size;
    }
  }
  return size;
}

Result<ContentFiles::Shortage> ContentFiles::shortage_for(const std::string& name_space,
                                                          std::uint64_t bytes, std::uint64_t quota,
                                                          bool is_awaited,
                                                          std::uint64_t unpacked_bytes) {
  if (!used_.contains(name_space)) {
    SYNOD_TRY(disk_.make_directories(directory_));
    if (const Status own = disk_.make_own_directory(directory_, ports::Disk::Passage::closed);
        !own && own.error().code != ErrorCode::unsupported) {  // a disk without users
      return own.error();
    }
    std::uint64_t used = 0;
    for (const std::string& folder : {index_path({name_space, ""}), chunk_path(name_space, "")}) {
      SYNOD_TRY(disk_.make_directories(folder.substr(0, folder.size() - 1)));
      for (const std::string& name : disk_.list(folder).value_or({})) {
        used += charge_for(size_of_file(disk_, folder + name));
      }
    }
    used_[name_space] = used;
  }
  SYNOD_TRY_ASSIGN(const ports::Space space, disk_.space(directory_));
  // A spare copy can go to another node. A task needs room to start.
  const std::uint64_t reserve =
      std::min<std::uint64_t>(space.total_bytes / 10, is_awaited ? 32 << 20 : 1 << 30);
  const std::uint64_t needed = bytes + unpacked_bytes;
  const std::uint64_t over_quota = excess_of(used_[name_space] + bytes, quota);
  Shortage shortage{
      {},
      std::max(over_quota, excess_of(needed + reserve, space.available_bytes)),
      std::min(bytes, excess_of(needed + space.total_bytes / 10, space.available_bytes))};
  if (over_quota > 0) {
    shortage.status =
        Error{ErrorCode::too_large,
              fmt::format("/{} has {} MiB in the content store, and {} MiB more would exceed "
                          "its quota of {} MiB (the app schedulers' --content_quota_mib)",
                          name_space, used_[name_space] >> 20, (bytes >> 20) + 1, quota >> 20)};
  } else if (shortage.bytes > 0) {
    shortage.status =
        Error{ErrorCode::full, fmt::format("its disk has no room for {} MiB", (needed >> 20) + 1)};
  }
  return shortage;
}

// The fewest that keep the store out of the disk's reserve, or else the fewest that make it fit.
Status ContentFiles::remove_spare(const std::string& name_space, const Shortage& shortage,
                                  Spare& spare) {
  std::map<std::string, int> uses;  // by chunk
  for (const std::string& digest : disk_.list(index_path({name_space, ""})).value_or({})) {
    for (const content::Chunk& chunk : index_of({name_space, digest})) {
      ++uses[chunk.digest];
    }
  }
  std::vector<std::string> stored;
  std::vector<std::uint64_t> freed = {0};  // by so many of them
  for (const std::string& digest : spare.offered) {
    if (!content::is_digest(digest) || !has({name_space, digest}) ||
        std::ranges::contains(stored, digest)) {
      continue;
    }
    stored.push_back(digest);
    freed.push_back(freed.back() + charge_for(0));
    for (const content::Chunk& chunk : index_of({name_space, digest})) {
      if (--uses[chunk.digest] == 0 && !uploading_.contains(chunk_path(name_space, chunk.digest))) {
        freed.back() += charge_for(chunk.size);
      }
    }
  }
  auto enough =
      std::ranges::lower_bound(freed, std::max(shortage.bytes, shortage.bytes_in_reserve));
  enough = enough == freed.end() ? std::ranges::lower_bound(freed, shortage.bytes) : enough;
  stored.resize(enough == freed.end() ? 0 : static_cast<std::size_t>(enough - freed.begin()));
  for (const std::string& digest : stored) {
    SYNOD_TRY(remove({name_space, digest}));
    spare.removed.push_back(digest);
  }
  return {};
}

Result<std::set<std::string>> ContentFiles::put_index(const content::Reference& object,
                                                      ByteView text, std::uint64_t quota,
                                                      Instant now, bool is_awaited,
                                                      const std::vector<std::string>& beside,
                                                      Spare* spare) {
  SYNOD_TRY_ASSIGN(const content::Index index, content::parse_index(text));
  if (access::to_hex(access::sha256(text)) != object.digest) {
    return Error{ErrorCode::malformed, "the index has another digest"};
  }
  std::set<std::string> missing;
  std::uint64_t bytes = charge_for(text.size());
  std::uint64_t size = 0;
  for (const content::Chunk& chunk : index) {
    size += chunk.size;
    const std::string path = chunk_path(object.name_space, chunk.digest);
    if (size_of_file(disk_, path) == chunk.size) {
      uploading_[path] = now;
    } else if (missing.insert(chunk.digest).second) {
      bytes += charge_for(chunk.size);
    }
  }
  std::uint64_t unpacked = is_awaited && !is_unpacked(object) ? size : 0;
  for (const std::string& digest : beside) {
    if (content::is_digest(digest) && digest != object.digest) {
      unpacked += size_to_unpack({object.name_space, digest});
    }
  }
  const bool is_stored = missing.empty() && has(object);
  if (!is_stored || unpacked != 0) {
    const auto measure = [&] {
      return shortage_for(object.name_space, is_stored ? 0 : bytes, quota, is_awaited, unpacked);
    };
    SYNOD_TRY_ASSIGN(Shortage shortage, measure());
    if (spare != nullptr && (shortage.bytes > 0 || shortage.bytes_in_reserve > 0)) {
      sweep(now);
      SYNOD_TRY_ASSIGN(shortage, measure());
      SYNOD_TRY(remove_spare(object.name_space, shortage, *spare));
      sweep(now);
      SYNOD_TRY_ASSIGN(shortage, measure());
    }
    SYNOD_TRY(shortage.status);
  }
  if (missing.empty() && !is_stored) {
    SYNOD_TRY(ports::write_file_atomically(disk_, index_path(object), text));
    used_[object.name_space] += bytes;
  }
  for (auto chunk = index.begin(); missing.empty() && chunk != index.end(); ++chunk) {
    uploading_.erase(chunk_path(object.name_space, chunk->digest));  // its index keeps it now
  }
  return missing;
}

Status ContentFiles::put_chunk(const std::string& name_space, ByteView data, std::uint64_t quota,
                               Instant now, bool is_awaited) {
  if (data.empty() || data.size() > content::chunk_size_max) {
    return Error{ErrorCode::malformed, "a chunk has between 1 byte and 2 MiB"};
  }
  const std::string path = chunk_path(name_space, access::to_hex(access::sha256(data)));
  if (size_of_file(disk_, path) != data.size()) {
    SYNOD_TRY_ASSIGN(const Shortage shortage,
                     shortage_for(name_space, charge_for(data.size()), quota, is_awaited));
    SYNOD_TRY(shortage.status);
    SYNOD_TRY(ports::write_file_atomically(disk_, path, data));
    used_[name_space] += charge_for(data.size());
  }
  uploading_[path] = now;
  return {};
}

Result<Bytes> ContentFiles::read_verified(const std::string& path) {
  SYNOD_TRY_ASSIGN(Bytes data, ports::read_file(disk_, path, stored_file_size_max));
  if (path.ends_with(access::to_hex(access::sha256(data)))) {
    return data;
  }
  SYNOD_TRY(disk_.remove(path));
  return Error{ErrorCode::not_found, path + " was damaged"};
}

Result<Bytes> ContentFiles::read(const content::Reference& object, const std::string& chunk) {
  auto data =
      read_verified(chunk.empty() ? index_path(object) : chunk_path(object.name_space, chunk));
  if (!data && data.error().code == ErrorCode::not_found) {
    SYNOD_TRY(remove(object));
  }
  return data;
}

Status ContentFiles::remove(const content::Reference& object) {
  SYNOD_TRY(has(object) ? disk_.remove(index_path(object)) : Status());
  return disk_.sync_directory(index_path({object.name_space, ""}));  // S1
}

void ContentFiles::sweep(Instant now) {
  std::erase_if(uploading_, [now](const auto& one) { return now - one.second >= upload_lifetime; });
  used_.clear();
  for (const std::string& name_space : disk_.list(directory_).value_or({})) {
    auto objects = disk_.list(index_path({name_space, ""}));
    bool is_known = objects.has_value();
    std::set<std::string> kept;
    for (const std::string& name : std::move(objects).value_or({})) {
      auto text = read_verified(index_path({name_space, name}));
      is_known = is_known && text;
      for (const content::Chunk& chunk :
           content::parse_index(std::move(text).value_or("")).value_or({})) {
        kept.insert(chunk.digest);
      }
    }
    for (const std::string& name : disk_.list(chunk_path(name_space, "")).value_or({})) {
      if (is_known && !kept.contains(name) && !uploading_.contains(chunk_path(name_space, name))) {
        static_cast<void>(disk_.remove(chunk_path(name_space, name)));  // or at the next sweep
      }
    }
  }
}

}  // namespace synod::agent
