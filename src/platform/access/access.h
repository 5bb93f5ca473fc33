// Who may do what: each route of each HTTP server names the Right that it needs, and judge() alone
// says whether a Caller has it.
//
// With certificates a server hears those who show one of its authority. Without them nobody can
// prove anything, so that a caller's address must do. In both cases a page that is not ours must
// not use somebody's browser: any page that is looked at can send requests to this machine's
// loopback addresses, forms and plain text at once, and everything as soon as a name of its own
// resolves there. The first is told by the field Origin, which scripts cannot set; the second by
// the name in Host.
//
// Source   RFC 6454 (Origin), RFC 9110, section 7.2 (Host); Fetch, section 2.2.2 (what scripts may
//          not set).
// Purity   Functions of their arguments.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/ports/stream.h"

namespace synod::access {

// From `see` on each includes those above it. What a right is for is told where it is asked for.
enum class Right : std::uint8_t {
  execute,    // to speak as an executor of this agent
  take_part,  // to speak as a framework or an agent: what the call itself names is judged behind it
  see,        // names, states, numbers, health, addresses
  read,       // definitions, output, files of sandboxes
  change,     // create, change and end apps and jobs
  enter,      // run commands beside a task, and type into them
  own,        // machines, frameworks, and whatever belongs to everybody
};
std::string_view to_string(Right right);

// Who asks, as far as connection and request show it. Valid as long as the request.
struct Caller {
  const ports::Peer& peer;
  std::string_view host = {};                   // by which the server was called; may be empty
  std::optional<std::string_view> origin = {};  // of the page that made a browser ask
  bool same_origin = false;                     // by the browser's own word
  bool is_browser = false;
  bool is_foreign_script = false;  // a page of another site wants to run the answer
  bool only_reads = true;          // by the method
};

// What one server goes by.
struct Rules {
  bool by_certificate = false;
  // Without certificates: the most that is open to other machines. The rest is for programs of this
  // one, whatever address the server listens on.
  Right strangers_may = Right::read;
  std::vector<std::string> names = {};  // of this server, besides localhost
  // Whether an address is one of this machine's: its executors know no certificates.
  std::function<bool(const ports::Address&)> is_own_address = {};
};

// Why the caller may not, in a sentence for people; nullopt: it may.
std::optional<std::string> judge(const Rules& rules, const Caller& caller, Right right);

// What holds for every request, whatever it asks for: why a browser was made to send it by a page
// that is not ours. `on_loopback`: it came to a loopback address, where no page calls us by a name
// of the network.
std::optional<std::string> distrust_page(const Caller& caller, bool on_loopback,
                                         const std::vector<std::string>& names);

// True for localhost, its subdomains, `names`, and every numeric address, since no page's name
// turns into one. A port is ignored.
bool is_own_host(std::string_view host, const std::vector<std::string>& names);

}  // namespace synod::access
