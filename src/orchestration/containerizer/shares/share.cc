#include "orchestration/containerizer/shares/share.h"

#include <algorithm>

#include "orchestration/containerizer/confinement.h"
#include "platform/base/text/strings.h"

namespace synod::containerizer {
namespace {

// Root mounts with these, so none may name another server, or a file or key of the machine.
constexpr std::string_view common_share_options =
    "noexec noatime nodiratime relatime sync soft hard intr nointr nolock vers= port= rsize= "
    "wsize= actimeo= acregmax= acdirmax= noacl nosharecache";
constexpr std::string_view nfs_options =
    "nfsvers= minorversion= proto= tcp udp mountport= mountproto= mountvers= lock local_lock= "
    "softerr softreval timeo= retrans= ac noac acregmin= acdirmin= lookupcache= cto nocto "
    "nconnect= resvport noresvport rdirplus nordirplus sec=sys sec=none";
constexpr std::string_view cifs_options =
    "username= user= domain= dom= workgroup= guest uid= gid= forceuid forcegid file_mode= "
    "dir_mode= iocharset= cache= seal sign nobrl noperm nounix serverino noserverino mfsymlinks "
    "nosharesock nodfs nolease echo_interval= sec=none sec=ntlmssp sec=ntlmsspi sec=ntlmv2";
constexpr std::string_view implied_share_options = "rw nosuid nodev exec async defaults _netdev";

Error wrong_share(const std::string& why) {
  return {ErrorCode::invalid_argument, "a network volume " + why};
}

bool lists_option(std::string_view list, std::string_view option) {
  return std::ranges::any_of(text::fields(list), [option](std::string_view one) {
    return one.ends_with('=') ? option.starts_with(one) : option == one;
  });
}

Status read_share_option(std::string_view option, Share& share) {
  const std::string name(option.substr(0, option.find('=')));
  const std::string_view value = option.substr(std::min(name.size() + 1, option.size()));
  const bool is_cifs = share.type == "cifs";
  if (name == "addr") {
    share.server = value;
  } else if (option == "ro") {
    share.read_only = true;
  } else if (is_cifs && name == "passwordfile") {
    share.password_file = value;
  } else if (is_cifs && (name == "password" || name == "pass")) {
    return wrong_share(
        "would show its password to all who may see the app: give the app a secret as a file, and "
        "name that with passwordfile=/PATH");
  } else if (lists_option(common_share_options, option) ||
             lists_option(is_cifs ? cifs_options : nfs_options, option)) {
    share.options.emplace_back(option);
  } else if (!lists_option(implied_share_options, option)) {
    return wrong_share("does not support the option " + name +
                       (name == "sec" ? " with this value" : ""));
  }
  return {};
}

Status read_share_device(const std::string& device, Share& share) {
  const bool is_cifs = share.type == "cifs";
  const std::size_t slash = std::min(device.find('/', is_cifs ? 2 : 0), device.size());
  share.prefix = device.substr(0, slash);
  const auto path = path_below("/", device.substr(slash));
  // The kernel takes a backslash for a slash.
  if (slash == device.size() || !path || device.contains('\\') ||
      !(is_cifs ? device.starts_with("//") && !path->empty() : share.prefix.ends_with(':'))) {
    return wrong_share(std::string("needs a device of the form ") +
                       (is_cifs ? "//SERVER/SHARE" : "[SERVER]:/PATH") + ", without ..");
  }
  share.path = "/" + *path;
  const std::string named = is_cifs ? share.prefix.substr(2) : device.substr(0, slash - 1);
  share.server = text::trim(named, "[]");
  return {};
}

}  // namespace

Result<Share> share_from(std::map<std::string, std::string> driver_options) {
  for (const auto& [name, value] : driver_options) {
    if (name != "type" && name != "o" && name != "device") {
      return wrong_share("has the driver options type, o and device, and not " + name);
    }
    if (std::ranges::any_of(value, [](unsigned char c) { return c < ' '; })) {
      return wrong_share("cannot have control characters in " + name);
    }
  }
  Share share;
  share.type = driver_options["type"];
  if (!lists_option("nfs nfs4 cifs", share.type)) {
    return wrong_share("needs the type nfs, nfs4 or cifs");
  }
  SYNOD_TRY(read_share_device(driver_options["device"], share));
  for (const std::string_view option : text::fields(driver_options["o"], ",")) {
    SYNOD_TRY(read_share_option(option, share));
  }
  if (share.server.empty() || share.server.starts_with('.') ||
      text::to_lower(share.server).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:") !=
          std::string::npos) {
    return wrong_share("needs its server's name or address, in the option addr or in the device");
  }
  return share;
}

}  // namespace synod::containerizer
