// MemberAdd, MemberRemove, MemberUpdate and MemberPromote.
//
// A call is checked against the members after a barrier, and sent on the condition that they are
// still the same. If another change came first, it is checked again.
#include <fmt/format.h>

#include <algorithm>

#include "coordination/coordinator/config/member_change.h"
#include "coordination/coordinator/etcd/calls.h"
#include "platform/http/client.h"
#include "platform/json/writer.h"

namespace synod::coordinator::etcd {
namespace {

using MemberKind = MemberChange::Kind;

constexpr Duration member_change_patience = Duration::seconds(7);
constexpr Duration member_change_pause = Duration::millis(50);

struct MemberCall {
  CallPtr call;
  MemberChange change;
  Instant deadline;

  bool adds() const {
    return change.kind == MemberKind::add_voter || change.kind == MemberKind::add_learner;
  }
};

EnsembleSettings ensemble_settings(const Context& context) {
  return context.edge.read_shared([](const Shared& shared) { return shared.state.settings(); });
}

// Fills in the version, and the ID of a new member. nullopt: it may be sent.
std::optional<etcdwire::WireError> prepare_change(const EnsembleSettings& settings,
                                                  MemberCall& request) {
  MemberChange& change = request.change;
  const std::vector<EtcdMember> members = etcd_members_in(settings);
  change.version = members_version(value_of_setting(settings, "config"));
  if (request.adds()) {
    change.id = next_member_id(settings).value_or(NodeId());
    if (change.id == NodeId()) {
      return {{9, "there are 255 members already"}};
    }
  }
  const auto member = std::ranges::find(members, change.id, &EtcdMember::id);
  if (!request.adds() && member == members.end()) {
    return {{5, "etcdserver: member not found"}};
  }
  if (change.kind == MemberKind::promote && !member->is_learner()) {
    return {{9, "etcdserver: can only promote a learner member"}};
  }
  const auto owner = std::ranges::find(members, change.peer, &EtcdMember::peer);
  if (owner != members.end() && owner != member) {
    return {{9, "etcdserver: Peer URLs already exists"}};
  }
  return std::nullopt;
}

etcdwire::WireError error_of_verdict(std::optional<zkwire::Code> verdict, MemberKind kind) {
  if (verdict == zkwire::Code::new_config_no_quorum) {
    return {9, kind == MemberKind::promote
                   ? "etcdserver: can only promote a learner member which is in sync with leader"
                   : "etcdserver: re-configuration failed due to not enough started members"};
  }
  if (verdict == zkwire::Code::bad_arguments || verdict == zkwire::Code::unimplemented) {
    return {9, "a member runs a release that cannot change members: upgrade all of them first"};
  }
  return etcdwire::error_of(keyspace::Failure::timed_out);
}

void attempt_change(Context& context, const MemberCall& request);

void conclude_change(Context& context, const MemberCall& request,
                     std::optional<zkwire::Code> verdict) {
  ports::Lane& lane = context.edge.lane();
  const bool was_overtaken =
      verdict == zkwire::Code::bad_version || verdict == zkwire::Code::reconfig_in_progress;
  if (was_overtaken && lane.now() < request.deadline && request.call->is_open()) {
    lane.after(member_change_pause,
               context.scope.wrap([&context, request] { attempt_change(context, request); }));
    return;
  }
  const bool succeeded = verdict == zkwire::Code::ok;
  if (context.audits) {
    lane.log().info("audit", "user={}\toperation=etcd{}\tmember={}\tresult={}",
                    json::quote(request.call->caller.user), request.call->method().name(),
                    request.change.id.value(), succeeded ? "success" : "failure");
  }
  succeeded ? list_members(context, request.call, request.adds() ? request.change.id : NodeId())
            : request.call->fail(error_of_verdict(verdict, request.change.kind));
}

void attempt_change(Context& context, const MemberCall& request) {
  context.edge.barrier([&context, request = request](keyspace::Failure failure) mutable {
    if (failure == keyspace::Failure::none) {
      failure = context.edge.read([&request](const keyspace::Store& store) {
        return store.users().check_root(request.call->caller);
      });
    }
    if (failure != keyspace::Failure::none) {
      return request.call->fail(failure);
    }
    if (const auto error = prepare_change(ensemble_settings(context), request)) {
      return request.call->fail(*error);
    }
    context.edge.change_members(encode_member_change(request.change),
                                [&context, request](std::optional<zkwire::Code> verdict) {
                                  conclude_change(context, request, verdict);
                                });
  });
}

// nullopt: the call has failed.
std::optional<ports::HostPort> read_peer_url(const Context& context, Call& call,
                                             const etcdwire::Message& request,
                                             std::uint32_t number) {
  std::vector<std::string> urls;
  request.each([&](const etcdwire::Field& field) {
    if (field.number == number) {
      urls.emplace_back(field.bytes);
    }
  });
  const http::Url url = http::parse_url(urls.empty() ? "" : urls.front()).value_or({});
  // The host becomes part of a server line.
  const bool is_host =
      !url.endpoint.host.empty() && std::ranges::all_of(url.endpoint.host, [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_' || c == ':';
      });
  if (!is_host || url.endpoint.port <= 1 || url.target != "/") {
    call.fail({3, "etcdserver: given member URLs are invalid"});
  } else if (urls.size() > 1) {
    call.fail({12, "several peer URLs for one member are not supported"});
  } else if (url.tls != context.options.peers_have_tls) {
    call.fail({3, url.tls ? "the members use no TLS: the peer URL must begin with http://"
                          : "the members use TLS: the peer URL must begin with https://"});
  } else {
    return url.endpoint;
  }
  return std::nullopt;
}

}  // namespace

void serve_member_change(Context& context, const CallPtr& call, const etcdwire::Message& request) {
  using etcdwire::MethodId;
  if (!context.options.changes_members) {
    const std::string why =
        fmt::format("{} is not supported: {}", call->method().name(),
                    context.options.name.empty()
                        ? "the members also serve ZooKeeper's clients; change them with synod zk "
                          "reconfig"
                        : "it needs a member of synod etcd with valid settings for peers");
    return call->fail({12, why});
  }
  const MethodId method = call->method().id;
  MemberChange change;
  if (method == MethodId::member_add) {
    change.kind = request.flag(2) ? MemberKind::add_learner : MemberKind::add_voter;
  } else {
    change.kind = method == MethodId::member_remove   ? MemberKind::remove
                  : method == MethodId::member_update ? MemberKind::update
                                                      : MemberKind::promote;
    const auto id = static_cast<std::uint64_t>(request.number(1));
    change.id = NodeId(id > UINT32_MAX ? 0 : static_cast<std::uint32_t>(id));
  }
  if (method == MethodId::member_add || method == MethodId::member_update) {
    const auto peer =
        read_peer_url(context, *call, request, method == MethodId::member_add ? 1 : 2);
    if (!peer.has_value()) {
      return;
    }
    change.peer = *peer;
  }
  attempt_change(context, {call, change, context.edge.lane().now() + member_change_patience});
}

void finish_joining(Context& context) {
  if (!context.options.changes_members || !context.edge.has_caught_up() || context.asks_for_vote) {
    return;
  }
  const EnsembleSettings settings = ensemble_settings(context);
  const NodeId self(static_cast<std::uint32_t>(context.edge.header().member));
  const std::vector<EtcdMember> members = etcd_members_in(settings);
  const auto own = std::ranges::find(members, self, &EtcdMember::id);
  if (own != members.end() && own->observes && own->joins_as_voter) {
    context.asks_for_vote = true;
    const std::uint64_t version = members_version(value_of_setting(settings, "config"));
    context.edge.change_members(
        encode_member_change({.kind = MemberKind::promote, .id = self, .version = version}),
        [&context](std::optional<zkwire::Code>) { context.asks_for_vote = false; });
  }
}

}  // namespace synod::coordinator::etcd
