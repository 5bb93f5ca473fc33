// Short names among the containers of one network, as Docker gives them.
//
// An app's label discovery.names lists NETWORK:NAME. A container of an app with that label sees
// the names that apps have on a network that it is on too (core/networks.h). Those of its own group
// come first:
//
//   NAME         A     their containers, healthy or not; with discovery.names.vip, one virtual IP
//   tasks.NAME   A     their containers
//   NAME-2       A     the second instance, if the label has NAME-#
//   an address   PTR   the first name of that container's app
//
// Purity  Same table and question, same answer.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "network/names/core/networks.h"
#include "network/names/dns/message.h"

namespace synod::names::dns {

using core::group_of;
bool has_local_names(const core::App& app);
bool wants_local_vip(const core::App& app);
// The apps of that group that have such names.
std::vector<const core::Row*> members_of(const core::Table& table, std::string_view group);

struct LocalView {
  const core::Table& table;
  const core::Networks& networks;
  const core::Row& asker;
  std::function<bool(const core::Instance&)> reaches;
  // That leads to all ports of the app's containers; "": there is none.
  std::function<std::string(const core::Row&)> virtual_ip;
};

// nullopt: it is not such a name. Code::failed: an instance is about to get its address.
std::optional<Answer> answer_locally(const LocalView& view, const Question& question);

}  // namespace synod::names::dns
