// `synod userns UID GID BASE VERB ...`: internal, for the scripts of containerizer/userns.
#include <fmt/format.h>

#include "platform/base/text/strings.h"
#include "platform/machine/posix/user_namespace.h"
#include "platform/machine/posix/user_number.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

Status run_userns_verb(const std::vector<std::string>& words) {
  const Error usage{ErrorCode::invalid_argument, "synod userns: internal; started by the agent"};
  if (words.size() < 5) {
    return usage;
  }
  const auto number = [](std::string_view word) {
    return machine::number_of_user(std::string(word)).value_or(0);
  };
  const machine::UserNamespaceIds ids{number(words[0]), number(words[1]), number(words[2])};
  if (ids.uid == 0 || ids.gid == 0 || ids.base == 0) {
    return usage;
  }
  const std::string& verb = words[3];
  if (verb == "idmap") {
    return machine::mount_idmapped(ids, {words.begin() + 4, words.end()});
  }
  if (verb == "init") {
    return machine::start_namespace_init(ids, words[4], words.back());
  }
  if (verb != "share") {
    return usage;
  }
  std::set<std::uint32_t> users;
  for (const std::string_view user : text::fields(words[4], ",")) {
    users.insert(number(user));
  }
  for (std::size_t i = 5; i < words.size(); ++i) {
    SYNOD_TRY(machine::share_directory(ids, users, words[i]));
  }
  return {};
}

}  // namespace

int userns_main(const std::vector<std::string>& arguments) {
  const Status done = run_userns_verb(arguments);
  if (!done) {
    stdio::println(stderr, "{}", done.error().message);
  }
  return done ? exit_success : exit_failed;
}

}  // namespace synod::cli
