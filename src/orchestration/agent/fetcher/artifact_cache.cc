#include "orchestration/agent/fetcher/artifact_cache.h"

#include "platform/ports/entropy.h"

namespace synod::agent {

ArtifactCache::ArtifactCache(const LauncherPorts& ports, ArtifactOptions options, Removal& removal)
    : ports_(ports), options_(std::move(options)), removal_(removal) {
  auto back = scope_.wrap([this](const std::vector<std::string>& left) { removal_.remove(left); });
  ports_.journal_lane.post(
      [disk = &ports_.disk, lane = &ports_.lane, directory = options_.cache_directory, back] {
        const auto names = disk->list(directory);
        std::vector<std::string> left;
        for (const std::string& name : names ? *names : std::vector<std::string>()) {
          left.push_back(directory + "/" + name);
        }
        if (!left.empty()) {
          lane->post([back, left]() mutable { back(left); });
        }
      });
}

void ArtifactCache::provide(const std::string& container, const containerizer::Artifact& artifact,
                            const std::string& user, Ready ready) {
  const Key key{user, artifact.uri.empty() ? artifact.path : artifact.uri};
  const bool is_new = !entries_.contains(key);
  Entry& entry = entries_[key];
  held_[container] = key;
  entry.used = ++uses_;
  if (!is_new && entry.download == nullptr && entry.waiting.empty()) {
    entry.containers.insert(container);
    ports_.lane.after(Duration(),
                      scope_.wrap([ready, path = entry.directory + "/data"] { ready(path); }));
    return;
  }
  entry.waiting[container] = std::move(ready);
  if (is_new) {
    begin(key, artifact);
  }
}

void ArtifactCache::begin(const Key& key, const containerizer::Artifact& artifact) {
  Entry& entry = entries_.at(key);
  // By chance: what an earlier agent left may still be on its way out.
  entry.directory = options_.cache_directory + "/" + std::to_string(ports_.lane.entropy().next());
  DownloadWish wish{artifact, entry.directory, key.first, options_.environment,
                    options_.stall_timeout};
  auto back = scope_.wrap([this, key, wish](const Status& made) {
    const auto it = entries_.find(key);
    if (it == entries_.end() || it->second.directory != wish.directory) {
      return removal_.remove({wish.directory});  // nobody waits any more
    }
    if (!made) {
      return fetched(key, made.error());
    }
    it->second.download = std::make_unique<Download>(
        ports_, wish, [this, key](const Result<std::uint64_t>& size) { fetched(key, size); });
  });
  ports_.journal_lane.post([disk = &ports_.disk, lane = &ports_.lane, directory = entry.directory,
                            user = key.first, back] {
    const Status made = [&]() -> Status {
      SYNOD_TRY(disk->make_passing_directories(directory));
      return user.empty() ? Status() : disk->set_owner(directory, user);
    }();
    lane->post([back, made]() mutable { back(made); });
  });
}

void ArtifactCache::fetched(const Key& key, const Result<std::uint64_t>& size) {
  const auto it = entries_.find(key);
  const std::unique_ptr<Download> over = std::move(it->second.download);
  const std::map<std::string, Ready> waiting = std::move(it->second.waiting);
  it->second.waiting.clear();
  const std::string directory = it->second.directory;
  if (size) {
    it->second.size = *size;
    for (const auto& [container, ready] : waiting) {
      it->second.containers.insert(container);
    }
    shrink(options_.cache_bytes_max);
  } else {
    entries_.erase(it);
    removal_.remove({directory});
  }
  for (const auto& [container, ready] : waiting) {
    if (!size) {
      held_.erase(container);
    }
    ready(size ? Result<std::string>(directory + "/data") : Result<std::string>(size.error()));
  }
}

void ArtifactCache::release(const std::string& container) {
  const auto held = held_.find(container);
  if (held == held_.end()) {
    return;
  }
  const auto it = entries_.find(held->second);
  held_.erase(held);
  Entry& entry = it->second;
  entry.containers.erase(container);
  if (entry.waiting.erase(container) != 0 && entry.waiting.empty()) {
    const std::string directory = entry.directory;
    entries_.erase(it);  // ends the download
    removal_.remove({directory});
    return;
  }
  shrink(options_.cache_bytes_max);
}

std::string ArtifactCache::download_of(const std::string& container) const {
  const auto held = held_.find(container);
  const auto entry = held == held_.end() ? entries_.end() : entries_.find(held->second);
  return entry != entries_.end() && entry->second.download != nullptr ? entry->second.directory
                                                                      : "";
}

std::uint64_t ArtifactCache::used_bytes() const {
  std::uint64_t total = 0;
  for (const auto& [key, entry] : entries_) {
    total += entry.size;
  }
  return total;
}

void ArtifactCache::shrink(std::uint64_t bytes_max) {
  std::uint64_t total = used_bytes();
  std::vector<std::string> removed;
  while (total > bytes_max) {
    auto oldest = entries_.end();
    for (auto it = entries_.begin(); it != entries_.end(); ++it) {
      const bool free = it->second.waiting.empty() && it->second.containers.empty();
      if (free && (oldest == entries_.end() || it->second.used < oldest->second.used)) {
        oldest = it;
      }
    }
    if (oldest == entries_.end()) {
      break;
    }
    total -= oldest->second.size;
    removed.push_back(oldest->second.directory);
    entries_.erase(oldest);
  }
  if (!removed.empty()) {
    removal_.remove(removed);
  }
}

void ArtifactCache::make_room() { shrink(0); }

void ArtifactCache::measure() {
  for (const auto& [key, entry] : entries_) {
    if (entry.download != nullptr) {
      entry.download->measure();
    }
  }
}

std::string ArtifactCache::progress(const std::string& container) const {
  const auto held = held_.find(container);
  const auto it = held == held_.end() ? entries_.end() : entries_.find(held->second);
  return it == entries_.end() || it->second.download == nullptr ? ""
                                                                : it->second.download->progress();
}

}  // namespace synod::agent
