// The members as etcd's API shows them, read from the ensemble's settings.
//
// Format  docs/formats/keyspace.md
// Purity  Values in, values out.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "platform/base/ids.h"
#include "platform/ports/address.h"

namespace synod::coordinator {

using EnsembleSettings = std::map<std::string, std::string>;

struct EtcdMember {
  NodeId id;
  ports::HostPort peer = {};
  bool observes = false;
  std::string name = {};  // empty: it has published none
  std::vector<std::string> client_urls = {};
  bool joins_as_voter = false;  // it observes only until it has caught up

  bool is_learner() const { return observes && !joins_as_voter; }
};

// Empty for a server without server lines.
std::vector<EtcdMember> etcd_members_in(const EnsembleSettings& settings);
// The settings by which a member tells the others its name and client URLs.
EnsembleSettings published_settings(const EtcdMember& member);
// "etcd.N" and the suffix.
std::string member_setting(NodeId id, std::string_view suffix);
// Empty if there is none.
std::string value_of_setting(const EnsembleSettings& settings, const std::string& name);
// Of the members in the text of the setting "config"; 0 until they are changed.
std::uint64_t members_version(const std::string& config_text);

}  // namespace synod::coordinator
