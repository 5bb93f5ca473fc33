#include "server/dataplane/tunnel_key.h"

#include "platform/base/text/base64.h"
#include "platform/base/text/strings.h"
#include "platform/machine/crypto/x25519.h"
#include "server/dataplane/dataplane_files.h"

namespace synod::cli {

Result<std::string> own_tunnel_key(const std::string& directory) {
  SYNOD_TRY_ASSIGN(const DataplaneDirectory opened, DataplaneDirectory::open(directory));
  const Bytes kept = opened.read(tunnel_key_file).value_or("");
  auto key = machine::x25519_public_key(text::from_base64(text::trim(kept)).value_or(""));
  if (!key) {
    SYNOD_TRY_ASSIGN(const Bytes made, machine::new_x25519_private_key());
    SYNOD_TRY(opened.write(tunnel_key_file, text::to_base64(made) + "\n"));
    key = machine::x25519_public_key(made);
  }
  return key.transform([](const Bytes& bytes) { return text::to_base64url(bytes); });
}

}  // namespace synod::cli
