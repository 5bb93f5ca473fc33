#include "coordination/coordinator/config/member_change.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace synod::coordinator {
namespace {

using ChangeKind = MemberChange::Kind;

// Frozen, in the order of MemberChange::Kind.
constexpr std::array<std::string_view, 5> change_words{"add", "add-learner", "remove", "update",
                                                       "promote"};
constexpr const char* last_id_setting = "etcd.lastId";
constexpr std::uint32_t member_id_max = 255;

std::uint32_t highest_member_id(const EnsembleSettings& settings) {
  std::uint32_t highest = 0;
  parse_number(value_of_setting(settings, last_id_setting), highest);
  for (const EtcdMember& member : etcd_members_in(settings)) {
    highest = std::max(highest, number_of(member.id));
  }
  return highest;
}

// False: the change does not fit the members.
bool edit_members(std::vector<paxos::Member>& members, const MemberChange& change) {
  const auto found = std::ranges::find(members, change.id, &paxos::Member::node);
  const bool exists = found != members.end();
  const std::string address = ports::to_string(change.peer) + ":1";  // that port is never used
  if (change.kind == ChangeKind::remove) {
    // A list that release 0.5.0 wrote may show servers that are no members.
    members.erase(found, found + (exists ? 1 : 0));
    return true;
  }
  if (exists != (change.kind == ChangeKind::update || change.kind == ChangeKind::promote)) {
    return false;
  }
  if (change.kind == ChangeKind::update) {
    found->address = address;
  } else if (change.kind == ChangeKind::promote) {
    found->observer = false;
  } else {
    paxos::Member& added = members.emplace_back();
    added.node = change.id;
    added.observer = true;
    added.address = address;
  }
  return true;
}

}  // namespace

zkwire::ReconfigRequest encode_member_change(const MemberChange& change) {
  return {std::string(change_words.at(static_cast<std::size_t>(change.kind))),
          std::to_string(number_of(change.id)),
          change.peer.port == 0 ? "" : ports::to_string(change.peer),
          static_cast<std::int64_t>(change.version)};
}

std::optional<MemberChange> decode_member_change(const zkwire::ReconfigRequest& request) {
  const auto word = std::ranges::find(change_words, request.joining);
  const std::optional<NodeId> id = server_of(request.leaving);
  if (word == change_words.end() || !id.has_value()) {
    return std::nullopt;
  }
  return MemberChange{static_cast<ChangeKind>(word - change_words.begin()), *id,
                      ports::parse_host_port(request.new_members, 0).value_or({}),
                      static_cast<std::uint64_t>(request.current_config_id)};
}

std::optional<NodeId> next_member_id(const EnsembleSettings& settings) {
  const std::vector<EtcdMember> members = etcd_members_in(settings);
  const std::uint32_t highest = highest_member_id(settings);
  for (std::uint32_t i = 0; i < member_id_max; ++i) {
    const NodeId id((highest + i) % member_id_max + 1);
    if (!std::ranges::contains(members, id, &EtcdMember::id)) {
      return id;
    }
  }
  return std::nullopt;
}

MembersChanged change_member(const paxos::Membership& now, const EnsembleSettings& settings,
                             const MemberChange& change, Zxid last_zxid) {
  const std::uint64_t version = members_version(value_of_setting(settings, "config"));
  std::vector<paxos::Member> members = now.members();
  if (change.version != version || !edit_members(members, change)) {
    return {zkwire::Code::bad_version, "the members have changed meanwhile"};
  }
  zkwire::ReconfigRequest whole;
  whole.new_members = members_text(paxos::Membership(std::move(members)));
  Reconfigured changed = reconfigure(now, "", false, whole);
  if (whole.new_members.empty() || changed.code != zkwire::Code::ok) {
    return {zkwire::Code::new_config_no_quorum, "no valid ensemble would remain: " + changed.why};
  }
  MembersChanged result{.members = std::move(changed.members)};
  const bool stays = change.kind == ChangeKind::update || change.kind == ChangeKind::promote;
  if (!stays) {
    result.settings = published_settings({change.id});
  }
  if (change.kind != ChangeKind::update) {
    result.settings[member_setting(change.id, ".role")] =
        change.kind == ChangeKind::add_voter ? "voter" : "";
  }
  result.settings[last_id_setting] =
      std::to_string(std::max(highest_member_id(settings), number_of(change.id)));
  // A recovery resets the version, but not the zxid.
  const std::uint64_t next = std::max(version, static_cast<std::uint64_t>(last_zxid.value())) + 1;
  result.settings["config"] = fmt::format("{}version={:x}", changed.text, next);
  return result;
}

}  // namespace synod::coordinator
