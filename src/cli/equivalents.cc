#include "cli/equivalents.h"

#include <algorithm>
#include <utility>

#include "server/config/catalog.h"

namespace synod::cli {

std::string_view equivalent_of(std::string_view command) {
  constexpr std::pair<std::string_view, std::string_view> equivalents[] = {
      {"get", "synod ps | synod nodes | synod job ls | synod inspect APP"},
      {"pod pods alloc service", "synod ps | synod explain NAME | synod logs NAME"},
      {"diff", "synod plan FILE"},
      {"create deploy stack", "synod apply FILE"},
      {"replace", "synod apply --complete FILE"},
      {"patch set label annotate", "synod apply --partial FILE"},
      {"edit", "synod inspect APP >FILE, then synod apply FILE"},
      {"rollout deployment",
       "synod wait APP | synod history APP | synod rollback APP | synod restart APP | synod "
       "promote APP"},
      {"cordon", "synod drain NODE   (it also moves the tasks)"},
      {"uncordon", "synod drain NODE --off"},
      {"autoscale", "synod apply FILE   (with the field autoscale)"},
      {"cluster-info info server", "synod status"},
      {"config", "synod login --master HOST | synod context ls"},
      {"auth", "synod whoami | synod acl may USER PERMISSION PATH"},
      {"eval", "synod explain APP"},
      {"monitor", "synod events -f"},
      {"namespace", "synod quota | synod acl list"},
      {"operator", "synod cluster backup FILE | synod zk config"},
      {"stats", "synod top"},
      {"var", "synod secret list"},
  };
  for (const auto& [names, ours] : equivalents) {
    if (std::ranges::contains(split_words(names), command)) {
      return ours;
    }
  }
  return {};
}

}  // namespace synod::cli
