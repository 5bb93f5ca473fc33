// The config.json of a container: what its image says, joined with what its task says.
//
// Source      OCI image-spec 1.0 (config.md) and runtime-spec 1.0 (config.md). How command, entry
//             point and environment are joined: Mesos 1.11, docs/docker-containerizer.md and the
//             table in container-image.md; defaults of rights and mounts: docker run.
// Purity      Same image, wishes and surroundings, same text.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/containerizer/container.h"
#include "orchestration/containerizer/images/user.h"
#include "platform/base/result.h"
#include "platform/ports/processes.h"

namespace mesos::v1 {
class CommandInfo;
}

namespace synod::containerizer {

// What is read of an unpacked image.
struct ImageFiles {
  std::string id;      // its directory's name
  std::string config;  // the image's config.json
  std::string passwd;  // its /etc/passwd and /etc/group; empty: it has none
  std::string group;
  std::vector<std::string> layers = {};  // from the bottom up; none: its directory has `rootfs`
};

struct Surroundings {
  std::string sandbox;                                // on this machine
  std::string sandbox_target = "/mnt/mesos/sandbox";  // in the container
  std::string bundle;                                 // the container's own directory
  std::string cgroup;                                 // below each hierarchy's root
  bool hides_other_cgroups = false;                   // it sees its own as the root
  bool binds_read_only_below = true;  // the kernel can: also what is mounted below a volume
  std::uint64_t memory_bytes = 0;     // 0: the group above limits it
  std::int64_t cpus_milli = 0;        // the same
  bool dies_whole = false;            // out of memory, all of its processes are killed
  std::map<std::string, std::string> environment;  // MESOS_TASK_ID and the like
  std::map<std::string, std::string> secrets;      // variables
  std::optional<User> user;                        // this machine's, in place of the image's
  std::optional<ports::TerminalSize> terminal;     // the runtime makes it
  // What the agent may hand on: bits of capabilities, as the kernel numbers them.
  std::uint64_t capabilities = ~0ULL;
  // Of its capabilities those that a program file of the image may claim; nullopt: all.
  std::optional<std::vector<std::string>> usable_capabilities;
  std::string seccomp_profile;  // the text of the one that the container names
  std::string kernel;
};

// What containers have unless they say otherwise, as with docker: "CHOWN".
bool is_usual_capability(const std::string& name);

struct Bundle {
  std::string config;
  std::string stop_signal;  // "SIGQUIT", "3"; empty: SIGTERM
  User user;
  std::vector<std::string> arguments = {};
};

// Where a source that is confined to a directory is mounted first, for the runtime to find.
std::string pinned_source(const std::string& bundle, std::size_t mount);

// What the container changes of a volume whose files are an image's.
std::string volume_changes(const std::string& bundle, std::size_t mount);

// invalid_argument, unsupported: what of the task does not fit its image.
Result<Bundle> make_bundle(const Container& container, const ::mesos::v1::CommandInfo& command,
                           const ImageFiles& image, const Surroundings& around);

}  // namespace synod::containerizer
