#include "orchestration/agent/fetcher/artifacts.h"

#include "orchestration/containerizer/plan.h"

namespace synod::agent {

Artifacts::Artifacts(const LauncherPorts& ports, ArtifactOptions options, Removal& removal)
    : ports_(ports),
      options_(std::move(options)),
      removal_(removal),
      cache_(ports, options_, removal) {}

void Artifacts::fetch(const std::string& container, ArtifactWish wish, Done done) {
  Fetch& fetch = fetches_[container];
  fetch.wish = std::move(wish);
  fetch.done = std::move(done);
  step(container);
}

void Artifacts::step(const std::string& container) {
  Fetch& fetch = fetches_.at(container);
  const std::string directory = containerizer::fetch_directory(fetch.wish.sandbox);
  if (fetch.next == fetch.wish.artifacts.size()) {
    const Done done = std::move(fetch.done);
    fetches_.erase(container);
    ports_.journal_lane.post([disk = &ports_.disk, directory] {
      static_cast<void>(disk->remove_tree(directory));  // next to nothing is left in it
    });
    ++succeeded_;
    return done({});
  }
  const containerizer::Artifact& artifact = fetch.wish.artifacts[fetch.next];
  if (artifact.cache) {
    cache_.provide(container, artifact, fetch.wish.user,
                   scope_.wrap([this, container](const Result<std::string>& path) {
                     fetched(container, path);
                   }));
    return;
  }
  // By its variable the next agent finds what a killed one has left running.
  auto environment = options_.environment;
  environment[containerizer::container_variable] = container;
  fetch.download = std::make_unique<Download>(
      ports_,
      DownloadWish{artifact, directory, fetch.wish.user, std::move(environment),
                   options_.stall_timeout},
      [this, container](const Result<std::uint64_t>& size) {
        fetched(container, size ? Result<std::string>("") : Result<std::string>(size.error()));
      });
}

void Artifacts::fetched(const std::string& container, const Result<std::string>& cached) {
  const auto it = fetches_.find(container);
  if (it == fetches_.end()) {
    return;  // cancelled
  }
  if (!cached) {
    return fail(container, cached.error().message);
  }
  Fetch& fetch = it->second;
  const std::unique_ptr<Download> over = std::move(fetch.download);  // it is calling us
  ports::ProcessSpec spec = settle_process(fetch.wish.artifacts[fetch.next], *cached);
  spec.env = options_.environment;
  spec.env[containerizer::container_variable] = container;
  spec.directory = containerizer::fetch_directory(fetch.wish.sandbox);
  spec.user = fetch.wish.user;
  fetch.settling = std::make_unique<Program>(
      ports_, std::move(spec),
      [this, container](const ProgramEnd& end) { settled(container, end); });
}

void Artifacts::settled(const std::string& container, const ProgramEnd& end) {
  if (!end.well()) {
    return fail(container, all_words(end.errors));
  }
  cache_.release(container);
  Fetch& fetch = fetches_.at(container);
  const std::unique_ptr<Program> over = std::move(fetch.settling);  // it is calling us
  ++fetch.next;
  step(container);
}

void Artifacts::fail(const std::string& container, const std::string& why) {
  const Fetch& fetch = fetches_.at(container);
  const Done done = fetch.done;
  const Error error{ErrorCode::io,
                    "cannot fetch " + fetch.wish.artifacts[fetch.next].shown + ": " + why};
  cancel(container);
  ++failed_;
  done(error);
}

bool Artifacts::cancel(const std::string& container) {
  const auto it = fetches_.find(container);
  if (it == fetches_.end()) {
    return false;
  }
  const std::string sandbox = it->second.wish.sandbox;
  fetches_.erase(it);  // ends its programs
  cache_.release(container);
  // `rm` would follow a link in the sandbox, so the files leave it first.
  const std::string aside = sandbox + "-fetch";
  auto back = scope_.wrap([this, aside] { removal_.remove({aside}); });
  ports_.journal_lane.post([disk = &ports_.disk, lane = &ports_.lane,
                            directory = containerizer::fetch_directory(sandbox), aside, back] {
    if (disk->rename(directory, aside)) {
      lane->post([back]() mutable { back(); });
    }
  });
  return true;
}

std::string Artifacts::progress(const std::string& container) const {
  const auto it = fetches_.find(container);
  if (it == fetches_.end()) {
    return "";
  }
  const Fetch& fetch = it->second;
  if (fetch.settling != nullptr) {
    return "unpacking " + fetch.wish.artifacts[fetch.next].shown;
  }
  return fetch.download != nullptr ? fetch.download->progress() : cache_.progress(container);
}

void Artifacts::measure(bool is_full) {
  for (const auto& [container, fetch] : fetches_) {
    if (fetch.download != nullptr) {
      fetch.download->measure();
    }
  }
  cache_.measure();
  if (!is_full) {
    return;
  }
  cache_.make_room();
  while (!fetches_.empty()) {
    fail(fetches_.begin()->first, "the disk of the agent is almost full");
  }
}

}  // namespace synod::agent
