#include "cli/client/state_quotas.h"

#include <fmt/format.h>

#include "platform/access/namespace_state.h"

namespace synod::cli {

json::Value read_state_quotas(Session& session, const Target& target, bool is_fresh) {
  const std::string query = is_fresh ? "?fresh=1" : "";
  return ask_master(session, target, access::state_quotas_route + query).value_or({});
}

std::string state_size_in_words(const json::Value& bytes) {
  return fmt::format("{:.1f} MB", bytes.as_double(0) / (1 << 20));
}

std::vector<NearQuota> near_state_quotas(const json::Value& quotas) {
  std::vector<NearQuota> found;
  for (const auto& [name, one] : quotas["namespaces"].members()) {
    for (const std::string store : {"znodes", "keys"}) {
      const json::Value& used = one[store + "_bytes"];
      const json::Value& quota = one[store + "_quota"];
      const json::Value& whole = quotas["namespaces"]["/"][store + "_capacity"];
      if (quota.is_null() ? whole.as_int() != 0 && used.as_int() > whole.as_int() / 2
                          : used.as_int() > quota.as_int() / 5 * 4) {
        found.push_back({fmt::format("{} uses {} of {} {} for {}", name, state_size_in_words(used),
                                     quota.is_null() ? "the cluster's" : "its",
                                     state_size_in_words(quota.is_null() ? whole : quota), store),
                         fmt::format("delete some, or run synod quota {} {}=SIZE", name, store)});
      }
    }
  }
  for (const json::Value& host : quotas["open_etcd_ports"].items()) {
    found.push_back(
        {fmt::format("synod.etcd.port of {} exposes the keys of namespaces that are "
                     "not private by a setting of their own, and their tasks are denied there",
                     host.as_string()),
         "enable etcd's authentication, or run synod quota /NAMESPACE private=yes for each"});
  }
  return found;
}

}  // namespace synod::cli
