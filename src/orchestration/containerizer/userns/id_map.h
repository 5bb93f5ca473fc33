// The host's IDs for a team's user namespaces. Files in volumes have them, so they are a format.
//
// Source  docs/decisions/agent.md.
// Purity  Functions of their arguments.
#pragma once

#include <cstdint>
#include <string>

namespace synod::containerizer {

struct IdMap {
  static constexpr std::uint32_t count = 65536;

  // Of the team's user, who is root in the container.
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;

  // Any other ID n is base() + n. id_map_script has the same formula.
  std::uint32_t base() const { return (1U << 31) + uid % 28000 * count; }
  std::uint32_t host_uid(std::uint32_t id) const { return id == 0 ? uid : base() + id; }
  // For chown(1).
  std::string host_owner(std::uint32_t user, std::uint32_t group) const {
    return std::to_string(host_uid(user)) + ":" + std::to_string(group == 0 ? gid : base() + group);
  }
};

// set_base: of the user $1. is_mapped: whether the UID $1 is one of the user $2.
// shift_owners: gives the files in $1 to the user $2 and the group $3. Other users of a container
// stay apart: those of any team, and the host's below $4. The directory itself comes last, so an
// interrupted call is repeated.
// adopt: the same for a volume that was written without a user namespace.
inline constexpr char id_map_script[] = R"sh(
set_base() { base=$((2147483648 + $1 % 28000 * 65536)); }
is_mapped() { set_base "$2"; [ "$1" = "$2" ] || [ $(($1 - $1 % 65536)) = $base ]; }
shift_owners() {
  set_base "$2"
  if [ -d "$1" ]; then top=$1/; else top=$1; fi
  last=$(stat -L -c %u:%g -- "$1") || return
  for old in $(find "$top" -printf '%U:%G\n' | sort -u | grep -vxF "$last") "$last"; do
    u=${old%:*} g=${old#*:}
    u=$((u != $2 && u % 65536 && (u < $4 || u >= 2147483648) ? base + u % 65536 : $2))
    g=$((g != $3 && g % 65536 && (g < $4 || g >= 2147483648) ? base + g % 65536 : $3))
    [ "$old" = "$u:$g" ] || chown -Rh --from="$old" -- "+$u:+$g" "$top" || return
  done
}
adopt() {
  is_mapped "$(stat -L -c %u -- "$1")" "$2" ||
    { find "$1/" \( -type b -o -type c \) -delete && shift_owners "$1" "$2" "$3" 65536; }
}
)sh";

}  // namespace synod::containerizer
