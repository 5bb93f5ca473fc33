#include "coordination/znode/acl.h"

#include <algorithm>
#include <set>

#include "platform/base/text/ip_prefix.h"

namespace synod::znode {
namespace {

// The scheme stands for somebody who proved who he is.
bool is_authenticated(const std::string& scheme, const Switches& switches) {
  return (scheme == "digest" && switches.scheme_digest) ||
         (scheme == "sasl" && switches.scheme_sasl) || (scheme == "x509" && switches.scheme_x509) ||
         (scheme == "synod" && switches.scheme_synod);
}

// Exactly two parts around ':', empty ones at the end not counted.
bool digest_id_valid(std::string_view id) {
  while (!id.empty() && id.back() == ':') {
    id.remove_suffix(1);
  }
  return std::count(id.begin(), id.end(), ':') == 1;
}

bool id_valid(const zkwire::Id& id, const Switches& switches) {
  if (id.scheme == "digest") {
    return switches.scheme_digest && digest_id_valid(id.id);
  }
  if (id.scheme == "ip") {
    return switches.scheme_ip && ip_range_valid(id.id);
  }
  return (id.scheme == "sasl" && switches.scheme_sasl && !id.id.empty()) ||
         (id.scheme == "x509" && switches.scheme_x509 && !id.id.empty()) ||
         (id.scheme == "synod" && switches.scheme_synod && synod_id_valid(id.id));
}

// What `auth` stands for: the caller alone, not their groups, nor the folders of a task.
bool is_own(const zkwire::Id& id, const Identities& identities) {
  const auto lies_below = [&id](const zkwire::Id& other) {
    return other.scheme == "synod" && other.id.starts_with(id.id + "/");
  };
  return id.scheme != "synod" || (!id.id.starts_with('@') &&
                                  std::none_of(identities.begin(), identities.end(), lies_below));
}

bool entry_matches(const zkwire::Id& entry, const Identities& identities,
                   const Switches& switches) {
  if (entry.scheme == "world") {
    return entry.id == "anyone";
  }
  const bool by_range = entry.scheme == "ip" && switches.scheme_ip;
  if (!by_range && !is_authenticated(entry.scheme, switches)) {
    return false;
  }
  return std::any_of(identities.begin(), identities.end(), [&](const zkwire::Id& caller) {
    return caller.scheme == entry.scheme &&
           (by_range ? ip_matches(caller.id, entry.id) : caller.id == entry.id);
  });
}

}  // namespace

bool ip_matches(std::string_view address, std::string_view range_text) {
  const auto range = text::parse_ip_prefix(range_text);
  const auto bytes = text::parse_ip_address(address);
  return range && bytes && range->contains(*bytes);
}

bool synod_id_valid(std::string_view id) {
  constexpr std::size_t size_max = 256;
  const bool is_plain = std::none_of(id.begin(), id.end(), [](char c) {
    return static_cast<unsigned char>(c) <= ' ' || c == 0x7f || c == ':';
  });
  if (!is_plain || id.empty() || id.size() > size_max) {
    return false;
  }
  if (!id.starts_with('/')) {  // "known" and "anyone" are words of grants, not somebody
    const std::string_view name = id.substr(id.starts_with('@') ? 1 : 0);
    return !name.empty() && !name.contains('/') && id != "known" && id != "anyone";
  }
  while (!id.empty()) {
    id.remove_prefix(1);
    const std::size_t end = std::min(id.find('/'), id.size());
    const std::string_view part = id.substr(0, end);
    if (part.empty() || part == "." || part == "..") {
      return false;
    }
    id.remove_prefix(end);
  }
  return true;
}

bool ip_range_valid(std::string_view range) { return text::parse_ip_prefix(range).has_value(); }

bool permits(const zkwire::AclList& acl, std::int32_t wanted, const Identities& identities,
             const Switches& switches) {
  if (switches.skip_acl || acl.empty()) {
    return true;
  }
  for (const zkwire::Id& id : identities) {
    if (id.scheme == "super") {
      return true;
    }
  }
  return std::any_of(acl.begin(), acl.end(), [&](const zkwire::Acl& entry) {
    return (entry.perms & wanted) != 0 && entry_matches(entry.id, identities, switches);
  });
}

std::optional<zkwire::AclList> fix_acl(const zkwire::AclList& wanted, const Identities& identities,
                                       const Switches& switches) {
  // Lists may have as many entries as a frame holds: the duplicates are found without comparing
  // each with each.
  std::set<zkwire::Acl> seen;
  zkwire::AclList fixed;
  for (const zkwire::Acl& entry : wanted) {
    if (wanted.size() > 1 && !seen.insert(entry).second) {
      continue;
    }
    if (entry.id.scheme == "world" && entry.id.id == "anyone") {
      fixed.push_back(entry);
    } else if (entry.id.scheme == "auth") {
      bool any = false;
      for (const zkwire::Id& id : identities) {
        if (is_authenticated(id.scheme, switches) && is_own(id, identities)) {
          any = true;
          fixed.push_back({entry.perms, id});
        }
      }
      if (!any) {
        return std::nullopt;
      }
    } else if (id_valid(entry.id, switches)) {
      fixed.push_back(entry);
    } else {
      return std::nullopt;
    }
  }
  return fixed.empty() ? std::nullopt : std::optional<zkwire::AclList>(std::move(fixed));
}

zkwire::AclList redact(zkwire::AclList acl) {
  for (zkwire::Acl& entry : acl) {
    const std::size_t colon = entry.id.id.find(':');
    if (entry.id.scheme == "digest" && colon != std::string::npos) {
      entry.id.id = entry.id.id.substr(0, colon) + ":x";
    }
  }
  return acl;
}

}  // namespace synod::znode
