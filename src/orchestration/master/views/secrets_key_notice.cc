#include "orchestration/master/views/secrets_key_notice.h"

#include <fmt/format.h>

namespace synod::master {

std::vector<Notice> secrets_key_notices(const NoticeFacts& facts) {
  if (facts.book == nullptr || facts.book->secrets.empty()) {
    return {};
  }
  const Options& options = facts.options;
  const auto keys = options.secret_keys ? options.secret_keys()
                                        : Error{ErrorCode::not_found, "--secrets_key is not given"};
  const std::size_t count =
      access::unreadable_secrets(*facts.book, keys ? *keys : access::SecretKeys()).size();
  if (count == 0) {
    return {};
  }
  return {{"secrets_key",
           fmt::format("the master at {} cannot decrypt {} of {} secrets ({}) and becomes the "
                       "leader only if there is no other master",
                       ports::to_string(options.listen), count, facts.book->secrets.size(),
                       keys ? "its --secrets_key file lacks their key" : keys.error().message),
           "copy the key file from a master that has it or, if the key is lost, set these secrets "
           "again"}};
}

}  // namespace synod::master
