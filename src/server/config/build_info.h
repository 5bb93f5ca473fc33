// What this program was built from: made anew with each commit (tools/build_info.py), and linked
// into `synod` and the tests of this folder alone, so that a commit costs no more than that.
#pragma once

#include <cstdint>
#include <string>

namespace synod::cli {

struct BuildInfo {
  const char* version;  // "0.1.0"
  const char* commit;   // abbreviated; "unknown" where no repository was
  // Of the commit, so that one commit gives one program; without a repository of the build.
  std::int64_t built_at_s;
};

BuildInfo build_info();

// What a coordinator says of itself, as ZooKeeper does: "3.10.0-synod-VERSION-COMMIT, built on
// DATE". Clients and monitors compare the number in front, that of the ZooKeeper whose behaviour we
// have.
std::string zookeeper_version(const BuildInfo& built);

}  // namespace synod::cli
