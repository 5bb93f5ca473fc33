// Mesos' flags that say who callers are, of masters and agents.
//
// What they name is honoured, or refused by name before the server starts.
#pragma once

#include <map>
#include <string>

#include "platform/access/credentials.h"
#include "platform/base/log.h"
#include "platform/http/guests.h"
#include "platform/ports/member_tls.h"
#include "server/config/flags.h"

namespace synod::cli {

struct GuestFlags {
  std::string credentials;  // a path
  bool readonly = false;
  bool readwrite = false;
  bool drivers = false;     // --authenticate_frameworks
  bool frameworks = false;  // --authenticate_http_frameworks
  bool agents = false;
  std::string authenticators = "basic";
  std::string framework_authenticators;
  std::string cram_md5 = "crammd5";
  std::string acls;  // JSON, or a path
};

void add_guest_flags_of_master(Flags& flags, GuestFlags& out);
void add_guest_flags_of_agent(Flags& flags, GuestFlags& out);

// Whom the server asks for a principal. invalid_argument names the flag that cannot be honoured.
// `said`: Flags::given().
Result<http::Guests> guests_from(const GuestFlags& given,
                                 const std::map<std::string, std::string>& said);
// The same of an agent, with realms of its own.
Result<http::Guests> agent_guests_from(const GuestFlags& given,
                                       const std::map<std::string, std::string>& said);
// Reads the file again whenever it has changed; one that cannot be read changes nothing.
void follow_credentials(const GuestFlags& given, Log& log, http::Guests* guests);

// Of --credential=PATH: whom an agent or a program passes for.
Result<access::Credential> read_credential(const std::string& path);

// Whoever reaches a master, an agent or an app scheduler without TLS can run commands as root. So
// beyond loopback that needs --allow_plaintext, or SYNOD_ALLOW_PLAINTEXT, which all three read.
void add_plaintext_flag(Flags& flags, bool* allowed);
Status check_plaintext(const std::string& ip, const ports::Tls& tls, bool allowed);

}  // namespace synod::cli
