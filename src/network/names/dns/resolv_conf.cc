#include "network/names/dns/resolv_conf.h"

#include "network/names/dns/message.h"
#include "platform/base/text/strings.h"

namespace synod::names::dns {
namespace {

std::vector<std::string_view> lines_of_conf(std::string_view resolv_conf) {
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  resolv_conf.remove_prefix(resolv_conf.starts_with(byte_order_mark) ? byte_order_mark.size() : 0);
  return text::fields(resolv_conf, "\r\n");
}

}  // namespace

std::vector<std::string> name_servers_in(std::string_view resolv_conf) {
  std::vector<std::string> servers;
  for (const std::string_view line : lines_of_conf(resolv_conf)) {
    const auto words = text::fields(line.substr(0, line.find_first_of("#;")));
    if (words.size() >= 2 && words[0] == "nameserver" &&
        !address_bytes(std::string(words[1])).empty()) {
      servers.emplace_back(words[1]);
    }
  }
  return servers.empty() ? std::vector<std::string>{"127.0.0.1"} : servers;
}

std::string with_only_name_server(std::string_view resolv_conf, const std::string& server) {
  std::string result = "nameserver " + server + "\n";
  for (const std::string_view line : lines_of_conf(resolv_conf)) {
    if (!text::trim(line).starts_with("nameserver")) {
      result += std::string(line) + "\n";
    }
  }
  return result;
}

}  // namespace synod::names::dns
