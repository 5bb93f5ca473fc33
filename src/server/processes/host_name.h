// A machine whose host name another node has joins under its address, for as long as it is a node.
// Otherwise it would answer for that node in DNS, match its constraints and be drained in its
// place.
//
// Only for the package's units: other agents of `synod join` always go by their address.
#pragma once

#include <string>

#include "server/session/session.h"

namespace synod::cli {

inline constexpr char address_as_name_path[] = "/etc/synod/joined.nameless";

// Before the units start; it warns if the name is taken. A machine that has joined keeps its name.
Status choose_node_name(Session& session, bool is_taken, const std::string& address);

// The units' settings, with that choice.
std::string with_node_name(ports::Disk& disk, const std::string& settings);

}  // namespace synod::cli
