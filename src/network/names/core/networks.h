// Which apps are on which network, by their labels.
//
//   discovery.names      NETWORK:NAME,...  the app's networks, and its names on each
//   discovery.networks   NETWORK=NAME,...  those that have a name of their own, as an external one
//
// A network belongs to the app's group. Its name is PROJECT_NETWORK, as under Docker. Once any app
// gives a network a name, all networks of that name are one. But if projects of one name in several
// groups have it, they stay apart, and an app that names it is on those of the nearest.
//
// Purity  Functions of their arguments.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "network/names/core/table.h"

namespace synod::names::core {

using Labels = std::map<std::string, std::string>;

inline constexpr char local_names_label[] = "discovery.names";

struct LocalName {
  std::string_view network;
  std::string_view name;
};
std::vector<LocalName> local_names_of(const Labels& labels);

// "shop/" of "shop/web"; "" for an app that is in no group, which has no networks.
std::string_view group_of(std::string_view app);
// Its containers take packets only from containers that share a network with them.
bool is_isolated(const Labels& labels);

class Networks {
 public:
  struct Network {
    std::string id;
    std::string name;
  };
  // By the NETWORK of its labels. Where that means several, the others are NETWORK:GROUP.
  using OfApp = std::map<std::string, Network, std::less<>>;

  // `widest`: what they may become when other projects are deleted, which permissions must cover.
  enum class Sharing { nearest, widest };

  explicit Networks(const std::map<std::string, const Labels*>& apps,
                    Sharing sharing = Sharing::nearest);
  explicit Networks(const Table& table);

  const OfApp& of(std::string_view app) const;
  std::set<std::string> ids_of(std::string_view app) const;
  // By the network's id.
  const std::map<std::string, std::set<std::string>>& members() const { return members_; }
  // The apps that share one with it, itself included.
  std::set<std::string> neighbors_of(std::string_view app) const;

 private:
  std::map<std::string, OfApp, std::less<>> by_app_;
  std::map<std::string, std::set<std::string>> members_;
  OfApp none_;
};

}  // namespace synod::names::core
