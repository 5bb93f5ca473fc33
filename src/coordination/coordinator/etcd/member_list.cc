// MemberList, and what each server publishes for it.
#include <fmt/format.h>

#include "coordination/coordinator/config/etcd_members.h"
#include "coordination/coordinator/config/zoo_config.h"
#include "coordination/coordinator/etcd/calls.h"

namespace synod::coordinator::etcd {
namespace {

EtcdMember own_member(const Context& context) {
  EtcdMember self{NodeId(static_cast<std::uint32_t>(context.edge.header().member))};
  self.name = context.options.name;
  self.client_urls = context.options.more_advertise_urls;
  self.client_urls.insert(self.client_urls.begin(), context.options.advertise_url);
  return self;
}

Bytes encode_member(const Context& context, const EtcdMember& member) {
  const EtcdMember self = own_member(context);
  const EtcdMember& published = member.id == self.id ? self : member;
  const bool has_names = !context.options.name.empty();
  // etcd's tools take a member without a name for one that has not started.
  const bool is_unstarted = has_names && published.client_urls.empty();
  const char* scheme = !has_names ? "tcp" : context.options.peers_have_tls ? "https" : "http";
  etcdwire::Writer out;
  out.number(1, member.id.value())
      .bytes(2, published.name.empty() && !is_unstarted
                    ? fmt::format("server.{}", number_of(member.id))
                    : published.name);
  if (member.peer.port != 0) {
    out.bytes(3, fmt::format("{}://{}", scheme, ports::to_string(member.peer)));
  }
  for (const std::string& url : published.client_urls) {
    out.sized(4, url);
  }
  return out.flag(5, member.is_learner()).take();
}

}  // namespace

void publish_member(Context& context) {
  if (!context.options.port.has_value()) {
    return;  // it serves only tasks
  }
  EnsembleSettings changed = published_settings(own_member(context));
  context.edge.read_shared([&changed](const Shared& shared) {
    std::erase_if(changed, [&settings = shared.state.settings()](const auto& wanted) {
      const auto found = settings.find(wanted.first);
      return found == settings.end() ? wanted.second.empty() : found->second == wanted.second;
    });
  });
  for (const auto& [name, value] : changed) {
    context.edge.propose_setting(name, value);
  }
}

// Needs no login, as up to etcd 3.5: Patroni 3 asks before it logs in.
void list_members(Context& context, const CallPtr& call, NodeId added) {
  std::vector<EtcdMember> members = context.edge.read_shared(
      [](const Shared& shared) { return etcd_members_in(shared.state.settings()); });
  if (members.empty()) {
    members.push_back(own_member(context));
  }
  etcdwire::Writer out = etcdwire::respond(context.edge.header(0));
  for (const EtcdMember& member : members) {
    const Bytes encoded = encode_member(context, member);
    if (member.id == added) {
      out.sized(2, encoded);
    }
    out.sized(added == NodeId() ? 2 : 3, encoded);
  }
  call->answer(out.take());
}

}  // namespace synod::coordinator::etcd
