// `synod mount-share TYPE SERVER DEVICE DIRECTORY OPTIONS PASSWORD_FILE`: internal. Like Docker it
// calls the kernel itself, so nodes need no mount helpers, and no password is in a command line.
#include <fmt/format.h>
#include <netdb.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <map>
#include <system_error>

#include "platform/base/text/strings.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

Result<std::vector<std::string>> addresses_of_server(const std::string& server) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(server.c_str(), nullptr, &wanted, &found); error != 0) {
    return Error{ErrorCode::not_found, ::gai_strerror(error)};
  }
  std::vector<std::string> all;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    ::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0,
                  NI_NUMERICHOST);
    all.emplace(one->ai_family == AF_INET ? all.begin() : all.end(), text.data());
  }
  ::freeaddrinfo(found);
  return all;
}

// The kernel reads two commas as one.
Result<std::string> password_option(const std::string& file) {
  SYNOD_TRY_ASSIGN(const std::string content, read_content(file));
  const std::string_view password = text::trim(content, "\r\n");
  if (password.starts_with(',')) {
    return Error{ErrorCode::invalid_argument, "its password cannot begin with a comma"};
  }
  std::string option = ",password=";
  for (const char c : password) {
    option.append(c == ',' ? 2 : 1, c);
  }
  return option;
}

Status mount_share(const std::vector<std::string>& words) {
  if (words.size() != 6) {
    return Error{ErrorCode::invalid_argument, "synod mount-share: internal; started by the agent"};
  }
  const std::string& type = words[0];
  const std::map<std::string_view, std::uint64_t> flag_of = {
      {"ro", MS_RDONLY},         {"noexec", MS_NOEXEC},         {"noatime", MS_NOATIME},
      {"relatime", MS_RELATIME}, {"nodiratime", MS_NODIRATIME}, {"sync", MS_SYNCHRONOUS}};
  std::uint64_t flags = MS_NOSUID | MS_NODEV;
  std::string options;
  for (const std::string_view option : text::fields(words[4], ",")) {
    if (const auto flag = flag_of.find(option); flag != flag_of.end()) {
      flags |= flag->second;
    } else {
      options.append(",").append(option == "guest" ? "username=" : option);
    }
  }
  SYNOD_TRY_ASSIGN(const std::string password,
                   words[5].empty() ? std::string() : password_option(words[5]));
  SYNOD_TRY_ASSIGN(const auto addresses, addresses_of_server(words[1]));
  const std::string data = "addr=" + addresses.front() + options + password;
  ::mkdir(words[3].c_str(), S_IRWXU);
  if (::mount(words[2].c_str(), words[3].c_str(), type.c_str(), flags, data.c_str()) == 0) {
    return {};
  }
  const int error = errno;
  return Error{ErrorCode::io, error == ENODEV ? fmt::format("this node lacks the kernel module {}",
                                                            type == "cifs" ? "cifs" : "nfs")
                                              : std::generic_category().message(error)};
}

}  // namespace

int mount_share_main(const std::vector<std::string>& arguments) {
  const Status done = mount_share(arguments);
  if (!done) {
    stdio::println(stderr, "{}", done.error().message);
  }
  return done ? exit_success : exit_failed;
}

}  // namespace synod::cli
