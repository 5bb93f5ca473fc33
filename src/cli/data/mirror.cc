// `synod mirror`: keeps in step with a live Apache ZooKeeper ensemble, and takes its place.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>

#include "cli/data/data_owner.h"
#include "cli/data/mirroring.h"
#include "cli/data/moved_in.h"
#include "cli/data/old_ensemble.h"
#include "cli/data/recover.h"
#include "coordination/coordinator/config/zoo_config.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

constexpr Duration look_interval = Duration::millis(20);
constexpr Duration tell_interval = Duration::seconds(10);
// A server that is not stopped answers a word long before that.
constexpr Duration silence_min = Duration::seconds(1);
constexpr int quiet_pings_min = 2;
constexpr char own_files[] = "/version-2";

struct MirrorFlags {
  std::string zk;
  std::string config;
  std::string to;
  std::string members;
  std::int64_t id = 0;
  bool cut_over = false;
  bool own_only = false;
};

// Transactions that the leader has proposed and we have not: a new leader counts from 0.
std::int64_t behind(const mirror::Progress& now) {
  constexpr std::int64_t epoch_size = std::int64_t{1} << 32;
  const std::int64_t epoch_begin = now.proposed.value() / epoch_size * epoch_size;
  return std::max<std::int64_t>(now.proposed.value() - std::max(now.zxid.value(), epoch_begin), 0);
}

std::string say(const mirror::Progress& now) {
  return fmt::format(
      "{}zxid {}, {} behind, {} znodes, {} sessions, {} transactions since the start, {}",
      now.joined ? "" : "not connected; ", zxid_text(now.zxid), behind(now), now.nodes,
      now.sessions, now.transactions,
      now.proven ? "the digest matches ZooKeeper's" : "no ZooKeeper digest to compare yet");
}

class MirrorCommand {
 public:
  MirrorCommand(Session& session, Mirroring& mirroring)
      : session_(session), mirroring_(mirroring), told_at_(session.lane().now()) {}

  // Until a signal.
  Result<int> follow() {
    while (true) {
      const Status looked = look();
      if (!looked) {
        return looked.error().code == ErrorCode::closed ? Result<int>(exit_success)
                                                        : Result<int>(looked.error());
      }
    }
  }

  // When it returns, nothing more can have been acknowledged to any client.
  Status wait_for_the_end(const OldEnsemble& ensemble);

 private:
  const mirror::Progress& now() const { return mirroring_.progress(); }

  // Lets things happen, and tells how they stand now and then. closed: a signal came.
  Status look() {
    if (!session_.wait(look_interval)) {
      return Error{ErrorCode::closed, "interrupted; what was mirrored is kept"};
    }
    if (mirroring_.failure().has_value()) {
      return *mirroring_.failure();
    }
    const bool joins = now().joined && !was_joined_;
    was_joined_ = now().joined;
    if (joins || session_.lane().now() - told_at_ >= tell_interval) {
      told_at_ = session_.lane().now();
      session_.machine().log().info("mirror", "{}", say(now()));
    }
    return {};
  }

  Status join();
  Result<std::vector<ports::HostPort>> find_followers(const OldEnsemble& ensemble);
  Status wait_for_silence(const std::vector<ports::HostPort>& followers);

  Session& session_;
  Mirroring& mirroring_;
  Instant told_at_;
  bool was_joined_ = false;
};

Status MirrorCommand::join() {
  const std::uint64_t pings = now().pings;
  while (!now().joined || now().pings == pings) {
    SYNOD_TRY(look());
  }
  return {};
}

// All voters must be known: one that is overlooked might go on agreeing with the leader.
Result<std::vector<ports::HostPort>> MirrorCommand::find_followers(const OldEnsemble& ensemble) {
  const auto members = coordinator::parse_members(now().config);
  const auto voters =
      members ? std::count_if(members->servers.begin(), members->servers.end(),
                              [](const coordinator::ServerLine& s) { return !s.observer; })
              : 0;
  Modes modes = ask_modes(session_, ensemble.clients);
  if (modes.leader.empty() || std::cmp_not_equal(modes.followers.size() + 1, voters)) {
    return Error{
        ErrorCode::unreachable,
        fmt::format(
            "the ensemble has {} voters, and {} of them answer srvr at the known client "
            "addresses{}{}: list all servers in --zk, and let 4lw.commands.whitelist allow srvr",
            voters, modes.followers.size() + (modes.leader.empty() ? 0 : 1),
            modes.others.empty() ? "" : "; ", modes.others)};
  }
  std::string names;
  for (const ports::HostPort& follower : modes.followers) {
    names += " " + to_string(follower);
  }
  stdio::println(
      "in sync at zxid {}\n"
      "leader: {}\n"
      "followers:{}\n"
      "Stop the followers now with SIGSTOP: all of them, but not the leader. To abort, send them "
      "SIGCONT.",
      zxid_text(now().zxid), modes.leader, names);
  std::fflush(stdout);
  return std::move(modes.followers);
}

// Followers that are stopped agree to nothing more. What the leader could still commit it tells
// before its next ping.
Status MirrorCommand::wait_for_silence(const std::vector<ports::HostPort>& followers) {
  FrozenWatch watch(session_, followers);
  Instant since;
  std::uint64_t pings = 0;
  std::uint64_t transactions = 0;
  int quiet = 0;
  while (quiet < quiet_pings_min || session_.lane().now() - since < silence_min) {
    SYNOD_TRY(look());
    if (!now().joined) {
      stdio::println(
          "The leader stepped down before all transactions were received. Send SIGCONT to the "
          "followers, and stop them again once clients are served.");
      std::fflush(stdout);
      SYNOD_TRY(join());
    }
    const bool silent = watch.all_silent();
    if (!silent || watch.since() != since) {
      since = watch.since();
      quiet = 0;
    } else if (now().pings != pings) {
      quiet = now().transactions == transactions ? quiet + 1 : 0;
    }
    pings = now().pings;
    transactions = now().transactions;
  }
  return {};
}

Status MirrorCommand::wait_for_the_end(const OldEnsemble& ensemble) {
  SYNOD_TRY(join());
  SYNOD_TRY_ASSIGN(const auto followers, find_followers(ensemble));
  SYNOD_TRY(wait_for_silence(followers));
  stdio::println(
      "final: zxid {}\n"
      "Kill all old servers now with SIGKILL, and never start them at these addresses again.",
      zxid_text(now().zxid));
  std::fflush(stdout);
  return {};
}

Result<int> cut_over(Session& session, Mirroring& mirroring, const OldEnsemble& ensemble,
                     const NewDirectories& directories) {
  SYNOD_TRY(MirrorCommand(session, mirroring).wait_for_the_end(ensemble));
  const bool proven = mirroring.progress().proven;
  coordinator::Replayed replayed;
  SYNOD_TRY_ASSIGN(replayed.state, mirroring.took_all());
  SYNOD_TRY(make_directories(session.machine(), directories, replayed,
                             found_alike(session.machine(), replayed.state, directories.members)));
  SYNOD_TRY(session.machine().disk().remove_tree(directories.to + own_files));
  stdio::println(
      "{} is the dataDir of server {}: {} znodes and {} sessions as of zxid {}{}. Start the "
      "coordinators at the old addresses; clients that reconnect in time keep their sessions.",
      directories.to, directories.self.value(), replayed.state.counts().nodes,
      replayed.state.sessions().size(), zxid_text(replayed.state.last_zxid()),
      proven ? ", matching ZooKeeper's digest" : "");
  return exit_success;
}

Result<int> mirror_ensemble(Session& session, const MirrorFlags& flags) {
  NewDirectories directories;
  directories.to = flags.to;
  directories.own_only = flags.own_only;
  SYNOD_TRY_ASSIGN(directories.self, own_id(session.machine().disk(), flags.id, flags.to));
  SYNOD_TRY_ASSIGN(directories.members, parse_members(flags.members, directories.self));
  SYNOD_TRY(check_free(session.machine().disk(), directories));
  SYNOD_TRY_ASSIGN(OldEnsemble ensemble, flags.config.empty()
                                             ? ensemble_of_servers(session, flags.zk)
                                             : ensemble_of_config(session, flags.config));
  if (!flags.config.empty() && !flags.zk.empty()) {
    SYNOD_TRY_ASSIGN(const auto clients, zkclient::parse_connect_string(flags.zk));
    session.reach_coordinators_as(flags.zk);
    ensemble.clients = clients.servers;
  }
  SYNOD_TRY_ASSIGN(const auto mirroring, Mirroring::begin(session, flags.to + own_files, ensemble));
  return flags.cut_over ? cut_over(session, *mirroring, ensemble, directories)
                        : MirrorCommand(session, *mirroring).follow();
}

}  // namespace

int mirror_main(const std::vector<std::string>& arguments) {
  MirrorFlags options;
  Flags flags("mirror");
  flags.text("zk=HOST:PORT,...", &options.zk, "its client addresses: host:port,...");
  flags.text("config=FILE", &options.config,
             "or the zoo.cfg of one of them; needed with sslQuorum");
  flags.text("to=DIR", &options.to,
             "the coordinator dataDir to create; it also holds the running copy");
  flags.toggle("cut-over", &options.cut_over,
               "create the dataDir as soon as the old ensemble can no longer commit writes");
  flags.number("id", &options.id, "the new server's ID (default: from myid, or 1)");
  flags.text("members=ID,...", &options.members,
             "server IDs of the new ensemble, such as 1,2,3; the others get DIR.member-N (default: "
             "this server only)");
  flags.toggle("own-only", &options.own_only,
               "create only this server's directory, when each machine runs its own mirror");
  flags.footer(
      "A restarted mirror resumes where it stopped, also with --cut-over. The old ensemble sees it "
      "as an observer.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if ((options.zk.empty() && options.config.empty()) || options.to.empty()) {
    stdio::println(
        stderr,
        "synod mirror: --to=DIR and either --zk=HOST:PORT,... or --config=ZOO_CFG are required");
    return exit_usage;
  }
  Session session(LogLevel::info, machine::Others::nothing);
  const Result<int> done = leave_to_owner({options.to}, mirror_ensemble(session, options));
  if (!done) {
    stdio::println(stderr, "synod mirror: {}", done.error().message);
    return done.error().code == ErrorCode::invalid_argument ? exit_usage
           : done.error().code == ErrorCode::unreachable    ? exit_unreachable
                                                            : exit_failed;
  }
  return *done;
}

}  // namespace synod::cli
