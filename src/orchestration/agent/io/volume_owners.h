// Deleting a named volume on behalf of a Compose project, which must own it.
//
// Source  docs/decisions/compose.md.
#pragma once

#include <string>

namespace synod::agent {

// Runs in the work directory. $1 "volumes/NAME", $2 the project's group. If the volume belongs to
// another group or namespace, it prints that and deletes nothing.
inline constexpr char remove_owned_script[] = R"sh(
name=${1#volumes/} below=${2#/}
owner=$(cat "meta/volume_owners/$name" 2>/dev/null)
space=$(cat "meta/volume_namespaces/$name" 2>/dev/null)
if [ -n "$owner" ] && [ "${owner%%:*}" != "$2" ]; then printf %s "${owner%%:*}"
elif [ -n "$space" ] && [ "$space" != "/${below%%/*}" ]; then printf %s "$space"
else
  refuse_if_converting "$1"
  refuse_if_mounted_below "$1"
  remove_if_replicated "$1"
  rm -rf --one-file-system -- "$1" &&
    rm -f -- "meta/volume_namespaces/$name" "meta/volume_owners/$name" "meta/volume_projects/$name"
fi
)sh";

// The JSON answer for that script's output.
std::string owned_removal_document(const std::string& output);

}  // namespace synod::agent
