#include "server/etcd/identity.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "coordination/coordinator/config/zoo_config.h"
#include "coordination/coordinator/journal/owner.h"
#include "platform/base/input_limits.h"
#include "platform/base/saved_text.h"
#include "platform/ports/lane.h"
#include "server/etcd/member_query.h"

namespace synod::cli {
namespace {

using coordinator::EtcdMember;

constexpr Duration joining_patience = Duration::seconds(5);
constexpr Duration joining_pause = Duration::millis(500);
constexpr Duration joining_query_timeout = Duration::seconds(3);
constexpr Duration restart_query_timeout =
    Duration::millis(500);  // each restart may take that long

Error removed_member() {
  return {ErrorCode::invalid_argument,
          "this member has been removed from the cluster: to add it again, run etcdctl member add "
          "and start it with an empty data directory"};
}

std::string members_path(const std::string& directory) { return directory + "/etcd.members"; }

// Empty if there is no such file.
Result<std::string> read_if_present(ports::Disk& disk, const std::string& path) {
  const Result<Bytes> text = ports::read_file(disk, path, limits::zoo_cfg_size);
  if (!text) {
    return text.error().code == ErrorCode::not_found ? Result<std::string>(std::string())
                                                     : Result<std::string>(text.error());
  }
  return to_utf8(*text);
}

// From the lines myid and server.N, which etcd.members and etcd.zoo.cfg both have.
EtcdPeers with_stored_members(EtcdPeers peers, const std::string& text) {
  std::string servers;
  for (const coordinator::Property& line : coordinator::parse_properties(text)) {
    if (line.key == "myid") {
      peers.self = coordinator::server_of(line.value).value_or(NodeId());
    } else if (line.key.starts_with("server.")) {
      servers += line.key + "=" + line.value + "\n";
    }
  }
  peers.members = coordinator::etcd_members_in({{"config", servers}});
  return peers;
}

const EtcdMember* find_member(const std::vector<EtcdMember>& members, NodeId id) {
  const auto found = std::ranges::find(members, id, &EtcdMember::id);
  return found == members.end() ? nullptr : &*found;
}

std::vector<ports::HostPort> other_addresses(const EtcdPeers& peers) {
  std::vector<ports::HostPort> others;
  for (const EtcdMember& member : peers.members) {
    if (member.id != peers.self) {
      others.push_back(member.peer);
    }
  }
  return others;
}

// nullopt: it has never been part of a cluster.
Result<std::optional<NodeId>> id_of_data(ports::Disk& disk, const std::string& directory) {
  // A damaged file is the journal's to report.
  if (const auto owner = coordinator::read_owner(disk, directory + "/snapshots").value_or({})) {
    return std::optional(owner->node);
  }
  SYNOD_TRY_ASSIGN(const std::string my_id, read_if_present(disk, directory + "/myid"));
  const Result<NodeId> id = coordinator::parse_my_id(my_id);
  return id ? std::optional(*id) : std::nullopt;
}

Result<EtcdPeers> peers_of_data(ports::Disk& disk, EtcdSettings& settings, EtcdPeers initial,
                                NodeId id) {
  SYNOD_TRY_ASSIGN(const std::string text,
                   read_if_present(disk, settings.directory() + "/etcd.zoo.cfg"));
  EtcdPeers previous = with_stored_members(initial, text);
  if (previous.self == id && previous.members.size() > 1 &&
      (initial.self != id || initial.members.size() < 2)) {
    settings.warnings.push_back(fmt::format(
        "{} does not fit member {}, whose data this is: using the members of the last start",
        settings.source("initial-cluster"), id.value()));
    return previous;
  }
  if (initial.members.size() == 1) {
    initial.self = initial.members.front().id = id;
  }
  return initial;
}

// What one round of questions says about this server.
struct Finding {
  std::string config_text;
  NodeId id;                  // 0: no member has its peer address
  bool fits_flags = false;    // the members are those of the bootstrap, and do not contradict them
  bool is_reachable = false;  // with this one, a majority of the flags' members runs
  std::string troubles;
};

Finding judge_answers(const EtcdPeers& initial, const std::vector<ports::HostPort>& asked,
                      const std::vector<MemberAnswer>& answers) {
  Finding found;
  coordinator::EnsembleSettings newest;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const std::string text = coordinator::value_of_setting(answers[i].settings, "config");
    if (found.config_text.empty() ||
        coordinator::members_version(text) > coordinator::members_version(found.config_text)) {
      found.config_text = text;
      newest = answers[i].settings;
    }
    found.troubles += fmt::format("; {}: {}", ports::to_string(asked[i]), answers[i].trouble);
  }
  found.is_reachable = 2 * (std::ranges::count(answers, true, &MemberAnswer::has_connected) + 1) >
                       std::ssize(initial.members);
  const std::vector<EtcdMember> members = coordinator::etcd_members_in(newest);
  const EtcdMember& self = *find_member(initial.members, initial.self);
  const auto listed = std::ranges::find(members, self.peer, &EtcdMember::peer);
  found.id = listed == members.end() ? NodeId() : listed->id;
  const EtcdMember* holder = find_member(members, initial.self);
  found.fits_flags = coordinator::members_version(found.config_text) == 0 &&
                     (holder == nullptr || holder->name.empty() || holder->name == self.name);
  return found;
}

// nullopt: ask again. With a wrong ID it would displace another member, so after `member add` the
// flags decide only if a majority runs and cannot: it is empty as well.
std::optional<Result<EtcdPeers>> decide_joining(const EtcdPeers& initial, const Finding& found,
                                                bool is_existing, bool is_patient) {
  if (found.id != NodeId()) {
    EtcdPeers peers = initial;
    if (found.id != initial.self || !found.fits_flags) {
      peers.self = found.id;
      peers.members = coordinator::etcd_members_in({{"config", found.config_text}});
    }
    return Result<EtcdPeers>(peers);
  }
  if (is_existing && (is_patient || !found.is_reachable)) {
    return std::nullopt;
  }
  if (found.fits_flags) {
    return Result<EtcdPeers>(initial);
  }
  return Result<EtcdPeers>(
      Error{ErrorCode::invalid_argument,
            fmt::format("the running cluster has no member at {}: run etcdctl member add first",
                        ports::to_string(find_member(initial.members, initial.self)->peer))});
}

// The engine says the same with IDs and in ZooKeeper's terms. `answers`: of the others, in order.
void explain_bootstrap(const EtcdPeers& initial, const std::vector<MemberAnswer>& answers,
                       std::vector<std::string>& warnings) {
  std::vector<std::string> silent;
  auto answer = answers.begin();
  for (const EtcdMember& member : initial.members) {
    if (member.id != initial.self && !(answer++)->has_connected) {
      silent.push_back(member.name);
    }
  }
  if (!silent.empty()) {
    warnings.push_back(fmt::format(
        "{} did not answer. Unlike in etcd, a new cluster waits for all of its members, because a "
        "silent one may hold the data. If this cluster has never run, a majority can start it: "
        "create an empty file `initialize` in the data directory of {} and restart that member "
        "(docs/etcd.md)",
        fmt::join(silent, ", "),
        std::ranges::min_element(initial.members, {}, &EtcdMember::id)->name));
  }
}

Result<EtcdPeers> join_etcd_peers(ports::Disk& disk, EtcdSettings& settings,
                                  const EtcdPeers& initial) {
  SYNOD_TRY_ASSIGN(const coordinator::peer::PeerTls tls, etcd_peer_tls(initial));
  const EtcdMember& self = *find_member(initial.members, initial.self);
  const std::vector<ports::HostPort> others = other_addresses(initial);
  const bool is_existing = settings.text("initial-cluster-state") == "existing";
  machine::Machine machine({.log_path = ""});
  ports::Lane& lane = machine.main_lane();
  const PeerPortHolder holder(machine, initial.listen.value_or(self.peer), tls);
  const Instant deadline = lane.now() + joining_patience;
  std::string logged;
  while (const auto answers = query_members(machine, others, tls, joining_query_timeout)) {
    const Finding found = judge_answers(initial, others, *answers);
    if (auto decided = decide_joining(initial, found, is_existing, lane.now() < deadline)) {
      if (found.id != NodeId()) {
        SYNOD_TRY(store_etcd_members(disk, settings.directory(), found.id, found.config_text));
      } else if (is_existing && decided->has_value()) {
        settings.warnings.emplace_back("no member lists this one: IDs follow the order of names");
      } else if (found.config_text.empty() &&
                 !disk.exists(settings.directory() + "/initialize").value_or(false)) {
        explain_bootstrap(initial, *answers, settings.warnings);
      }
      return std::move(*decided);
    }
    std::string why = found.config_text.empty() ? found.troubles : "; it is not listed yet";
    why += lane.now() < deadline || found.is_reachable ? ""
                                                       : "; no majority of the members is running";
    if (std::exchange(logged, why) != why) {
      machine.log().warning("etcd", "asking the other members for this one's ID{}", why);
    }
    lane.after(joining_pause, [&machine] { machine.stop(); });
    if (machine.run() != 0) {
      break;
    }
  }
  return Error{ErrorCode::closed, "interrupted"};
}

// The members may have changed while this one was down, and it may not know the leader. The answers
// are not stored: nothing proves that they are of the same cluster.
Result<EtcdPeers> with_missed_changes(EtcdPeers peers, std::uint64_t version) {
  const std::vector<ports::HostPort> others = other_addresses(peers);
  const auto tls = etcd_peer_tls(peers);
  if (others.empty() || !tls || find_member(peers.members, peers.self) == nullptr) {
    return peers;  // the server reports what is wrong
  }
  machine::Machine machine({.log_path = ""});
  const auto answers = query_members(machine, others, *tls, restart_query_timeout);
  if (!answers.has_value()) {
    return Error{ErrorCode::closed, "interrupted"};
  }
  const std::string text = judge_answers(peers, others, *answers).config_text;
  if (coordinator::members_version(text) > version) {
    peers.members = coordinator::etcd_members_in({{"config", text}});
  }
  return find_member(peers.members, peers.self) == nullptr ? Result<EtcdPeers>(removed_member())
                                                           : peers;
}

Result<EtcdPeers> find_etcd_peers(ports::Disk& disk, EtcdSettings& settings, EtcdPeers initial) {
  const std::string path = members_path(settings.directory());
  SYNOD_TRY_ASSIGN(const std::string stored, read_if_present(disk, path));
  if (!stored.empty()) {
    EtcdPeers peers = with_stored_members(std::move(initial), stored);
    if (peers.members.empty()) {
      return Error{ErrorCode::corrupt, path + " is damaged: it lists no members"};
    }
    if (find_member(peers.members, peers.self) == nullptr) {
      return removed_member();
    }
    return with_missed_changes(std::move(peers), coordinator::members_version(stored));
  }
  SYNOD_TRY_ASSIGN(const std::optional<NodeId> id, id_of_data(disk, settings.directory()));
  if (id.has_value()) {
    SYNOD_TRY_ASSIGN(EtcdPeers peers, peers_of_data(disk, settings, std::move(initial), *id));
    return with_missed_changes(std::move(peers), 0);
  }
  return initial.members.size() < 2 ? Result<EtcdPeers>(initial)
                                    : join_etcd_peers(disk, settings, initial);
}

}  // namespace

Result<EtcdPeers> settle_etcd_peers(ports::Disk& disk, EtcdSettings& settings, EtcdPeers initial) {
  SYNOD_TRY_ASSIGN(EtcdPeers peers, find_etcd_peers(disk, settings, std::move(initial)));
  if (!peers.problems.empty() && !peers.members.empty()) {
    return Error{ErrorCode::invalid_argument, peers.problems.front()};
  }
  for (const std::string& problem : peers.problems) {
    settings.warnings.push_back("members cannot be added: " + problem);
  }
  return peers;
}

Result<bool> store_etcd_members(ports::Disk& disk, const std::string& directory, NodeId self,
                                const std::string& config_text) {
  // A new member replays changes from before it was added.
  SYNOD_TRY_ASSIGN(const std::string stored, read_if_present(disk, members_path(directory)));
  if (coordinator::members_version(config_text) <= coordinator::members_version(stored)) {
    return true;
  }
  SYNOD_TRY(ports::write_file_atomically(
      disk, members_path(directory),
      fmt::format("myid={}\n{}\n", coordinator::number_of(self), config_text)));
  return find_member(coordinator::etcd_members_in({{"config", config_text}}), self) != nullptr;
}

}  // namespace synod::cli
