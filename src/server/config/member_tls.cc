#include "server/config/member_tls.h"

#include "server/config/flags.h"

namespace synod::cli {

void add_tls_flag(Flags& flags, std::string* file) {
  flags.text("tls", file,
             "serve HTTPS and require client certificates: a file with key, certificate and CA "
             "(synod tls init)");
}

}  // namespace synod::cli
