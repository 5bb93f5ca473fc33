#include "platform/machine/resolver.h"

#include <netdb.h>
#include <pthread.h>

#include <algorithm>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "platform/machine/posix/socket_address.h"

namespace synod::machine {
namespace {

using Addresses = std::vector<ports::Address>;

constexpr std::size_t threads_max = 16;
constexpr std::size_t names_max = 1024;
// So long is the resolver waited for where the last good addresses are known.
constexpr Duration patience = Duration::millis(500);

// Who asked, and has not been answered. On the asker's Lane only, but for its end.
struct Ask {
  ThreadLane& lane;
  std::uint16_t port;
  ports::Network::Resolved done;

  void answer(Result<Addresses> found) {
    if (auto to = std::exchange(done, nullptr)) {
      if (found) {
        for (ports::Address& address : *found) {
          address.port = port;
        }
      }
      to(std::move(found));
    }
  }
};

struct Name {
  std::vector<std::shared_ptr<Ask>> asks;  // the Lane's timer may answer first
  bool under_way = false;
  std::optional<Addresses> good;
};

}  // namespace

Result<Addresses> look_up_by_system(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_ADDRCONFIG;
  addrinfo* list = nullptr;
  const int failed = ::getaddrinfo(host.c_str(), nullptr, &hints, &list);
  if (failed != 0) {
    const bool nobody_knows = failed == EAI_AGAIN || failed == EAI_SYSTEM || failed == EAI_MEMORY;
    return Error{nobody_knows ? ErrorCode::unreachable : ErrorCode::not_found,
                 "resolve " + host + ": " + ::gai_strerror(failed)};
  }
  Addresses addresses;
  for (const addrinfo* entry = list; entry != nullptr; entry = entry->ai_next) {
    const auto address = from_socket_address(entry->ai_addr);
    if (!address.host.empty() && !std::ranges::contains(addresses, address)) {
      addresses.push_back(address);
    }
  }
  ::freeaddrinfo(list);
  if (addresses.empty()) {
    return Error{ErrorCode::not_found, "resolve " + host + ": no address"};
  }
  return addresses;
}

struct Resolver::Names {
  explicit Names(LookUp how) : look_up(std::move(how)) {}

  const LookUp look_up;
  std::mutex mutex;  // guards what follows
  bool ended = false;
  std::size_t threads = 0;
  std::deque<std::string> queue;  // names that no thread has taken yet
  std::map<std::string, Name> all;

  // With the mutex held: nobody is told once the Resolver has ended.
  void found(const std::string& host, Result<Addresses> addresses) {
    Name& name = all[host];
    name.under_way = false;
    if (addresses) {
      name.good = *addresses;
    } else if (addresses.error().code != ErrorCode::not_found && name.good.has_value()) {
      addresses = *name.good;
    }
    for (const std::shared_ptr<Ask>& ask : std::exchange(name.asks, {})) {
      ask->lane.post([ask, addresses] { ask->answer(addresses); });
    }
  }

  void forget_some() {
    if (all.size() >= names_max) {
      std::erase_if(all, [](const auto& entry) { return !entry.second.under_way; });
    }
  }
};

Resolver::Resolver(LookUp look_up) : names_(std::make_shared<Names>(std::move(look_up))) {}

Resolver::~Resolver() {
  std::map<std::string, Name> left;  // what waits is destroyed here, not by a thread
  const std::lock_guard lock(names_->mutex);
  names_->ended = true;
  names_->queue.clear();
  left.swap(names_->all);
}

// Until no name waits.
void Resolver::work(const std::shared_ptr<Names>& names) {
  ::pthread_setname_np(::pthread_self(), "resolver");
  std::unique_lock lock(names->mutex);
  while (!names->queue.empty()) {
    const std::string host = std::move(names->queue.front());
    names->queue.pop_front();
    lock.unlock();
    Result<Addresses> addresses = names->look_up(host);
    lock.lock();
    if (!names->ended) {
      names->found(host, std::move(addresses));
    }
  }
  --names->threads;
}

void Resolver::resolve(ThreadLane& lane, const ports::HostPort& endpoint,
                       ports::Network::Resolved done) {
  const auto ask = std::make_shared<Ask>(Ask{lane, endpoint.port, std::move(done)});
  const std::lock_guard lock(names_->mutex);
  names_->forget_some();
  Name& name = names_->all[endpoint.host];
  name.asks.push_back(ask);
  if (name.good.has_value()) {
    lane.after(patience, [ask, good = *name.good] { ask->answer(good); });
  }
  if (std::exchange(name.under_way, true)) {
    return;
  }
  names_->queue.push_back(endpoint.host);
  if (names_->threads == threads_max) {
    return;
  }
  try {
    std::thread([names = names_] { work(names); }).detach();
    ++names_->threads;
  } catch (const std::system_error& failure) {
    if (names_->threads == 0) {  // else one of those takes it
      names_->queue.clear();
      names_->found(endpoint.host, Error{ErrorCode::full, "resolve " + endpoint.host +
                                                              ": no thread: " + failure.what()});
    }
  }
}

}  // namespace synod::machine
