#include "orchestration/controllers/nodes/join_token.h"

#include <fmt/format.h>

#include "platform/access/digest.h"
#include "platform/base/saved_text.h"
#include "platform/base/text/strings.h"

namespace synod::nodes {

std::string to_string(const JoinToken& token) {
  return fmt::format("synod-{}-{}-{}-{}", token.is_control_plane ? "control" : "worker", token.ca,
                     token.id, token.secret);
}

Result<JoinToken> parse_join_token(std::string_view text) {
  const std::string saved = to_utf8(text);
  const auto parts = text::split_trimmed(text::trim(saved), '-');
  if (parts.size() < 2 || parts[0] != "synod" || (parts[1] != "control" && parts[1] != "worker")) {
    return Error{ErrorCode::invalid_argument,
                 "this is not a join token; to create one, in the cluster: synod node token"};
  }
  const auto is_hex = [&parts](std::size_t at, std::size_t size) {
    return parts[at].size() == size &&
           parts[at].find_first_not_of("0123456789abcdef") == std::string_view::npos;
  };
  if (parts.size() != 5 || !is_hex(2, JoinToken::ca_size) || !is_hex(3, JoinToken::id_size) ||
      !is_hex(4, JoinToken::secret_size)) {
    return Error{ErrorCode::invalid_argument, "the join token is incomplete or mistyped"};
  }
  return JoinToken{parts[1] == "control", std::string(parts[2]), std::string(parts[3]),
                   std::string(parts[4])};
}

std::string hash_of(const JoinToken& token) {
  return access::to_hex(access::sha256(to_string(token)));
}

std::string node_certificate_name(bool is_control_plane, const std::string& host) {
  return (is_control_plane ? "control-" : "node-") + host;
}

}  // namespace synod::nodes
