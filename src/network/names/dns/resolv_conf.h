// The text of /etc/resolv.conf.
//
// Source  resolv.conf(5).
// Purity  Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace synod::names::dns {

// The addresses of its name servers, in order. Without any it is 127.0.0.1, as for the C library.
std::vector<std::string> name_servers_in(std::string_view resolv_conf);

// The same search domains and options, with `server` as the only name server.
std::string with_only_name_server(std::string_view resolv_conf, const std::string& server);

}  // namespace synod::names::dns
