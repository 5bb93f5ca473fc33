#include "coordination/coordinator/config/etcd_members.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <charconv>

#include "coordination/coordinator/config/zoo_config.h"
#include "platform/base/text/strings.h"

namespace synod::coordinator {

std::string member_setting(NodeId id, std::string_view suffix) {
  return fmt::format("etcd.{}{}", number_of(id), suffix);
}

std::string value_of_setting(const EnsembleSettings& settings, const std::string& name) {
  const auto found = settings.find(name);
  return found == settings.end() ? std::string() : found->second;
}

std::uint64_t members_version(const std::string& config_text) {
  constexpr std::string_view key = "version=";
  const std::size_t at = config_text.rfind(key);
  std::uint64_t version = 0;
  if (at != std::string::npos) {
    std::from_chars(config_text.data() + at + key.size(), config_text.data() + config_text.size(),
                    version, 16);
  }
  return version;
}

std::vector<EtcdMember> etcd_members_in(const EnsembleSettings& settings) {
  const ZooConfig config = parse_members(value_of_setting(settings, "config")).value_or({});
  std::vector<EtcdMember> members;
  for (const ServerLine& line : config.servers) {
    const auto own = [&](std::string_view suffix) {
      return value_of_setting(settings, member_setting(line.id, suffix));
    };
    const std::string urls = own("") + "," + own(".urls");
    members.push_back({line.id, line.peer, line.observer, own(".name"),
                       text::to_strings(text::fields(urls, ",")), own(".role") == "voter"});
  }
  return members;
}

// Release 0.5.0 reads one URL from the first setting.
EnsembleSettings published_settings(const EtcdMember& member) {
  const std::vector<std::string>& urls = member.client_urls;
  const auto more = urls.begin() + (urls.empty() ? 0 : 1);
  return {{member_setting(member.id, ""), urls.empty() ? "" : urls.front()},
          {member_setting(member.id, ".urls"), fmt::format("{}", fmt::join(more, urls.end(), ","))},
          {member_setting(member.id, ".name"), member.name}};
}

}  // namespace synod::coordinator
