// Changes of members: a client's reconfig on its way into the log, and whom we are connected to.
//
// The leader judges a reconfig when everything before it is applied and nothing is under way: then
// the state that judges is the one that its entry finds, on every replica.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "coordination/coordinator/config/reconfig.h"
#include "coordination/coordinator/engine/engine.h"
#include "platform/base/check.h"

namespace synod::coordinator {
namespace {

zkwire::Code code_of(paxos::ChangeVerdict verdict) {
  switch (verdict) {
    case paxos::ChangeVerdict::ok: return zkwire::Code::ok;
    case paxos::ChangeVerdict::not_leading:
    case paxos::ChangeVerdict::in_progress: return zkwire::Code::reconfig_in_progress;
    case paxos::ChangeVerdict::not_synced: return zkwire::Code::new_config_no_quorum;
    case paxos::ChangeVerdict::older_rules: return zkwire::Code::unimplemented;
  }
  return zkwire::Code::new_config_no_quorum;
}

const char* words_of(paxos::ChangeVerdict verdict) {
  return verdict == paxos::ChangeVerdict::older_rules
             ? "a server runs a release without reconfiguration support: upgrade it first"
             : "no quorum of the new members is connected and caught up";
}

// A name, a wildcard or a loopback address may be another way to write any host.
bool may_be_same(const ports::HostPort& a, const ports::HostPort& b) {
  const auto is_specific = [](const std::string& host) {
    const bool numeric =
        host.contains(':') || host.find_first_not_of("0123456789.") == std::string::npos;
    return numeric && host != "0.0.0.0" && host != "::" && !ports::is_loopback({host, 0});
  };
  return a.port == b.port && (a.host == b.host || !is_specific(a.host) || !is_specific(b.host));
}

}  // namespace

// ---- what a client asks for

// Precondition: the queue begins with a reconfig. False if it must wait.
bool Engine::judge_reconfig() {
  if (change_ > applier_.applied()) {
    fail_reconfig(zkwire::Code::reconfig_in_progress, "another reconfiguration is in progress");
    return true;
  }
  if (!role_.serving || applier_.applied() < core_->last()) {
    reconfig_waits_ = true;
    return false;
  }
  const Result<znode::Command> command = znode::decode_command(queue_.reconfig());
  if (command && command->sequence == Sequence() && options_.changes_etcd_members) {
    judge_member_change(*command);
    return true;
  }
  if (!command || !shared_.state.is_next(*command)) {
    // A repeat, or out of its turn: apply says so.
    fail_reconfig(zkwire::Code::bad_arguments, "");
    return true;
  }
  const auto& settings = shared_.state.settings();
  const auto config = settings.find("config");
  const Reconfigured changed = reconfigure(
      addressed(core_->membership()), config == settings.end() ? "" : config->second,
      options_.standalone_enabled, std::get<znode::Reconfigure>(command->request).request);
  if (changed.code != zkwire::Code::ok) {
    fail_reconfig(changed.code, changed.why);
    return true;
  }
  if (changed.names_secure_ports && !all_know(znode::rules_version_of_quotas)) {
    fail_reconfig(zkwire::Code::unimplemented,
                  "a server runs a release that does not support TLS ports in server lines");
    return true;
  }
  const paxos::ChangeVerdict verdict = core_->may_change(lane_.now(), changed.members);
  if (verdict != paxos::ChangeVerdict::ok) {
    fail_reconfig(code_of(verdict), words_of(verdict));
    return true;
  }
  if (!reaches_quorum_of(changed.members)) {
    fail_reconfig(zkwire::Code::new_config_no_quorum,
                  "no quorum of the new members is connected at the addresses that it names");
    return true;
  }
  const zkwire::Code allowed = shared_.state.may_write_config(*command, shared_.switches);
  if (allowed != zkwire::Code::ok) {
    fail_reconfig(allowed, "the client is not authorized");
    return true;
  }
  znode::Command write = *command;
  write.request = znode::ConfigWrite{changed.text};
  queue_.take_reconfig();
  change_ = core_->last().next();
  lane_.log().info("engine", "changing the membership to: {}", changed.text);
  step(paxos::ProposeChange{lane_.now(), changed.members,
                            znode::encode_batch(batch_header(znode::rules_version_of_changes),
                                                {znode::encode_command(write)})});
  return true;
}

// Consensus knows servers by number. That one is caught up says nothing about another address to
// which the change gives its number.
bool Engine::reaches_quorum_of(const paxos::Membership& members) const {
  const paxos::Membership before = addressed(core_->membership());
  return members.quorum_of_all([&](const paxos::Member& member) {
    const paxos::Member* old = before.find(member.node);
    const std::optional<ports::HostPort> named = peer_of(member.address);
    const bool stays = !named.has_value() || (old != nullptr && peer_of(old->address) == named);
    if (member.node == options_.self) {
      const auto own = options_.addresses.find(member.node);
      const auto listens = own == options_.addresses.end() ? named : peer_of(own->second);
      return stays || members.members().size() == 1 ||
             may_be_same(listens.value_or(*named), *named);
    }
    const auto dialled = peers_.find(member.node);
    return dialled != peers_.end() && links_ != nullptr && links_->up(member.node) &&
           (stays || may_be_same(dialled->second, *named));
  });
}

// It takes its place in the order, and a zxid, as genuine ZooKeeper logs an error transaction.
void Engine::fail_reconfig(zkwire::Code code, const std::string& why) {
  Result<znode::Command> command = znode::decode_command(queue_.take_reconfig());
  if (!command) {
    return;
  }
  if (!why.empty()) {
    lane_.log().info("engine", "reconfig rejected ({}): {}", zkwire::to_string(code), why);
  }
  command->request = znode::FailWrite{code};
  queue_.put_back(znode::encode_command(*command));
}

void Engine::perform(paxos::ChangeRefused&& e) {
  // Asked just before: only a planted bug or an error of ours comes here. The edge asks again.
  lane_.log().error("engine", "membership change rejected: {}",
                    zkwire::to_string(code_of(e.verdict)));
  renew_path_later();
}

// Founders have none of their own: the files say where they are.
paxos::Membership Engine::addressed(const paxos::Membership& members) const {
  std::vector<paxos::Member> all = members.members();
  for (paxos::Member& member : all) {
    const auto configured = options_.addresses.find(member.node);
    if (member.address.empty() && configured != options_.addresses.end()) {
      member.address = configured->second;
    }
  }
  return paxos::Membership(std::move(all));
}

// ---- whom we are connected to

// A server that could not read what this ensemble has written is told so before it reads anything.
std::string Engine::objection(const peer::Hello& hello) const {
  const RulesVersion of_members =
      core_.has_value() ? rules_of(core_->membership()) : RulesVersion(1);
  const RulesVersion needed = std::max(of_members, applier_.rules_seen());
  if (hello.rules >= needed || options_.planted == PlantedBug::rules_not_agreed) {
    return "";
  }
  return fmt::format(
      "node {} supports log format versions only up to {}: it cannot read this ensemble's log, "
      "which has version {}",
      hello.from.value(), hello.rules.value(), needed.value());
}

void Engine::open_links() {
  peers_ = wanted_peers();
  // A single member of `synod etcd` opens its peer port when the second one is added.
  const bool may_grow = options_.reconfig_enabled && !options_.standalone_enabled &&
                        !options_.addresses.empty() && !options_.changes_etcd_members;
  if (peers_.empty() && !may_grow) {
    return;
  }
  peer::LinksOptions links;
  links.self = options_.self;
  links.listen = options_.peer_listen;
  links.others = peers_;
  links.strangers = options_.reconfig_enabled;
  if (const auto own = options_.addresses.find(options_.self); own != options_.addresses.end()) {
    links.introduction = own->second;
  }
  links.rules = options_.release.rules;
  links.silence_max = options_.election_timeout * 4;
  links.tls = options_.peer_tls;
  peer::LinksEvents events;
  events.on_up = [this](NodeId node) {
    step(paxos::LinkUp{lane_.now(), node, links_->carries_early_commits(node)});
    transfers_.on_link_up(node);
    if (node == role_.leader) {
      barriers_.lose();
      renew_path();
    }
    end_turn_soon();
  };
  events.on_down = [this](NodeId node, bool refused) {
    count_for_peer(node, std::nullopt);
    step(paxos::LinkDown{lane_.now(), node, refused});
    if (options_.changes_etcd_members) {
      connect_peers_soon();  // it may have another address by now
    }
    leave_if_alone();
    end_turn_soon();
  };
  events.on_message = [this](NodeId from, peer::PeerMessage message) {
    hear(from, std::move(message));
    end_turn_soon();
  };
  events.on_round_trip = [this](NodeId node, Duration took) { count_for_peer(node, took); };
  events.member_settings = [this] { return member_settings(); };
  events.on_silent = [this](NodeId node) {
    if (guests_.erase(node) != 0) {
      connect_peers_soon();
    }
  };
  events.identity = [this] {
    return core_.has_value() ? std::pair(core_->identity().cluster, core_->identity().incarnation)
                             : repair_.identity();
  };
  events.objection = [this](const peer::Hello& hello) {
    peer_rules_[hello.from] = hello.rules;
    return objection(hello);
  };
  events.on_failed = [this](const Error& error) { fail(error); };
  links_ = std::make_unique<peer::Links>(lane_, network_, std::move(links), std::move(events));
}

// Who is a member stands in the log. A file that says otherwise changes nothing, and whoever edited
// it waits for ever if nobody says so.
void Engine::compare_with_file() {
  const paxos::Membership& members = core_->membership();
  if (options_.changes_etcd_members && members.names_addresses()) {
    return;  // nobody edits that file
  }
  std::string text;
  for (const paxos::Member& configured : options_.members) {
    if (!members.empty() && members.find(configured.node) == nullptr) {
      text += fmt::format(
          "; server.{0} is not a member. If it was removed permanently, delete its line. If it is "
          "running, it replicates and serves but does not vote: `synod zk reconfig --add "
          "server.{0}=...` makes it a member, with reconfigEnabled=true in each zoo.cfg",
          number_of(configured.node));
    }
  }
  const paxos::Membership file(options_.members);
  for (const paxos::Member& member : members.members()) {
    if (file.find(member.node) == nullptr) {
      text += fmt::format("; server.{} is a member but has no line", number_of(member.node));
    }
  }
  if (!text.empty() && text != file_said_) {
    lane_.log().warning("engine", "zoo.cfg differs from the members of the ensemble{}", text);
  }
  file_said_ = std::move(text);
}

void Engine::tell_members() {
  const auto& settings = shared_.state.settings();
  const auto config = settings.find("config");
  if (on_members_ && config != settings.end() && core_->membership().names_addresses() &&
      config->second != members_told_) {
    members_told_ = config->second;
    on_members_(members_told_);
  }
}

void Engine::perform(paxos::PeersChanged&& e) {
  compare_with_file();
  if (members_ == e.members) {
    return;
  }
  members_ = std::move(e.members);
  connect_peers_soon();
}

// The files' servers, until a change of members said who is where; and who came by itself.
std::map<NodeId, ports::HostPort> Engine::wanted_peers() const {
  std::map<NodeId, ports::HostPort> wanted;
  for (const auto& [node, address] : guests_) {
    if (const auto endpoint = peer_of(address); endpoint.has_value()) {
      wanted[node] = *endpoint;
    }
  }
  const paxos::Membership members(members_);
  if (!members.names_addresses()) {
    for (const auto& [node, endpoint] : options_.peers) {
      wanted[node] = endpoint;
    }
  }
  const paxos::Membership found = addressed(members);
  for (const paxos::Member& member : found.members()) {
    if (const auto endpoint = peer_of(member.address); endpoint.has_value()) {
      wanted[member.node] = *endpoint;
    }
  }
  // One that joins replays old memberships, in which a number may have been another server's. It
  // must not leave its leader for that address. Its own number may have been another voter's, too.
  const paxos::Member* self = members.find(options_.self);
  if (self == nullptr || (!self->observer && core_.has_value() &&
                          self->incarnation != core_->identity().incarnation)) {
    for (const auto& [node, endpoint] : options_.peers) {
      if (wanted.contains(node)) {
        wanted[node] = endpoint;
      }
    }
  }
  if (options_.changes_etcd_members) {
    adjust_etcd_peers(wanted);
  }
  wanted.erase(options_.self);
  return wanted;
}

// The first one again behind the last; 0: there is none.
NodeId Engine::peer_behind(NodeId last) const {
  if (peers_.empty()) {
    return NodeId();
  }
  const auto next = peers_.upper_bound(last);
  return next == peers_.end() ? peers_.begin()->first : next->first;
}

// On a turn of its own: a link may be calling just now.
void Engine::connect_peers_soon() {
  if (std::exchange(connecting_, true)) {
    return;
  }
  lane_.after(Duration(), scope_.wrap([this] {
    connecting_ = false;
    if (links_ == nullptr && phase_ == Phase::running && options_.changes_etcd_members) {
      open_links();
    }
    if (links_ == nullptr || phase_ == Phase::failed) {
      return;
    }
    const std::map<NodeId, ports::HostPort> before = std::exchange(peers_, wanted_peers());
    links_->connect(peers_);
    for (const auto& [node, endpoint] : before) {
      const auto now = peers_.find(node);
      if (now == peers_.end() || !(now->second == endpoint)) {
        step(paxos::LinkDown{lane_.now(), node, false});
      }
    }
    end_turn_soon();
  }));
}

void Engine::hear_own(NodeId from, peer::Introduction&& m) {
  if (options_.reconfig_enabled || options_.peers.contains(from)) {
    guests_[from] = std::move(m.address);
    if (!peers_.contains(from)) {
      connect_peers_soon();
    }
  }
}

void Engine::hear_own(NodeId from, peer::ChangeAsk&& m) {
  if (role_.role != paxos::Role::leader || !znode::is_reconfigure(m.command)) {
    links_->send(from, peer::ForwardDropped{});
    return;
  }
  enqueue(std::move(m.command));
}

}  // namespace synod::coordinator
