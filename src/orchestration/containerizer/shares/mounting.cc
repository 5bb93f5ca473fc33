#include "orchestration/containerizer/shares/mounting.h"

#include <algorithm>

#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/mount_share.sh.h"
#include "orchestration/containerizer/shell_word.h"

namespace synod::containerizer {
namespace {

std::string share_line(const char* function, const std::vector<std::string>& words) {
  std::string line = function;
  for (const std::string& word : words) {
    line += " " + quoted(word);
  }
  return line + "\n";
}

std::string mounted_share(const Container& container, std::size_t index,
                          const std::string& program) {
  const Share& share = container.shares[index];
  const auto password = std::ranges::find_if(container.mounts, [&share](const Mount& one) {
    return one.file && one.target == share.password_file;
  });
  if (!share.password_file.empty() && password == container.mounts.end()) {
    return share_line("refuse", {"passwordfile=" + share.password_file + " is no file of the app"});
  }
  const std::string source = share_source(".", index);
  const bool is_confined = !share.confined_to.empty();
  const std::string at = is_confined ? source + "-whole" : source;
  std::string options = share.read_only ? "ro" : "";
  for (const std::string& option : share.options) {
    options += "," + option;
  }
  std::string lines =
      share_line("mount_share", {program, share.type, share.server,
                                 share.prefix + (is_confined ? share.confined_to : share.path), at,
                                 options, share.password_file.empty() ? "" : password->source});
  if (is_confined) {
    const std::string below = path_below(share.confined_to, share.path).value_or("..");
    lines += share_line("in_share",
                        bind_arguments(program, {at, at + "/" + below, source, false, false}));
  }
  return lines + (share.is_filled ? share_line("check_copy", {source, share.target}) : "");
}

}  // namespace

std::string mounted_shares(const Container& container, const std::string& program) {
  std::string lines;
  for (std::size_t i = 0; i < container.shares.size(); ++i) {
    lines += mounted_share(container, i, program);
  }
  return lines.empty() ? "" : mount_share_sh + lines;
}

std::string share_source(const std::string& bundle, std::size_t share) {
  return bundle + "/share-" + std::to_string(share);
}

}  // namespace synod::containerizer
