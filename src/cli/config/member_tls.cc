#include "cli/config/member_tls.h"

#include "cli/config/flags.h"

namespace synod::cli {

void add_tls_flag(Flags& flags, std::string* file) {
  flags.text("tls", file,
             "speak HTTPS, and hear only who shows a certificate: a file with key, certificate "
             "and authority (synod tls init)");
}

}  // namespace synod::cli
