#include "cli/data/mirroring.h"

#include <utility>

#include "platform/ports/entropy.h"

namespace synod::cli {
namespace {

// Ids of servers are small, those of observers like us are not.
constexpr std::int64_t own_ids_from = std::int64_t{1} << 32;
constexpr std::uint64_t own_ids = std::uint64_t{1} << 40;

}  // namespace

Mirroring::Mirroring(Session& session, std::unique_ptr<ports::DirectoryLock> lock)
    : machine_(session.machine()),
      lock_(std::move(lock)),
      listener_(machine_.start_lane("listener")),
      tree_(machine_.start_lane("tree")) {}

Result<std::unique_ptr<Mirroring>> Mirroring::begin(Session& session, const std::string& directory,
                                                    const OldEnsemble& ensemble) {
  ports::Disk& disk = session.machine().disk();
  SYNOD_TRY(disk.make_directories(directory));
  auto lock = disk.lock(directory);
  if (!lock) {
    return lock.error().code == ErrorCode::busy
               ? Error{ErrorCode::busy, "another synod mirror is running in " + directory}
               : lock.error();
  }
  std::unique_ptr<Mirroring> self(new Mirroring(session, std::move(lock).value()));
  Mirroring& m = *self;
  Result<std::string> opened = std::string();
  m.machine_.call(m.tree_, [&] {
    m.store_ = std::make_unique<mirror::Store>(disk, directory);
    opened = m.store_->open();
    m.progress_ = m.store_->progress();
    m.keeper_ = std::make_unique<mirror::Keeper>(
        m.tree_, *m.store_,
        ports::Sender<mirror::Taken>(m.listener_,
                                     [&m](const mirror::Taken& taken) {
                                       if (m.follower_ != nullptr) {
                                         m.follower_->on_taken(taken);
                                       }
                                     }),
        ports::Sender<mirror::Progress>(
            session.lane(), [&m](mirror::Progress now) { m.progress_ = std::move(now); }),
        ports::Sender<Error>(session.lane(), [&m](Error error) { m.failure_ = std::move(error); }));
  });
  SYNOD_TRY(opened);
  if (!opened->empty()) {
    session.machine().log().warning("mirror", "{}: {}", directory, *opened);
  }
  mirror::FollowerOptions options;
  options.servers = ensemble.quorum;
  options.tls = ensemble.tls;
  options.checks_hosts = ensemble.checks_hosts;
  options.id = own_ids_from + static_cast<std::int64_t>(session.lane().entropy().next() % own_ids);
  m.machine_.call(m.listener_, [&] {
    m.follower_ = std::make_unique<mirror::Follower>(
        m.listener_, session.machine().network(), std::move(options), m.progress_.zxid,
        ports::Sender<mirror::Heard>(m.tree_, [&m](mirror::Heard heard) {
          if (m.keeper_ != nullptr) {
            m.keeper_->hear(std::move(heard));
          }
        }));
  });
  return self;
}

Mirroring::~Mirroring() { stop(); }

void Mirroring::stop() {
  machine_.call(listener_, [this] { follower_.reset(); });
  machine_.call(tree_, [this] { keeper_.reset(); });
}

Result<znode::State> Mirroring::took_all() {
  stop();
  Result<znode::State> state = Error{ErrorCode::internal, "not asked"};
  machine_.call(tree_, [&] { state = store_->took_all(); });
  return state;
}

}  // namespace synod::cli
